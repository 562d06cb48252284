package durable

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/stdlib/each"
)

const pageSize = 4096

// identity names a file while that exists or is open. The zero value stands for no file.
type identity struct{ device, number uint64 }

func identityOf(stat *unix.Stat_t) identity { return identity{stat.Dev, stat.Ino} }

func kindOf(stat *unix.Stat_t) uint32 { return stat.Mode & unix.S_IFMT }

// isModelled is false for sockets and devices, which a cut leaves alone.
func isModelled(stat *unix.Stat_t) bool {
	kind := kindOf(stat)
	return kind == unix.S_IFREG || kind == unix.S_IFDIR || kind == unix.S_IFLNK || kind == unix.S_IFIFO
}

// inode is an open file, directory, pipe or symbolic link. Its descriptor keeps the contents of a deleted file, and its number from being reused.
type inode struct {
	id         identity
	kind       uint32
	fd         int
	references int

	fileState
	directoryState
}

func (n *inode) isDirectory() bool { return n.kind == unix.S_IFDIR }

func (n *inode) stat() (stat unix.Stat_t) {
	_ = unix.Fstat(n.fd, &stat) // the descriptor is open
	return stat
}

// link returns a path that reaches the inode under any name.
func (n *inode) link() string { return descriptorLink(n.fd) }

func descriptorLink(fd int) string { return "/proc/self/fd/" + strconv.Itoa(fd) }

func (n *inode) path() string {
	path, _ := os.Readlink(n.link()) // the descriptor is open
	return path
}

// child returns the identity behind a name of a directory.
func (n *inode) child(name string) identity {
	var stat unix.Stat_t
	if unix.Fstatat(n.fd, name, &stat, unix.AT_SYMLINK_NOFOLLOW) != nil || !isModelled(&stat) {
		return identity{}
	}
	return identityOf(&stat)
}

func (n *inode) childNames() []string {
	entries, _ := os.ReadDir(n.link()) // a deleted directory has none
	return each.Map(entries, os.DirEntry.Name)
}

func (n *inode) target() string {
	target := make([]byte, unix.PathMax)
	length, _ := unix.Readlinkat(n.fd, "", target)
	return string(target[:max(length, 0)])
}

// readPage returns a page without its trailing zeros.
func (n *inode) readPage(number int64) []byte {
	var page [pageSize]byte
	length, _ := unix.Pread(n.fd, page[:], number*pageSize) // the host's disk is assumed to work
	return compact(page[:max(length, 0)])
}

// compact returns a copy of a page without its trailing zeros, or nil.
func compact(page []byte) []byte {
	return append([]byte(nil), bytes.TrimRight(page, "\x00")...)
}

// dataPages yields the pages of a range that are not all zeros, without trailing zeros. Each is valid until the next one.
func (n *inode) dataPages(r pageRange) iter.Seq2[int64, []byte] {
	const chunkSize = 16 * pageSize
	return func(yield func(int64, []byte) bool) {
		chunk := make([]byte, chunkSize)
		var zeros [pageSize]byte
		for at := r.first * pageSize; at < r.end*pageSize; at += chunkSize {
			next, err := unix.Seek(n.fd, at, unix.SEEK_DATA)
			if err != nil {
				return
			}
			at = next - next%pageSize
			length, _ := unix.Pread(n.fd, chunk, at)
			for from := 0; from < length && at+int64(from) < r.end*pageSize; from += pageSize {
				page := chunk[from:min(length, from+pageSize)]
				isZero := bytes.Equal(page, zeros[:len(page)])
				if !isZero && !yield((at+int64(from))/pageSize, bytes.TrimRight(page, "\x00")) {
					return
				}
			}
		}
	}
}

func pagesIn(size int64) int64 { return (size + pageSize - 1) / pageSize }

// inodeTable holds the inodes that the model needs, all of which are or were in the node's directory.
type inodeTable struct {
	finder    nodepath.Finder
	open      map[identity]*inode
	onDeleted func(identity)  // may be nil; the number can be reused from then on
	touched   func() []string // nil for all paths
}

func newInodeTable(dir string) *inodeTable {
	resolved, _ := filepath.EvalSymlinks(dir) // as the kernel shows it
	return &inodeTable{finder: nodepath.Finder{Dir: cmp.Or(resolved, dir)}, open: map[identity]*inode{}}
}

func (t *inodeTable) root() string { return t.finder.Dir }

// relative returns a path within the node's directory.
func (t *inodeTable) relative(path string) string {
	relative, _ := nodepath.Below(t.root(), path)
	return relative
}

// acquire returns the inode at a path without following a last link, or nil. The caller must release it.
func (t *inodeTable) acquire(dirFD int, path string) *inode {
	var stat unix.Stat_t
	if unix.Fstatat(dirFD, path, &stat, unix.AT_SYMLINK_NOFOLLOW) != nil || !isModelled(&stat) {
		return nil
	}
	if known := t.open[identityOf(&stat)]; known != nil {
		return t.hold(known)
	}
	flags := unix.O_RDONLY | unix.O_NONBLOCK                            // a lease of the node must not block the hook
	if kindOf(&stat) == unix.S_IFLNK || kindOf(&stat) == unix.S_IFIFO { // a reader would wake the writers of a pipe
		flags = unix.O_PATH
	}
	fd, err := unix.Openat(dirFD, path, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	n := &inode{id: identityOf(&stat), kind: kindOf(&stat), fd: fd}
	if opened := n.stat(); identityOf(&opened) != n.id { // another thread has replaced it
		_ = unix.Close(fd)
		return nil
	}
	t.open[n.id] = n
	return t.hold(n)
}

// acquireDescriptor is acquire for a regular file behind a link in /proc.
func (t *inodeTable) acquireDescriptor(link string) *inode {
	fd, err := unix.Open(link, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	n := &inode{kind: unix.S_IFREG, fd: fd}
	stat := n.stat()
	n.id = identityOf(&stat)
	if known := t.open[n.id]; known != nil || kindOf(&stat) != unix.S_IFREG {
		_ = unix.Close(fd)
		return t.hold(known)
	}
	t.open[n.id] = n
	return t.hold(n)
}

func (t *inodeTable) hold(n *inode) *inode {
	if n != nil {
		n.references++
	}
	return n
}

func (t *inodeTable) release(n *inode) {
	if n == nil {
		return
	}
	n.references--
	if n.references > 0 {
		return
	}
	if t.onDeleted != nil && n.stat().Nlink == 0 {
		t.onDeleted(n.id)
	}
	delete(t.open, n.id)
	_ = unix.Close(n.fd)
}

// locate returns the path in the node's directory of a file that a thread reaches through a path in /proc.
func (t *inodeTable) locate(thread int, procPath string) (path string, ok bool) {
	if fd, err := strconv.Atoi(filepath.Base(procPath)); err == nil && procPath == threadPath(thread)+"/fd/"+strconv.Itoa(fd) {
		return t.finder.Descriptor(thread, fd)
	}
	fd, err := unix.Open(procPath, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return "", false
	}
	defer unix.Close(fd)                       //nolint:errcheck // nothing was written
	seen, _ := os.Readlink(descriptorLink(fd)) // the descriptor is open
	return t.finder.Path(thread, seen)
}

func threadPath(thread int) string { return "/proc/" + strconv.Itoa(thread) }

func hasEnded(thread int) bool {
	_, err := os.Stat(threadPath(thread))
	return errors.Is(err, fs.ErrNotExist)
}
