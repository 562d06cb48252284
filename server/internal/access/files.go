package access

import (
	"strings"

	"chaosctl/internal/input/textfile"
)

const maxFileBytes = 16 << 20

// readText also removes the byte-order marks of files that were joined, such as a chain of certificates.
func readText(path string) (string, error) {
	text, err := textfile.Read(path, maxFileBytes)
	return strings.ReplaceAll(text, "\n\ufeff", "\n"), err
}
