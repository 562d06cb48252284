package calls

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/seccomp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// commits returns a new log, and the calls of a store whose commits have some numbers of writes.
func commits(t *testing.T, lengths ...int) (log *Log, all []seccomp.Call) {
	t.Helper()
	dir := t.TempDir()
	file, err := os.Create(filepath.Join(dir, "pages"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	args := [6]uint64{uint64(file.Fd()), 0, 100}
	for _, length := range lengths {
		for range length {
			all = append(all, seccomp.Call{PID: os.Getpid(), Number: unix.SYS_WRITE, Args: args})
		}
		all = append(all, seccomp.Call{PID: os.Getpid(), Number: unix.SYS_FSYNC, Args: args})
	}
	log = NewLog(dir, func() time.Duration { return 0 })
	log.BeginRun()
	return log, all
}

func TestLaterWriteOfALargeCommitIsFoundInAnotherRun(t *testing.T) {
	recorded, all := commits(t, 2, 2, 2, 2, 2, 2, 9, 9)
	for _, call := range all {
		recorded.Add(call)
	}
	firsts := recorded.Firsts()
	last := firsts[len(firsts)-1]
	if len(firsts) != 2*maxNumber+7 || last.Variant != "number 9 in a row" {
		t.Fatalf("got %+v", firsts)
	}
	live, all := commits(t, 2, 9, 9)
	selects := live.Aim(last, false, func() {})
	for i, call := range all {
		if want := i == 3+8; selects(call) != want {
			t.Errorf("call %d: want %v", i, want)
		}
		live.Add(call)
	}
}
