//go:build integration

package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
)

// ranInChild runs a test in a process of its own, because disableSync cannot be undone. In that process, it returns false.
func ranInChild(t *testing.T) bool {
	t.Helper()
	const inChild = "MUTANT_TEST_IN_CHILD"
	if os.Getenv(inChild) != "" {
		return false
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), inChild+"=1")
	if output, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
	return true
}

// TestDisableSync syncs a pipe in a process of its own. That is an error unless the system call has no effect.
func TestDisableSync(t *testing.T) {
	t.Parallel()
	if ranInChild(t) {
		return
	}
	sync := func() error {
		reader, writer, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		defer writer.Close()
		return errors.Join(unix.Fsync(int(writer.Fd())), unix.Fdatasync(int(writer.Fd())))
	}
	if err := sync(); err == nil {
		t.Error("a pipe can be synced")
	}
	if _, err := disableSync(filepath.Join(t.TempDir(), "m.db")); err != nil {
		t.Fatal(err)
	}
	other := make(chan error)
	go func() { other <- sync() }()
	if err := errors.Join(sync(), <-other); err != nil {
		t.Errorf("fsync has an effect: %v", err)
	}
}

// failingStore fails all writes.
type failingStore struct {
	store.Store
	err error
}

func (s failingStore) Write(context.Context, uint64, func(store.Tx) error) (bool, error) {
	return false, s.err
}
func (s failingStore) Update(func(replication.Tx) error) error { return s.err }

func TestIgnoredDiskErrors(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		err       error
		isIgnored bool
	}{
		{sqlite.ResultIOErrFsync.ToError(), true}, {sqlite.ResultFull.ToError(), true},
		{sqlite.ResultBusy.ToError(), false}, {store.ErrNotFound, false},
	} {
		_, err := ignoredErrorStore{failingStore{err: test.err}}.Write(t.Context(), 0, nil)
		peerErr := ignoredPeerErrorStore{failingStore{err: test.err}}.Update(nil)
		if changed, _ := newRefusedCommitStore(failingStore{err: test.err}).Write(t.Context(), 0, nil); changed != test.isIgnored {
			t.Errorf("%v: the refused commit counts as a change: %v", test.err, changed)
		}
		if (err == nil) != test.isIgnored || (peerErr == nil) != test.isIgnored {
			t.Errorf("%v: ignored is %v and %v, want %v", test.err, err == nil, peerErr == nil, test.isIgnored)
		}
	}
}
