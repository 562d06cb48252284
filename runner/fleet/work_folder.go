package fleet

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/gofrs/flock"
	"golang.org/x/sys/unix"
)

const workFolderPrefix = "chaosctl-worker-"

// workFolder holds the files and the nodes' data of one worker. It is locked while the worker runs.
type workFolder struct {
	path string
	lock *flock.Flock
}

// newWorkFolder creates a folder within another one, and removes those that killed workers have left there.
func newWorkFolder(parent string) (*workFolder, error) {
	parent, err := filepath.Abs(parent)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(parent+"/", "/run/") {
		return nil, errors.New("a sandbox has its own /run")
	}
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return nil, err
	}
	entries, _ := os.ReadDir(parent) // it may be closed for reading
	for _, e := range entries {
		if info, err := e.Info(); err == nil && e.IsDir() && strings.HasPrefix(e.Name(), workFolderPrefix) && isOwn(info) {
			if left, ok := lockFolder(filepath.Join(parent, e.Name())); ok {
				_ = left.remove() // the next worker tries again
			}
		}
	}
	for range 10 { // a worker that starts at the same time may take the new folder for one that was left
		path, err := os.MkdirTemp(parent, workFolderPrefix)
		if err != nil {
			return nil, err
		}
		if f, ok := lockFolder(path); ok {
			return f, nil
		}
		_ = os.Remove(path)
	}
	return nil, errors.New("its file system has no locks")
}

func isOwn(info os.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid()
}

func lockFolder(path string) (*workFolder, bool) {
	lock := flock.New(path, flock.SetFlag(os.O_RDONLY))
	if locked, _ := lock.TryLock(); !locked {
		return nil, false
	}
	if _, err := os.Stat(path); err != nil {
		_ = lock.Unlock()
		return nil, false
	}
	return &workFolder{path, lock}, true
}

func (f *workFolder) remove() error { return errors.Join(os.RemoveAll(f.path), f.lock.Unlock()) }

// minFreeBytes is the space that a worker needs to begin a shard.
const minFreeBytes = 16 << 20

// checkSpace returns an error if the disk has no room for a shard.
func (f *workFolder) checkSpace() error {
	var stat unix.Statfs_t
	if unix.Statfs(f.path, &stat) == nil && (stat.Files > 0 && stat.Ffree == 0 || stat.Bavail*uint64(stat.Bsize) < minFreeBytes) {
		return f.fullError()
	}
	return nil
}

func (f *workFolder) fullError() error {
	return fmt.Errorf("the disk under %s is full", filepath.Dir(f.path))
}

// isDiskFull reports whether the text of an error, which may come from another process, blames the disk under the folder.
func (f *workFolder) isDiskFull(text string) bool {
	return strings.Contains(text, f.path) &&
		(strings.Contains(text, " is full") || strings.Contains(text, unix.ENOSPC.Error()) || strings.Contains(text, unix.EDQUOT.Error()))
}
