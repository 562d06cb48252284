package injection

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"chaosctl/metrics/history"
)

// diskWatch lists the files of a node when it ends. File times alone cannot show a later change: they are milliseconds coarse.
type diskWatch struct {
	dir     string
	existed bool          // on this host, before the fault
	exited  chan struct{} // closed once the files are listed, so that a fault that waits for it changes them later
	atExit  map[string]file
}

type file struct {
	inode   uint64
	size    int64
	changed int64 // ctime, in nanoseconds
}

func watchDisk(dir string, exited, closed <-chan struct{}) *diskWatch {
	_, err := os.Stat(dir)
	d := &diskWatch{dir: dir, existed: err == nil, exited: make(chan struct{})}
	go func() {
		select {
		case <-exited:
			d.atExit = listFiles(dir)
			close(d.exited)
		case <-closed:
		}
	}()
	return d
}

func listFiles(dir string) map[string]file {
	files := map[string]file{}
	if dir == "" {
		return files
	}
	_ = filepath.WalkDir(dir+"/", func(path string, _ fs.DirEntry, _ error) error { // what cannot be read counts as missing
		var stat syscall.Stat_t
		if syscall.Lstat(path, &stat) == nil {
			files[path] = file{stat.Ino, stat.Size, stat.Ctim.Nano()}
		}
		return nil
	})
	return files
}

func (d *diskWatch) isEmpty() bool {
	entries, err := os.ReadDir(d.dir)
	return d.existed && len(entries) == 0 && (err == nil || errors.Is(err, fs.ErrNotExist))
}

// changedAfter reports whether the files have changed since the node ended. Another program may be faster than the list.
func (d *diskWatch) changedAfter(exit time.Time, closed <-chan struct{}) bool {
	select {
	case <-d.exited:
	case <-closed:
		return false
	}
	now := listFiles(d.dir)
	for _, f := range now {
		if f.changed > exit.UnixNano() {
			return true
		}
	}
	return !maps.Equal(now, d.atExit)
}

// refusesWrites reports whether a directory on this host exists, and a write to it fails.
func refusesWrites(ctx context.Context, dir string) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), signalTimeout)
	defer cancel()
	refuses, _ := guard(ctx, "a write", func() (bool, error) { // a frozen disk does not answer
		if dir == "" {
			return false, nil
		}
		f, err := os.CreateTemp(dir+"/", ".probe-*")
		if err != nil {
			return !errors.Is(err, fs.ErrNotExist), nil
		}
		defer os.Remove(f.Name())
		_, err = f.Write(make([]byte, os.Getpagesize()))
		return errors.Join(err, f.Sync(), f.Close()) != nil, nil
	})
	return refuses
}

// followRestarts shows a fault the current runs of the nodes on its failed disks, because its heal may have to end them for a remount.
func (w *witness) followRestarts(claim history.FaultWindow) {
	nodes, _ := w.validNodes(claim.Nodes)
	for _, number := range nodes {
		if n := w.nodes[number]; claim.DiskFailed && !claim.Killed && !n.received().sent && n.hasEnded() && n.member.Running() {
			n.Process.set(n.member.Process())
			n.ran = true
		}
	}
}
