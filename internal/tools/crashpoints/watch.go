package crashpoints

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// watchInterval is the time between two polls. Events of inotify have no time, and only polling bounds it on a busy host.
const watchInterval = 2 * time.Millisecond

const watchedEvents = unix.IN_CREATE | unix.IN_MOVED_TO | unix.IN_DELETE | unix.IN_MODIFY | unix.IN_CLOSE_WRITE

// watcher sees the operations on the files below a directory.
type watcher struct {
	fd      int
	root    string
	elapsed func() time.Duration

	dirs   map[int]string   // by watch descriptor
	sizes  map[string]int64 // by path
	polled time.Duration    // when the queue was last empty
	buffer []byte
}

func newWatcher(root string, elapsed func() time.Duration) (*watcher, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("watch the files of the node (see fs.inotify.max_user_instances): %w", err)
	}
	w := &watcher{fd: fd, root: root, elapsed: elapsed, dirs: map[int]string{}, sizes: map[string]int64{}, polled: elapsed(), buffer: make([]byte, 1<<20)}
	w.add(root)
	return w, nil
}

func (w *watcher) close() { _ = unix.Close(w.fd) }

// add watches a tree. The node may remove parts of it meanwhile.
func (w *watcher) add(tree string) {
	_ = filepath.WalkDir(tree, func(path string, entry fs.DirEntry, _ error) error {
		if entry == nil || !entry.IsDir() {
			w.hasShrunk(path)
		} else if watch, err := unix.InotifyAddWatch(w.fd, path, watchedEvents); err == nil {
			w.dirs[watch] = path
		}
		return nil
	})
}

func (w *watcher) hasShrunk(path string) bool {
	info, err := os.Lstat(path)
	if err != nil {
		return false
	}
	before := w.sizes[path]
	w.sizes[path] = info.Size()
	return info.Size() < before
}

// poll passes the operations since the last call to a function.
func (w *watcher) poll(note func(operation, file string, when interval)) {
	began := w.elapsed()
	size, _ := unix.Read(w.fd, w.buffer) // it fails if there is no event
	for events := w.buffer[:max(size, 0)]; len(events) > 0; {
		watch, mask := int(binary.NativeEndian.Uint32(events)), binary.NativeEndian.Uint32(events[4:])
		end := unix.SizeofInotifyEvent + binary.NativeEndian.Uint32(events[12:])
		path := filepath.Join(w.dirs[watch], string(bytes.TrimRight(events[unix.SizeofInotifyEvent:end], "\x00")))
		if operation := w.classify(mask, path); operation != "" {
			file, _ := filepath.Rel(w.root, path) // it is below the root
			note(operation, file, interval{w.polled, w.elapsed()})
		}
		events = events[end:]
	}
	w.polled = began
}

// classify returns the name of an operation, or "" for a plain write.
func (w *watcher) classify(mask uint32, path string) string {
	switch {
	case mask&unix.IN_CREATE != 0:
		w.add(path)
		return "create"
	case mask&unix.IN_MOVED_TO != 0:
		w.add(path)
		return "rename"
	case mask&unix.IN_DELETE != 0:
		delete(w.sizes, path)
		return "unlink"
	case mask&unix.IN_MODIFY != 0 && w.hasShrunk(path):
		return "truncate"
	case mask&unix.IN_CLOSE_WRITE != 0: // a file that is rewritten in place may never be seen shorter
		return "close"
	}
	return ""
}
