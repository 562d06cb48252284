//go:build e2e

package e2e_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// process is a running chaosctl.
type process struct {
	workspace
	cmd            *exec.Cmd
	stdout, stderr bytes.Buffer // complete after wait
	ended          chan error
}

// waitTimeout bounds every wait of a test.
const waitTimeout = 2 * time.Minute

func (w workspace) start(t *testing.T, u user, args ...string) *process {
	t.Helper()
	return w.startCommand(t, w.command(t, u, args...))
}

func (w workspace) startCommand(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	r := &process{workspace: w, cmd: cmd, ended: make(chan error, 1)}
	r.cmd.Stdout, r.cmd.Stderr = &r.stdout, &r.stderr
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { r.ended <- r.cmd.Wait() }()
	t.Cleanup(func() { _ = r.cmd.Process.Kill() })
	return r
}

// wait returns the exit status, or -1 if a signal ended the process.
func (r *process) wait(t *testing.T) int {
	t.Helper()
	select {
	case err := <-r.ended:
		var exit *exec.ExitError
		if err != nil && !errors.As(err, &exit) {
			t.Fatal(err)
		}
		return r.cmd.ProcessState.ExitCode()
	case <-time.After(waitTimeout):
		t.Fatalf("chaosctl still runs after %v", waitTimeout)
		return 0
	}
}

func (r *process) signal(t *testing.T, s os.Signal) {
	t.Helper()
	if err := r.cmd.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
}

// awaitRecords waits until the campaign has written n records.
func (r *process) awaitRecords(t *testing.T, n int) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(5 * time.Millisecond) {
		found, _ := filepath.Glob(filepath.Join(r.dir, "runs", "*", "chaos-report.jsonl"))
		if len(found) == 1 {
			if text, err := os.ReadFile(found[0]); err == nil && bytes.Count(text, []byte("\n")) >= n {
				return
			}
		}
		select {
		case err := <-r.ended:
			t.Fatalf("chaosctl ended before it wrote %d records: %v\n%s", n, err, r.stderr.String())
		default:
		}
		if time.Now().After(deadline) {
			t.Fatalf("no %d records within %v", n, waitTimeout)
		}
	}
}

// descendants returns the processes of the command.
func (r *process) descendants() []int {
	return slices.DeleteFunc(ownProcesses(), func(pid int) bool { return !descendsFrom(pid, r.cmd.Process.Pid) })
}

// countPaused counts the stopped processes of the command.
func (r *process) countPaused() int {
	return len(slices.DeleteFunc(r.descendants(), func(pid int) bool {
		fields := statFields(fmt.Sprint("/proc/", pid))
		return len(fields) == 0 || fields[0] != "T"
	}))
}

func (r *process) awaitPause(t *testing.T) {
	t.Helper()
	await(t, "a node is paused", func() bool { return r.countPaused() > 0 })
}

// awaitFile waits for a file of the campaign with the id x.
func (r *process) awaitFile(t *testing.T, name string) {
	t.Helper()
	await(t, name+" exists", func() bool {
		_, err := os.Stat(filepath.Join(r.dir, "runs", "x", name))
		return err == nil
	})
}
