package filecall

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Target is the file or the free name to which a path leads.
type Target struct {
	Path   string // absolute and without links; empty for a pipe, a socket or memory without a name
	Exists bool
	Stat   unix.Stat_t
}

// Is reports whether the target exists and has a type, such as unix.S_IFREG.
func (t Target) Is(kind uint32) bool { return t.Exists && t.Stat.Mode&unix.S_IFMT == kind }

// maxLinks is the limit of Linux for one path.
const maxLinks = 40

// Resolve follows an absolute path as the kernel does for a thread. The kernel cannot do that for this process: /dev/stderr leads through
// /proc/self, and so to another file for each caller.
func Resolve(thread int, path string, followsLast bool) (Target, error) {
	return resolve(thread, "", path, followsLast)
}

// ResolveInOwnRoot is Resolve for a thread that may have other mounts than this process. It follows all links.
func ResolveInOwnRoot(thread int, path string) (Target, error) {
	return resolve(thread, procPath(thread, "root"), path, true)
}

func resolve(thread int, root, path string, followsLast bool) (Target, error) {
	dir := "/"
	for links := 0; links <= maxLinks; {
		name, rest, hasSlash := strings.Cut(strings.TrimLeft(path, "/"), "/")
		if dir == "/proc" && (name == "self" || name == "thread-self") {
			name = strconv.Itoa(thread)
		}
		isLast := strings.Trim(rest, "/") == ""
		t := Target{Path: filepath.Join(dir, name)}
		visible := t.Path
		if !strings.HasPrefix(t.Path, "/proc/") { // the number of the thread holds only in this /proc
			visible = root + t.Path
		}
		err := unix.Lstat(visible, &t.Stat)
		t.Exists = err == nil
		follows := t.Is(unix.S_IFLNK) && (followsLast || hasSlash)
		switch {
		case isLast && errors.Is(err, unix.ENOENT):
			return t, nil
		case err != nil, isLast && !follows:
			return t, err
		case !follows:
			dir = t.Path
			path = rest
			continue
		case isLast && strings.HasPrefix(dir, "/proc/"):
			return openTarget(t.Path)
		}
		if path, err = os.Readlink(visible); err != nil {
			return t, err
		}
		if filepath.IsAbs(path) {
			dir = "/"
		}
		if hasSlash {
			path += "/" + rest
		}
		links++
	}
	return Target{}, unix.ELOOP
}

// openTarget returns the file behind a link in /proc, which may have lost its name.
func openTarget(link string) (t Target, err error) {
	path, err := os.Readlink(link)
	if err == nil {
		err = unix.Stat(link, &t.Stat)
	}
	t.Exists = err == nil
	isMemory := t.Stat.Nlink == 0 && strings.HasPrefix(path, "/memfd:")
	if filepath.IsAbs(path) && !isMemory {
		t.Path = strings.TrimSuffix(path, deleted)
	}
	return t, err
}
