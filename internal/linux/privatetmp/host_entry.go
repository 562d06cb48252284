package privatetmp

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// smallFileSize is enough for markers, lock files and pid files.
const smallFileSize = 16 << 10

func isSmallFile(info os.FileInfo) bool {
	return info != nil && info.Mode().IsRegular() && info.Size() <= smallFileSize
}

// hostEntry is an entry of the host's /tmp that also appears in the private one.
//
// Folders and large files are mounted. Small files are copied and sockets are linked, because a server removes stale ones, and a
// mount point cannot be removed.
type hostEntry struct {
	name     string
	original os.FileInfo
	private  os.FileInfo // nil for a mount
	content  []byte      // of a copy
}

// importNew adds the entries of the host that the private /tmp lacks. It leaves out younger files, which may be incomplete.
func (d *Dir) importNew(minAge time.Duration) error {
	for name := range names(hostDir) {
		if _, isImported := d.imports[name]; isImported || strings.HasPrefix(name, stagingPrefix) {
			continue
		}
		info := lstat(hostPath(name))
		if info == nil || isSmallFile(info) && wasWrittenWithin(info, minAge) || isLeftover(hostPath(name)) {
			continue
		}
		entry := hostEntry{name: name, original: info}
		err := entry.create()
		switch {
		case err == nil:
			d.imports[name] = entry
		case errors.Is(err, unix.ENOSPC): // other errors concern one entry, such as one that has just vanished
			return fmt.Errorf("the host's /tmp has too many entries for a sandbox: remove some: %w", err)
		}
	}
	return nil
}

func (e *hostEntry) create() (err error) {
	source := hostPath(e.name)
	path := privatePath(e.name)
	switch e.original.Mode().Type() {
	case os.ModeSymlink:
		if source, err = os.Readlink(source); err == nil {
			err = os.Symlink(source, path)
		}
	case os.ModeSocket, os.ModeNamedPipe:
		err = os.Symlink(source, path)
	default:
		if !isSmallFile(e.original) {
			return e.mount()
		}
		if e.content, err = e.readOwnFile(); err != nil {
			return e.mount()
		}
		err = e.writeCopy()
	}
	if err != nil {
		return err
	}
	if e.original.Mode()&(os.ModeSocket|os.ModeNamedPipe) == 0 { // in /tmp, all users may follow only the links of root
		owner := e.original.Sys().(*syscall.Stat_t)
		_ = os.Lchown(path, int(owner.Uid), int(owner.Gid)) // a user namespace may lack the ids
	}
	e.private, err = os.Lstat(path)
	return err
}

// open opens the original. It fails if the name stands for another file by now.
func (e *hostEntry) open(flags int) (*os.File, error) {
	file, err := os.OpenFile(hostPath(e.name), flags|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if info, _ := file.Stat(); !os.SameFile(info, e.original) {
		file.Close()
		return nil, os.ErrNotExist
	}
	return file, nil
}

// readOwnFile fails for the file of another user, except as root. It keeps the time of access, by which the host cleans its /tmp.
func (e *hostEntry) readOwnFile() ([]byte, error) {
	file, err := e.open(os.O_RDONLY | unix.O_NOATIME)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, smallFileSize))
}

func (e *hostEntry) writeCopy() error {
	file, err := os.OpenFile(privatePath(e.name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(e.content)
	return cmp.Or(err, file.Chmod(e.original.Mode().Perm()), file.Close(), os.Chtimes(file.Name(), time.Time{}, e.original.ModTime()))
}

func (e *hostEntry) mount() error {
	source, err := e.open(unix.O_PATH)
	if err != nil {
		return err
	}
	defer source.Close()
	path := privatePath(e.name)
	if e.original.IsDir() {
		err = os.Mkdir(path, 0o700)
	} else {
		err = unix.Mknod(path, unix.S_IFREG, 0)
	}
	if err != nil {
		return err
	}
	if err := unix.Mount(fmt.Sprint("/proc/self/fd/", source.Fd()), path, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// isIntact reports whether the cluster has made no change that the host lacks.
func (e *hostEntry) isIntact() bool {
	return e.private == nil || isUnchanged(privatePath(e.name), e.private)
}

// isCurrent reports whether the host has made no change that the cluster lacks.
func (e *hostEntry) isCurrent() bool {
	if e.private == nil {
		return os.SameFile(lstat(hostPath(e.name)), e.original)
	}
	return isUnchanged(hostPath(e.name), e.original)
}

func isUnchanged(path string, before os.FileInfo) bool {
	now := lstat(path)
	return os.SameFile(now, before) && now.Size() == before.Size() && now.ModTime().Equal(before.ModTime())
}

// writeBack repeats the change of a copied file on the host. As with export, a failure is none of the cycle.
func (e *hostEntry) writeBack() {
	switch now := lstat(privatePath(e.name)); {
	case !e.original.Mode().IsRegular():
	case now == nil && e.isCurrent():
		_ = os.Remove(hostPath(e.name))
	case now != nil && now.Mode().IsRegular():
		_ = e.writeContentBack()
	}
}

// writeContentBack appends if the cluster has only appended, so that a log gets the lines of all clusters.
func (e *hostEntry) writeContentBack() error {
	content, err := os.ReadFile(privatePath(e.name))
	if err != nil {
		return err
	}
	file, err := e.open(os.O_WRONLY | os.O_APPEND)
	if err != nil {
		return err
	}
	defer file.Close()
	content, isAppended := bytes.CutPrefix(content, e.content)
	if !isAppended {
		if err := file.Truncate(0); err != nil {
			return err
		}
	}
	_, err = file.Write(content)
	return err
}
