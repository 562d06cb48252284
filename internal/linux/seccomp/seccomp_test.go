package seccomp_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/seccomp"
)

// roleEnv makes the test binary replace itself by a filtered process, which then syncs a file.
const roleEnv = "SECCOMP_TEST_ROLE"

const syncs = 5

func TestMain(m *testing.M) {
	switch os.Getenv(roleEnv) {
	case "exec":
		os.Setenv(roleEnv, "sync")
		fmt.Println(seccomp.Exec(3, seccomp.Options{Matches: []seccomp.Match{{Number: unix.SYS_FSYNC}}}, "/proc/self/exe", os.Args, os.Environ()))
		os.Exit(1)
	case "sync":
		file, err := os.CreateTemp("", "")
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		os.Remove(file.Name())
		for range syncs {
			start := time.Now()
			err := unix.Fsync(int(file.Fd()))
			fmt.Println(err, time.Since(start) >= delay)
		}
		os.Exit(0)
	}
	goleak.VerifyTestMain(m)
}

const delay = time.Second

func startFiltered(t *testing.T, output *strings.Builder) (*exec.Cmd, *seccomp.Listener) {
	t.Helper()
	conn, theirs, err := seccomp.Sockets()
	if err != nil {
		t.Fatal(err)
	}
	defer theirs.Close()
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), roleEnv+"=exec")
	cmd.ExtraFiles = []*os.File{theirs}
	cmd.Stdout, cmd.Stderr = output, os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pid, listener, err := seccomp.Accept(conn)
	conn.Close()
	if err != nil || pid != cmd.Process.Pid {
		t.Fatalf("got the process %d, %v", pid, err)
	}
	return cmd, listener
}

// runFiltered returns the results of the syncs.
func runFiltered(t *testing.T, decide func(call int) seccomp.Decision) string {
	t.Helper()
	var output strings.Builder
	cmd, listener := startFiltered(t, &output)
	calls := 0
	if err := listener.Serve(func(c seccomp.Call) seccomp.Decision {
		if c.Number != unix.SYS_FSYNC {
			t.Errorf("system call %d was not selected", c.Number)
		}
		calls++
		return decide(calls)
	}); err != nil {
		t.Error(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
	return output.String()
}

func TestOnlyTheChosenCallsFailOrWait(t *testing.T) {
	got := runFiltered(t, func(call int) seccomp.Decision {
		switch call {
		case 2:
			return seccomp.Decision{Errno: syscall.EIO}
		case 4:
			return seccomp.Decision{Delay: delay}
		}
		return seccomp.Decision{}
	})
	want := "<nil> false\ninput/output error false\n<nil> false\n<nil> true\n<nil> false\n"
	if got != want {
		t.Errorf("the process reported\n%swant\n%s", got, want)
	}
}

func TestHurryEndsTheWait(t *testing.T) {
	released := make(chan struct{})
	close(released)
	got := runFiltered(t, func(int) seccomp.Decision { return seccomp.Decision{Delay: time.Hour, Release: released} })
	if want := strings.Repeat("<nil> false\n", syncs); got != want {
		t.Errorf("the process reported\n%swant\n%s", got, want)
	}
}

func TestCallOfAKilledThreadIsNotAdmitted(t *testing.T) {
	defer goleak.VerifyNone(t) // it waits for the end of the hold
	cmd, listener := startFiltered(t, &strings.Builder{})
	listener.Serve(func(seccomp.Call) seccomp.Decision {
		cmd.Process.Kill()
		cmd.Wait()
		released := make(chan struct{})
		close(released)
		return seccomp.Decision{Hold: released, Admit: func() <-chan struct{} {
			t.Error("the sync counts, although it never runs")
			return nil
		}}
	})
}
