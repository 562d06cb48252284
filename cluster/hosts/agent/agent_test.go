//go:build integration

package agent_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/ssh"
	"chaosctl/cluster/process/child"
	"chaosctl/test/support/sshhosts"
)

func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch(agent.Programs(), os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func options(bed *sshhosts.Bed) agent.Options {
	return agent.Options{SSH: ssh.Options{Config: bed.Config, Dial: bed.Client.Dial}}
}

func open(t *testing.T, host string, o agent.Options) *agent.Agent {
	t.Helper()
	a := must(agent.Remote(t.Context(), host, o))(t)
	t.Cleanup(func() { _ = a.Close() })
	return a
}

func shell(script string) agent.Command { return agent.Command{Args: []string{"sh", "-c", script}} }

// startService starts a process that is not the agent's.
func startService(t *testing.T, a *agent.Agent) []agent.ProcessID {
	t.Helper()
	var pid bytes.Buffer
	c := shell("sleep 600 & echo $!")
	c.Detach = true
	must(0, a.Run(t.Context(), c, &pid, nil))(t)
	return must(a.Trees(t.Context(), must(strconv.Atoi(strings.TrimSpace(pid.String())))(t)))(t)
}

func toPort(from, to *sshhosts.Host, port uint16) []agent.Flow {
	return []agent.Flow{{From: netip.MustParseAddr(from.Address), To: netip.MustParseAddr(to.Address), ToPorts: []uint16{port}}}
}

func TestLocalAgent(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := must(agent.Local(t.Context(), agent.Options{Dir: filepath.Join(dir, "host")}))(t)
	var stdout, stderr bytes.Buffer
	c := shell("cat; echo $WORD >&2; exit 7")
	c.Stdin, c.Env = []byte("in"), []string{"WORD=err"}
	exit, ok := errors.AsType[*agent.ExitError](a.Run(t.Context(), c, &stdout, &stderr))
	if !ok || exit.ExitCode() != 7 || stdout.String() != "in" || stderr.String() != "err\n" {
		t.Errorf("got %v, %q and %q", exit, &stdout, &stderr)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := a.Run(ctx, shell("sleep 600"), nil, nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a cancelled command returned %v", err)
	}
	caller := must(a.Trees(t.Context(), os.Getpid()))(t)[0]
	if err := a.Signal(t.Context(), syscall.SIGCONT, caller); err == nil {
		t.Error("the agent has signalled its caller")
	}
	for _, name := range []string{"forgotten", "applied"} {
		touch := shell("touch " + filepath.Join(dir, name))
		entry := must(a.Journal(t.Context(), agent.Undo{What: name, Command: &touch}))(t)
		if name == "forgotten" {
			must(0, entry.Forget(t.Context()))(t)
		}
	}
	must(0, a.Close())(t)
	if left := must(filepath.Glob(dir + "/[af]*"))(t); len(left) != 1 || filepath.Base(left[0]) != "applied" {
		t.Errorf("the undo commands have made %v", left)
	}
}

func TestRulesTouchOnlyTheirPorts(t *testing.T) {
	t.Parallel()
	bed := sshhosts.New(t, 2)
	a, b := bed.Hosts[0], bed.Hosts[1]
	on := open(t, sshhosts.Sudoer+"@a", options(bed))
	for _, port := range []string{":7000", ":7001"} {
		must(0, a.Do(func() error {
			l, err := net.Listen("tcp4", port)
			if err == nil {
				t.Cleanup(func() { _ = l.Close() })
			}
			return err
		}))(t)
	}
	dial := func(from *sshhosts.Host, port string, limit time.Duration) (time.Duration, error) {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		start := time.Now()
		conn, err := from.Dial(ctx, "tcp", a.Address+port)
		if err == nil {
			err = conn.Close()
		}
		return time.Since(start), err
	}
	for _, delay := range []time.Duration{0, 100 * time.Millisecond} {
		i := must(on.Impair(t.Context(), agent.Rule{Flows: toPort(b, a, 7000), Delay: delay}))(t)
		if delay > 0 {
			if took := must(dial(b, ":7000", time.Minute))(t); took < delay {
				t.Errorf("a delayed connection took %v", took)
			}
		} else if _, err := dial(b, ":7000", 300*time.Millisecond); err == nil {
			t.Error("the rule drops nothing")
		}
		must(dial(b, ":7001", time.Minute))(t)
		must(dial(bed.Client, ":7000", time.Minute))(t)
		must(0, i.Heal(t.Context()))(t)
		if must(i.Packets(t.Context()))(t) == 0 {
			t.Error("no packet was counted")
		}
		must(dial(b, ":7000", time.Minute))(t)
	}
	if _, err := on.Impair(t.Context(), agent.Rule{Flows: toPort(bed.Client, a, 22)}); err == nil || !strings.Contains(err.Error(), "control connection") {
		t.Errorf("a rule for the port of sshd returned %v", err)
	}
	must(0, on.Close())(t)
	sshhosts.Await(t, time.Minute, a.CheckClean)
}

func TestNoFaultOutlivesItsSession(t *testing.T) {
	t.Parallel()
	signal := func(sig string, programs ...string) func(*sshhosts.Host) func() {
		return func(h *sshhosts.Host) func() {
			pids := strings.Join(h.PIDs("^[^ ]*/chaosctl ("+strings.Join(programs, "|")+")"), " ")
			h.Run(fmt.Sprintf("kill -STOP %s; kill -%s %[1]s", pids, sig))
			return func() {}
		}
	}
	for name, test := range map[string]struct {
		end    func(*sshhosts.Host) (restore func())
		byHand bool
	}{
		"killed agent":              {end: signal("KILL", "agent")},
		"frozen agent":              {end: signal("STOP", "agent")},
		"cut connection":            {end: (*sshhosts.Host).Disconnect},
		"killed agent and guardian": {end: signal("KILL", "agent", "guardian"), byHand: true},
		"running session":           {end: func(*sshhosts.Host) func() { return func() {} }, byHand: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bed := sshhosts.New(t, 1)
			host, o := bed.Hosts[0], options(bed)
			o.Lease = 4 * time.Second
			a := open(t, "a", o)
			service, undo := startService(t, a), shell("touch /run/undone")
			must(0, a.Signal(t.Context(), syscall.SIGSTOP, service...))(t)
			must(a.Impair(t.Context(), agent.Rule{Flows: toPort(bed.Client, host, 7000)}))(t)
			must(a.Journal(t.Context(), agent.Undo{What: "undo", Command: &undo}))(t)
			must(0, a.Run(t.Context(), shell("setsid sleep 601 >/dev/null 2>&1 &"), io.Discard, nil))(t)
			if host.CheckClean() == nil {
				t.Fatal("the faults are not seen")
			}
			defer test.end(host)()
			if test.byHand {
				healer := open(t, "a", options(bed))
				if done := must(healer.HealAll(t.Context()))(t); len(done) < 3 {
					t.Errorf("heal reports %q", done)
				}
				must(0, healer.Close())(t)
			}
			sshhosts.Await(t, time.Minute, host.CheckClean)
			host.Run("test -e /run/undone")
			if kept, left := host.PIDs("^sleep 600"), host.PIDs("^sleep 601"); len(kept) != 1 || len(left) != 0 {
				t.Errorf("the service has the processes %v, and the command %v", kept, left)
			}
			<-a.Done()
			if _, ok := errors.AsType[*agent.LostError](a.Close()); !ok {
				t.Errorf("Close returned %v", a.Close())
			}
		})
	}
}
