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
func Read(path string, maxBytes int64) (string, error) { return read(path, maxBytes, NewReader) }

// ReadLenient is like Read, but decodes as NewLenientReader does.
func ReadLenient(path string, maxBytes int64) (string, error) {
	return read(path, maxBytes, NewLenientReader)
}

func read(path string, maxBytes int64, decoder func(io.Reader) io.Reader) (string, error) {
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
	text, err := io.ReadAll(decoder(bytes.NewReader(data)))
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return string(text), nil
}

// Decode converts UTF-8 or UTF-16 to UTF-8 without a byte-order mark, and CRLF to LF. It never drops or replaces
// other bytes: the error names the first invalid one and its line. It does not quote the text, which may be a secret.
func Decode(data []byte) (string, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
	if err != nil {
		return "", err
	}
	return string(text), nil
}
