// Package textfile decodes the text files that people write with an editor or a shell, on any operating system.
package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"chaosctl/internal/input/bounded"
)

// Read returns the text of a file of at most maxBytes, as Decode does. Its errors name the file.
func Read(path string, maxBytes int64) (string, error) {
	f, err := os.Open(path) //nolint:gosec // the user names the file
	if err != nil {
		return "", err
	}
	defer f.Close() //nolint:errcheck // only read
	data, err := io.ReadAll(io.LimitReader(f, maxBytes+1))
	if err != nil {
		return "", err
	}
	if int64(len(data)) > maxBytes {
		return "", fmt.Errorf("%s: %w", path, &bounded.LimitError{What: "the file", Limit: int(maxBytes), Unit: "bytes"})
	}
	text, err := Decode(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Decode converts UTF-8, or UTF-16 with a byte-order mark, to UTF-8 without a mark, and CRLF to LF. It never drops or replaces
// other bytes: they cause an *EncodingError.
func Decode(data []byte) (string, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
	if err != nil {
		return "", err
	}
	return string(text), nil
}
