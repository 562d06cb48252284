package workcopy

import (
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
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

// Read returns the content at a path. A folder has none.
func Read(path string) (Content, error) {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || err == nil && info.IsDir() {
		return Content{}, nil
	} else if err != nil {
		return Content{}, err
	}
	return readContent(path, info.Mode())
}

// readOwn also reads a file of the copy whose mode forbids that.
func readOwn(path string, mode fs.FileMode) (Content, error) {
	revoke, err := grant(path, mode, 0o400)
	if err != nil {
		return Content{}, err
	}
	defer revoke()
	return readContent(path, mode)
}

func readContent(path string, mode fs.FileMode) (Content, error) {
	if mode.Type() == fs.ModeSymlink {
		target, err := os.Readlink(path)
		return contentOf(mode, []byte(target)), err
	}
	if !mode.IsRegular() {
		return contentOf(mode, nil), nil
	}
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
