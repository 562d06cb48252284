package filetree

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"chaosctl/internal/input/secret"
	"chaosctl/internal/input/textfile"
)

// ErrTooLarge reports that a folder exceeds the limits of a Selection.
var ErrTooLarge = errors.New("the folder is too large")

// Selection chooses the entries of a user's folder that travel. It leaves out stored campaigns, sockets, pipes and devices, and the
// hidden entries and private keys that the user has not named.
type Selection struct {
	MaxBytes   int64
	MaxEntries int
	// IsNamed reports whether the user asks for the entries with a base name. It may be nil.
	IsNamed func(base string) bool
	// Stat returns what travels in the place of an entry: it decides about links. A nil result leaves the entry out.
	Stat func(path, name string) (fs.FileInfo, error)
	// Secrets name files that never travel.
	Secrets secret.Sources
}

// Entry is a file, a folder or a link that travels.
type Entry struct {
	Name string // within the folder
	Info fs.FileInfo
}

// List returns the entries below a part of a folder, each folder before its content, and the size of their files.
func (s Selection) List(folder, part string) (entries []Entry, size int64, err error) {
	var list func(dir string, isInHidden bool) error
	list = func(dir string, isInHidden bool) error {
		children, err := os.ReadDir(filepath.Join(folder, dir))
		if err != nil {
			return err
		}
		for _, child := range children {
			name, isHidden := filepath.Join(dir, child.Name()), strings.HasPrefix(child.Name(), ".")
			if isHidden && !isInHidden && !s.isNamed(name) {
				continue
			}
			path := filepath.Join(folder, name)
			info, err := s.Stat(path, name)
			if err != nil {
				return err
			}
			if info == nil || s.Secrets.HasFile(info) || !s.travels(path, info.Mode()) {
				continue
			}
			if entries = append(entries, Entry{name, info}); info.Mode().IsRegular() {
				size += info.Size()
			}
			if size > s.MaxBytes || len(entries) > s.MaxEntries {
				return fmt.Errorf("%w: it has more than %d MiB or %d files", ErrTooLarge, s.MaxBytes>>20, s.MaxEntries)
			}
			if info.IsDir() {
				if err := list(name, isInHidden || isHidden); err != nil {
					return err
				}
			}
		}
		return nil
	}
	err = list(part, false)
	return entries, size, err
}

func (s Selection) isNamed(path string) bool {
	return s.IsNamed != nil && s.IsNamed(filepath.Base(path))
}

func (s Selection) travels(path string, mode fs.FileMode) bool {
	switch {
	case mode.IsDir():
		_, err := os.Lstat(filepath.Join(path, "chaos-report.jsonl")) // every stored campaign has it
		return err != nil
	case mode.IsRegular():
		return !textfile.HasPrivateKey(path) || s.isNamed(path)
	}
	return mode&fs.ModeSymlink != 0
}
