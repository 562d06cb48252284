package textfile

import (
	"bytes"
	"io"
	"os"
)

// HasPrivateKey reports whether a file begins like a private key of SSH or TLS, or like the credentials of NATS.
func HasPrivateKey(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	start, _ := io.ReadAll(io.LimitReader(file, 64)) // a file that cannot be read is not sent either
	return bytes.HasPrefix(start, []byte("-----BEGIN ")) && (bytes.Contains(start, []byte("PRIVATE KEY")) || bytes.Contains(start, []byte("NATS USER")))
}
