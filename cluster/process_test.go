package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster"
)

func TestSignalsAndThreadStates(t *testing.T) {
	c := newCluster(t, modeServe)
	must(t, c.Start)
	p := c.Nodes()[0].Process()
	if p.PID() != p.HostPID() {
		t.Errorf("PID %d, HostPID %d, want the same without a pid namespace", p.PID(), p.HostPID())
	}
	signal := func(sig syscall.Signal) {
		t.Helper()
		if err := p.Signal(sig); err != nil {
			t.Fatal(err)
		}
	}
	states := func() []byte {
		t.Helper()
		states, err := p.ThreadStates()
		if err != nil {
			t.Fatal(err)
		}
		return states
	}
	signal(syscall.SIGSTOP)
	eventually(t, "every thread is listed and stopped", func() bool {
		states := states()
		threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.PID())) // the Go runtime decides how many
		return err == nil && len(threads) > 1 && len(states) == len(threads) && bytes.Count(states, []byte("T")) == len(states)
	})
	signal(syscall.SIGCONT)
	eventually(t, "no thread is stopped", func() bool { return !bytes.Contains(states(), []byte("T")) })
	signal(syscall.SIGSTOP)
	signal(syscall.SIGKILL)
	<-p.Exited()
	exit, ended := p.Exit()
	if !ended || !exit.Killed || exit.Status != "signal: killed" || exit.At.IsZero() {
		t.Errorf("exit = %+v, %v, want killed by the test", exit, ended)
	}
	if err := p.Signal(syscall.SIGKILL); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("signal after the end: error = %v, want os.ErrProcessDone", err)
	}
	if states, err := p.ThreadStates(); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("thread states after the end = %q, %v, want os.ErrProcessDone", states, err)
	}
}

// TestExitCause sends signals through the Process and around it.
func TestExitCause(t *testing.T) {
	for name, tt := range map[string]struct {
		mode   string
		end    func(p *cluster.Process) error
		killed bool
		status string
	}{
		"killed from outside": {modeServe, func(p *cluster.Process) error {
			return syscall.Kill(p.PID(), syscall.SIGKILL)
		}, false, "signal: killed"},
		"stopped, then killed from outside": {modeServe, func(p *cluster.Process) error {
			return errors.Join(p.Signal(syscall.SIGSTOP), syscall.Kill(p.PID(), syscall.SIGKILL))
		}, false, "signal: killed"},
		"terminated from outside": {modeSIGTERM, func(p *cluster.Process) error {
			return syscall.Kill(p.PID(), syscall.SIGTERM)
		}, false, "exit status 7"},
		"terminated": {modeSIGTERM, func(p *cluster.Process) error {
			return p.Signal(syscall.SIGTERM)
		}, true, "exit status 7"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, tt.mode)
			must(t, c.Start)
			p := c.Nodes()[0].Process()
			if err := tt.end(p); err != nil {
				t.Fatal(err)
			}
			<-p.Exited()
			exit, _ := p.Exit()
			exit.At = time.Time{}
			if diff := cmp.Diff(cluster.Exit{Killed: tt.killed, Status: tt.status}, exit); diff != "" {
				t.Errorf("exit (-want +got):\n%s", diff)
			}
		})
	}
}

func TestKernelCountsOOMKills(t *testing.T) {
	content, err := os.ReadFile("/proc/vmstat")
	if err != nil || !strings.Contains(string(content), "\noom_kill ") {
		t.Errorf("/proc/vmstat has no oom_kill: %v", err)
	}
}

// TestHelperEndsWithItsServer checks that a child that does not listen is killed with its parent.
func TestHelperEndsWithItsServer(t *testing.T) {
	for name, kill := range map[string]func(*cluster.Process) error{
		"killed":              func(p *cluster.Process) error { return p.Signal(syscall.SIGKILL) },
		"killed from outside": func(p *cluster.Process) error { return syscall.Kill(p.PID(), syscall.SIGKILL) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, modeHelper)
			must(t, c.Start)
			n := c.Nodes()[0]
			var child int
			eventually(t, "the log names the child", func() bool {
				log, err := os.ReadFile(n.LogFile())
				if err != nil {
					t.Fatal(err)
				}
				_, err = fmt.Sscanf(string(log), "child %d\n", &child)
				return err == nil
			})
			if err := kill(n.Process()); err != nil {
				t.Fatal(err)
			}
			<-n.Process().Exited()
			eventually(t, "the child ends", func() bool {
				stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", child))
				return err != nil || strings.Contains(string(stat), ") Z ")
			})
		})
	}
}
