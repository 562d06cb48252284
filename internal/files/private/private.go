// Package private creates the files of results that only their owner may read, such as logs, histories and arguments. No list of
// credentials can be complete, so these files do not rely on redaction.
package private

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// The modes of private files and folders.
const (
	FileMode   fs.FileMode = 0o600
	FolderMode fs.FileMode = 0o700
)

// OpenFile is os.OpenFile for a file that it may create. One that exists becomes private too.
func OpenFile(path string, flags int) (*os.File, error) {
	file, err := os.OpenFile(path, flags|os.O_CREATE, FileMode)
	if err != nil {
		return nil, err
	}
	_ = file.Chmod(FileMode) // a file system without modes, such as FAT, must still take results
	Give(path)
	return file, nil
}

// WriteFile is os.WriteFile for a private file.
func WriteFile(path string, content []byte) error {
	file, err := OpenFile(path, os.O_WRONLY|os.O_TRUNC)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Close())
}

// MkdirAll is os.MkdirAll, and gives the folders that it creates to the owner. Those that exist stay as they are.
func MkdirAll(path string, mode fs.FileMode) error {
	var missing []string
	for dir := filepath.Clean(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		missing = append(missing, dir)
	}
	if err := os.MkdirAll(path, mode); err != nil {
		return err
	}
	for _, dir := range missing {
		Give(dir)
	}
	return nil
}
