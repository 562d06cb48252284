package diskcalls

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/internal/sys/seccomp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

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
	f := New(dir)
	remove := f.Apply(Rule{Operation: Fsync, First: 2, Count: 1, Errno: syscall.EIO}, nil)
	got := []syscall.Errno{f.decide(call).Errno, f.decide(call).Errno, f.decide(call).Errno}
	if want := []syscall.Errno{0, syscall.EIO, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for range 2 {
		f.decide(call)
		if hits := remove(); hits != (Hits{Seen: 4, Affected: 1, OnData: 1}) {
			t.Errorf("got %+v, want 4 operations, of which 1 was affected", hits)
		}
	}
}

func TestTextLogsAreNoData(t *testing.T) {
	const text, binary = "2030-01-01 started\n", "\x00\x01key"
	dir := t.TempDir()
	for _, c := range []struct {
		name, content   string
		isSynced, isLog bool
	}{
		{"server.log", text, false, true}, {"app.log.1", text, false, true}, {"LOG", text, false, true}, {"new.log", "", false, true},
		{"synced.log", text, true, false}, {"segment.log", binary, false, false}, {"wal.log", text, false, false},
		{"log", text, false, false}, {"000003.log", text, false, false}, {"rows.jsonl", text, false, false},
	} {
		path := filepath.Join(dir, c.name)
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		var logs TextLogs
		if c.isSynced {
			logs.Synced(dir, path)
		}
		if got := logs.Contains(dir, path); got != c.isLog {
			t.Errorf("%s is a text log: %v, want %v", c.name, got, c.isLog)
		}
	}
}

func TestHitsInTextLogsAreNoHitsOnData(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	f := New(dir)
	remove := f.Apply(Rule{Operation: Write, First: 1, Errno: syscall.ENOSPC}, nil)
	for _, name := range []string{"server.log", "server.log", "rows"} {
		file, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		f.decide(seccomp.Call{PID: os.Getpid(), Number: syscall.SYS_WRITE, Args: [6]uint64{uint64(file.Fd())}})
		file.Close()
	}
	if hits := remove(); hits != (Hits{Seen: 3, Affected: 3, OnData: 1}) {
		t.Errorf("got %+v, want three hits, one of them on data", hits)
	}
}
