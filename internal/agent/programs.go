package agent

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
)

// chunkSize is the number of bytes of a file in one call. Renewals of the lease must pass in between, also on a slow link.
const chunkSize = 256 << 10

// file is a regular file with the hash of its content.
type file struct {
	Path, Hash string
	Size       int64
}

func describeFile(path string) (file, error) {
	opened, err := os.Open(path)
	if err != nil {
		return file{}, err
	}
	defer opened.Close()
	hash := sha256.New()
	size, err := io.Copy(hash, opened)
	return file{path, hex.EncodeToString(hash.Sum(nil)), size}, err
}

// programPath returns where a host keeps its copy of a program.
func programPath(dir, hash, name string) string { return filepath.Join(dir, "programs", hash, name) }
