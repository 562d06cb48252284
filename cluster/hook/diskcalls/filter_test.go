// A race in this package would corrupt a history or a fault.
//ci:race always

package diskcalls

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"unsafe"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// apply returns a filter with a rule, for calls that the test makes up.
func apply(dir string, rule Rule) (decide func(seccomp.Call) seccomp.Decision, remove func() Hits) {
	f := New(dir, Normal)
	f.Require(func() Drive { return nil }, rule.Needs()...)
	decoder := filecall.NewDecoder(dir)
	return func(call seccomp.Call) seccomp.Decision { return f.decide(decoder, call) }, f.Apply(rule).Remove
}

// hasOneCall reports whether some hits are the wanted ones, and list the failed call at their point.
func hasOneCall(got, want Hits) bool {
	want.Calls = got.Calls
	return reflect.DeepEqual(got, want) && len(got.Calls) == 1 && got.Calls[0].String() == want.Point+" failed with "+got.Calls[0].Errno
}

func TestRuleAffectsTheChosenOperations(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Create(filepath.Join(dir, "data"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	call := seccomp.Call{PID: os.Getpid(), Number: syscall.SYS_FSYNC}
	call.Args[0] = uint64(file.Fd())
	decide, remove := apply(dir, Rule{Calls: []string{filecall.Sync}, First: 2, Count: 1, Errno: syscall.EIO})
	got := []syscall.Errno{decide(call).Errno, decide(call).Errno, decide(call).Errno}
	if want := []syscall.Errno{0, syscall.EIO, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for range 2 {
		decide(call)
		if hits := remove(); !hasOneCall(hits, Hits{Seen: 4, Affected: 1, OnData: 1, Point: "sync of data"}) {
			t.Errorf("got %+v, want 4 operations, of which 1 was affected", hits)
		}
	}
}

func TestOnlyAnAppendIsCutWithinASector(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Create(filepath.Join(dir, "data"))
	if err != nil || file.Truncate(4096) != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for _, test := range []struct{ offset, length, want uint64 }{{4096, 100, 50}, {0, 100, 0}, {500, 100, 12}, {400, 200, 112}, {0, 4096, 2048}} {
		args := [6]uint64{uint64(file.Fd()), 0, test.length, test.offset}
		if got := shortLength(filecall.NewDecoder(dir).Decode(os.Getpid(), syscall.SYS_PWRITE64, args)); got != int64(test.want) {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}

func TestOnlyNewBlocksNeedSpace(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Create(filepath.Join(dir, "data"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	const block = 4096
	file.Write(make([]byte, block))
	file.WriteAt([]byte("after a hole"), 64*block)
	_, hasExtents := readExtents(file, 0, block) // tmpfs has none, and then the disk decides
	for offset, want := range map[uint64]bool{0: false, block - 1: true, 32 * block: true, 64 * block: false, 64*block + 12: true} {
		args := [6]uint64{uint64(file.Fd()), 0, 2, offset}
		if got := needsSpace(filecall.NewDecoder(dir).Decode(os.Getpid(), syscall.SYS_PWRITE64, args)); got != (want && hasExtents) {
			t.Errorf("a write at %d needs space: %v", offset, got)
		}
	}
}

func TestUnusualOpensLackSpace(t *testing.T) {
	dir, err := os.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	decide, remove := apply(dir.Name(), Rule{Calls: []string{filecall.Open}, First: 1, Errno: syscall.ENOSPC})
	defer remove()
	for path, flags := range map[string]uint64{fmt.Sprintf("/proc/self/fd/%d/new", dir.Fd()): unix.O_CREAT, dir.Name(): unix.O_TMPFILE} {
		name, _ := unix.BytePtrFromString(path)
		var pinner runtime.Pinner
		pinner.Pin(name)
		call := seccomp.Call{PID: os.Getpid(), Number: unix.SYS_OPENAT, Args: [6]uint64{0, uint64(uintptr(unsafe.Pointer(name))), flags | unix.O_WRONLY}}
		if got := decide(call).Errno; got != syscall.ENOSPC {
			t.Errorf("%s: got %v", path, got)
		}
		pinner.Unpin()
	}
}

func TestHitsInTextLogsAreNoHitsOnData(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	decide, remove := apply(dir, Rule{Calls: []string{filecall.Write}, First: 1, Errno: syscall.ENOSPC})
	for _, name := range []string{"server.log", "server.log", "rows"} {
		file, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		decide(seccomp.Call{PID: os.Getpid(), Number: syscall.SYS_WRITE, Args: [6]uint64{uint64(file.Fd())}})
		file.Close()
	}
	if hits := remove(); !hasOneCall(hits, Hits{Seen: 3, Affected: 3, OnData: 1, Point: "write of rows"}) {
		t.Errorf("got %+v, want three hits, one of them on data", hits)
	}
}
