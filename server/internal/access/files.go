package access

import (
	"bytes"
	"errors"
	"os"
	"strings"

	"chaosctl/internal/input/textfile"
)

const maxFileBytes = 16 << 20

// readText also removes the byte-order marks of files that were joined, such as a chain of certificates.
func readText(path string) (string, error) {
	text, err := textfile.Read(path, maxFileBytes)
	return strings.ReplaceAll(text, "\n\ufeff", "\n"), err
}

// readPEM accepts any bytes around the blocks, because OpenSSL writes names there in other encodings.
func readPEM(path string) ([]byte, error) {
	text, err := readText(path)
	if _, isNotText := errors.AsType[*textfile.EncodingError](err); isNotText {
		if data, readErr := os.ReadFile(path); readErr == nil && bytes.Contains(data, []byte("-----BEGIN ")) { //nolint:gosec // the user names the file
			return data, nil
		}
	}
	return []byte(text), err
}
