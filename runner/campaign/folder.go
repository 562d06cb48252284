package campaign

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"chaosctl/internal/files/private"
)

// FolderError reports that a campaign cannot begin in its folder.
type FolderError struct {
	Err      error
	IsLocked bool // by another campaign
}

func (e *FolderError) Error() string { return e.Err.Error() }
func (e *FolderError) Unwrap() error { return e.Err }

// StoreError reports that results could not be written.
type StoreError struct{ Err error }

func (e *StoreError) Error() string { return e.Err.Error() }
func (e *StoreError) Unwrap() error { return e.Err }

// lockFile is locked while a campaign runs in the output folder. It holds the process id.
const lockFile = ".lock"

// Lock keeps other campaigns out of the output folder. It ends with the process.
type Lock struct {
	file *flock.Flock
	dir  string // of the campaign
}

// CreateFolder creates the folder of a new campaign and locks the output folder around it.
func CreateFolder(dir string) (*Lock, error) {
	lock, err := lockOutputFolder(dir)
	if err != nil {
		return nil, err
	}
	err = os.Mkdir(dir, 0o755)
	if errors.Is(err, fs.ErrExist) {
		err = &FolderError{Err: fmt.Errorf(
			"campaign %s already exists in %s: use another --id", filepath.Base(dir), filepath.Dir(dir))}
	} else if err != nil {
		err = notWritable(filepath.Dir(dir), err)
	}
	if err != nil {
		return nil, errors.Join(err, lock.file.Unlock())
	}
	private.Give(dir)
	return lock, nil
}

// lockOutputFolder locks the folder around that of a campaign.
func lockOutputFolder(dir string) (*Lock, error) {
	out := filepath.Dir(dir)
	if err := private.MkdirAll(out, 0o755); err != nil {
		return nil, notWritable(out, err)
	}
	path := filepath.Join(out, lockFile)
	file := flock.New(path, flock.SetFlag(os.O_CREATE|os.O_RDWR), flock.SetPermissions(0o644))
	locked, err := file.TryLock()
	if err != nil {
		return nil, notWritable(out, err)
	}
	if !locked {
		return nil, &FolderError{IsLocked: true, Err: fmt.Errorf(
			"cannot start a campaign in %s: %s is running one there; wait for it or use another --out", out, lockHolder(path))}
	}
	private.Give(path)
	if err := os.WriteFile(path, fmt.Appendf(nil, "%d\n", os.Getpid()), 0o644); err != nil {
		return nil, errors.Join(notWritable(out, err), file.Unlock())
	}
	return &Lock{file, dir}, nil
}

// Release lets other campaigns use the output folder. The caller of sudo gets the files that were not given to it at once.
func (l *Lock) Release() error {
	private.GiveAll(l.dir)
	if err := l.file.Unlock(); err != nil {
		return fmt.Errorf("unlock the output folder: %w", err)
	}
	return nil
}

func notWritable(dir string, err error) error {
	return &FolderError{Err: fmt.Errorf("cannot write to %s: %w; use another --out", dir, err)}
}

func lockHolder(path string) string {
	text, err := os.ReadFile(path)
	if pid := strings.TrimSpace(string(text)); err == nil && pid != "" {
		return "process " + pid
	}
	return "another process"
}
