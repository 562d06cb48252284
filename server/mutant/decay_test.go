//go:build integration

package main

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/server"
)

func TestWaitForLease(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db := filepath.Join(t.TempDir(), "m.db")
		start := func() (afterClose func() error, took time.Duration) {
			began := time.Now()
			afterClose, err := waitForLease(db)
			if err != nil {
				t.Fatal(err)
			}
			return afterClose, time.Since(began)
		}
		_, first := start()
		afterClose, afterKill := start()
		if err := afterClose(); err != nil {
			t.Fatal(err)
		}
		_, afterEnd := start()
		wantEqual(t, "time to start", [3]time.Duration{0, lease, 0}, [3]time.Duration{first, afterKill, afterEnd})
	})
}

func TestPerWrite(t *testing.T) {
	t.Parallel()
	const writes = 10
	dir := t.TempDir()
	c := server.Config{DB: filepath.Join(dir, "m.db")}
	createMemories(t, perWrite(growJournal)(&c).Store(open(t)), writes)
	journal, err := os.Stat(c.DB + ".journal")
	if err != nil || journal.Size() != writes*leakedBytes {
		t.Errorf("journal: %v, %v", journal, err)
	}
	leaking := perWrite(keepFilesOpen)(&c).Store(open(t))
	createMemories(t, leaking, writes)
	wantEqual(t, "open files", writes, countOpen(t, dir))
	runtime.KeepAlive(leaking)
}

// countOpen returns how often this process has a folder open.
func countOpen(t *testing.T, dir string) (n int) {
	t.Helper()
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if target, err := os.Readlink(filepath.Join("/proc/self/fd", f.Name())); err == nil && target == dir {
			n++
		}
	}
	return n
}

// TestKeepAnswers is not parallel, because it measures the memory of this process.
func TestKeepAnswers(t *testing.T) {
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before, keep := heap(), keepAnswers(server.Config{})
	for range 1000 {
		if err := keep(); err != nil {
			t.Fatal(err)
		}
	}
	if grown := heap() - before; grown < 900*leakedBytes || grown > 1100*leakedBytes {
		t.Errorf("the memory grew by %d bytes", grown)
	}
	runtime.KeepAlive(keep)
}
