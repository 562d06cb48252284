//go:build integration

package tracer_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/process/child"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/symbols"
)

func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch(tracer.Programs(), os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		syscall.Exit(status) // with the race detector, os.Exit takes a second
	}
	goleak.VerifyTestMain(m)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// tracee is a run of testdata/tracee.c.
type tracee struct {
	t   *testing.T
	cmd *exec.Cmd
	in  io.WriteCloser
	out io.Reader
}

func start(t *testing.T) tracee {
	t.Helper()
	path := filepath.Join(t.TempDir(), "tracee")
	if out, err := exec.Command("gcc", "-O0", "-pthread", "-o", path, "testdata/tracee.c").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	p := tracee{t: t, cmd: exec.Command(path)}
	p.cmd.Dir = t.TempDir()
	p.in, _ = p.cmd.StdinPipe()
	p.out, _ = p.cmd.StdoutPipe()
	must(t, p.cmd.Start())
	t.Cleanup(func() { p.cmd.Process.Kill(); p.cmd.Wait() })
	p.do(".")
	return p
}

func (p tracee) do(command string) {
	p.t.Helper()
	fmt.Fprint(p.in, command)
	_, err := p.out.Read(make([]byte, 1))
	must(p.t, err)
}

func (p tracee) addresses(names ...string) (all []uint64) {
	table, err := symbols.Read(p.cmd.Path)
	must(p.t, err)
	for _, name := range names {
		found, err := table.Find(name)
		must(p.t, err)
		all = append(all, found[0].Address)
	}
	return all
}

func (p tracee) attach(task tracer.Task) *tracer.Session {
	id, _ := procs.Identify(p.cmd.Process.Pid)
	task.Processes, task.Dir = []procs.ID{id}, p.cmd.Dir
	task.Executable, _ = tracer.ExecutableOf(id.PID)
	s, err := tracer.Start(task)
	must(p.t, err)
	p.t.Cleanup(func() { s.Close() })
	return s
}

func (p tracee) trace(task tracer.Task) *tracer.Session {
	p.t.Helper()
	s := p.attach(task)
	if e := <-s.Events; !e.Armed {
		p.t.Fatalf("got %+v, %v; want it armed", e, s.Close())
	}
	return s
}

func (p tracee) hit(s *tracer.Session) tracer.Hit {
	p.t.Helper()
	for e := range s.Events {
		if e.Hit != nil {
			return *e.Hit
		}
	}
	p.t.Fatalf("no hit: %v", s.Close())
	return tracer.Hit{}
}

func (p tracee) awaitState(state string) {
	p.t.Helper()
	must(p.t, cluster.Await(p.t.Context(), time.Millisecond, func(context.Context) error {
		if states, _ := procs.ThreadStates(p.cmd.Process.Pid); len(bytes.Trim(states, state)) > 0 {
			return fmt.Errorf("states %s", states)
		}
		return nil
	}))
}

func (p tracee) wantNormalEnd() {
	p.t.Helper()
	p.in.Close()
	if p.cmd.Wait(); p.cmd.ProcessState.ExitCode() != 7 {
		p.t.Errorf("the program ended with %v", p.cmd.ProcessState)
	}
}

func TestHoldsOneThreadAtTheCountedEntry(t *testing.T) {
	p := start(t)
	s := p.trace(tracer.Task{Skip: 124, Hold: p.addresses("step")})
	p.do("t") // 100 entries
	p.do("b") // 25 more
	hit := p.hit(s)
	p.do("t")
	if status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", hit.Thread)); !bytes.Contains(status, []byte("tracing stop")) {
		t.Errorf("the thread is not held: %s", status)
	}
	must(t, s.Close())
	p.wantNormalEnd()
}

func TestProgramSurvivesWhileItCreatesThreadsAndChildren(t *testing.T) {
	p := start(t)
	p.do("c")
	p.do("c")
	all := p.addresses("step", "steps", "threads", "in_child")
	for i := range 36 {
		task := tracer.Task{Skip: i % 3, Watch: all, Hold: all[i%4:][:1]}
		if i%5 == 0 {
			task.Calls = []string{filecall.Sync}
		}
		s := p.trace(task)
		if i%7 != 0 && p.hit(s).Function != task.Hold[0] {
			t.Error("another function was held")
		}
		must(t, s.Close())
		for isOpen := true; isOpen; { // until the tracer has ended
			_, isOpen = <-s.Events
		}
	}
	p.wantNormalEnd()
}

func TestPauseAndExitStatusPassThrough(t *testing.T) {
	p := start(t)
	task := tracer.Task{Hold: p.addresses("never")}
	s := p.trace(task)
	if e := <-p.attach(task).Events; e.Refusal == "" {
		t.Errorf("a second tracer reports %+v", e)
	}
	p.cmd.Process.Signal(syscall.SIGSTOP)
	p.awaitState("t")
	must(t, s.Close())
	p.awaitState("T")
	s = p.trace(task)
	p.cmd.Process.Signal(syscall.SIGCONT)
	p.do("t")
	p.wantNormalEnd()
	if e, isOpen := <-s.Events; isOpen {
		t.Errorf("got %+v, want the end of the tracer", e)
	}
	must(t, s.Close())
}
