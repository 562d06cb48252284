package workcopy

import (
	"crypto/sha256"
	"io"
	"io/fs"
	"os"
)

// Content identifies the data of a file or the target of a link. The zero value stands for a name without either.
type Content struct {
	Exists bool
	Type   fs.FileMode
	Size   int64
	Hash   [sha256.Size]byte
}

func contentOf(mode fs.FileMode, data []byte) Content {
	return Content{true, mode.Type(), int64(len(data)), sha256.Sum256(data)}
}

func readContent(path string, mode fs.FileMode) (Content, error) {
	if mode.Type() == fs.ModeSymlink {
		target, err := os.Readlink(path)
		return contentOf(mode, []byte(target)), err
	}
	if !mode.IsRegular() {
		return contentOf(mode, nil), nil
	}
	revoke, err := grant(path, mode, 0o400)
	if err != nil {
		return Content{}, err
	}
	defer revoke()
	file, err := os.Open(path)
	if err != nil {
		return Content{}, err
	}
	defer file.Close()
	hash := sha256.New()
	size, err := io.Copy(hash, file)
	return Content{Exists: true, Size: size, Hash: [sha256.Size]byte(hash.Sum(nil))}, err
}

// grant adds rights to a file or folder that lacks them.
func grant(path string, mode, rights fs.FileMode) (revoke func(), err error) {
	if mode&rights == rights {
		return func() {}, nil
	}
	return func() { _ = os.Chmod(path, mode) }, os.Chmod(path, mode|rights)
}
