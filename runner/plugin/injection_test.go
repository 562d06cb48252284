package plugin

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/runner/event"
)

type runningProcess struct{ lab.Process }

func (runningProcess) PIDs() ([]int, error)          { return []int{41, 42}, nil }
func (runningProcess) Exited() <-chan struct{}       { return nil }
func (runningProcess) ThreadStates() ([]byte, error) { return []byte("S"), nil }

// Verbs of a fault that creates the file "active" next to the plug-in.
const (
	plans   = `plan) echo '{"undo":["rm","-f","active"]}' ;;`
	behaves = `inject) touch active ;; heal) rm -f active ;; observe) [ ! -e active ] || echo '{"effective":true,"facts":{"files":1}}' ;;`
)

// inject injects a plug-in whose first cases replace those of behaves. It returns the folder of the plug-in.
func inject(t *testing.T, cases string) (string, fault.Injection, error) {
	t.Helper()
	p := described(t, Fault, cases+behaves)
	kind, _ := p.Kind()
	f, err := fault.Parse([]fault.Kind{kind}, "x(node=1)")
	if err != nil {
		t.Fatal(err)
	}
	dir, addresses := filepath.Dir(p.Path), []string{"a", "b"}
	injected, err := f.Inject(t.Context(), fault.Target{
		Nodes: []lab.Process{runningProcess{}, runningProcess{}}, Dirs: []string{dir + "/0", dir + "/1"},
		Configs: []cluster.NodeConfig{{Addresses: addresses}, {Index: 1, Addresses: addresses}},
		Rand:    rand.New(rand.NewPCG(1, 1)), Elapsed: func() time.Duration { return 1 },
		Run: func(_ context.Context, _ int, cmd *exec.Cmd) error { return cmd.Run() },
	})
	return dir, injected, err
}

func TestInjectAndHeal(t *testing.T) {
	dir, injected, err := inject(t, `inject) touch active; sleep 600 >/dev/null 2>&1 & echo $! >pid
		{ cat; echo "$CHAOSCTL_NODE|$CHAOSCTL_ADDRESS|$CHAOSCTL_PIDS|$CHAOSCTL_PEERS|$CHAOSCTL_PARAM_FOR"; } >request ;;`)
	if err != nil {
		t.Fatal(err)
	}
	if !isRunning(t, dir+"/pid") {
		t.Error("a process of the fault has ended before the heal")
	}
	if err := injected.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	if w := injected.Window(); !w.Effective || !w.IsHealed() || w.Facts["files"] != 1 || w.Nodes[0] != 1 {
		t.Errorf("got %+v", w)
	}
	if state, _ := filepath.Glob(dir + "/plugin-*"); isRunning(t, dir+"/pid") || state != nil {
		t.Errorf("the process or the state %v is left", state)
	}
	request, _ := os.ReadFile(dir + "/request")
	for _, want := range []string{`{"protocol":1,"verb":"inject"`, `"node":{"number":1,"address":"b","dir":"` + dir + `/1","pids":[41,42]}`, "}\n1|b|41 42|a|1s\n"} {
		if !strings.Contains(string(request), want) {
			t.Errorf("%s lacks %s", request, want)
		}
	}
}

func TestBrokenFaults(t *testing.T) {
	for _, c := range []struct {
		cases, want string
		remains     bool
	}{
		{`plan) echo oops ;;`, "plan must print one JSON object", false},
		{plans + `inject) touch active; echo boom >&2; exit 1 ;; heal) exit 1 ;;`, "inject failed (exit status 1): boom", false},
		{`inject) touch active; exit 1 ;;`, "inject failed", false},
		{`inject) touch active; exit 1 ;; heal) echo stuck >&2; exit 1 ;;`, "stuck", true},
		{`observe) echo '{"effective":false,"reason":"no such file"}' ;;`, "reports no effect: no such file", false},
		{`observe) ;;`, "reports no effect", false},
		{`inject) touch active; echo '{"killed":true}' ;;`, `the claim "killed" is refuted`, false},
		{plans + `heal) echo busy >&2; exit 1 ;;`, "heal failed (exit status 1): busy; " + rolledBack, false},
		{`heal) echo busy >&2; exit 1 ;;`, "busy", true},
		{`heal) ;;`, "observe still reports the effect after heal", true},
		{`plan) echo '{"undo":["false"]}' ;; heal) exit 1 ;;`, "its undo command failed", true},
	} {
		dir, injected, err := inject(t, c.cases)
		final := err
		if err == nil {
			err, final = injected.Heal(t.Context()), injected.Heal(t.Context()) // as in a cycle and its cleanup
		}
		wantLine(t, err, c.want)
		if _, ends := errors.AsType[*event.StopReason](err); !ends {
			t.Errorf("%s: %v does not end the campaign", c.cases, err)
		}
		_, isUnhealed := errors.AsType[*fault.UnhealedError](final)
		if _, err := os.Stat(dir + "/active"); isUnhealed != c.remains || (err == nil) != c.remains {
			t.Errorf("%s: got %v and the file's error %v, want it to remain: %v", c.cases, final, err, c.remains)
		}
	}
}

func TestNoTargetDoesNotEndTheCampaign(t *testing.T) {
	_, _, err := inject(t, `inject) echo '{"no_target":true,"reason":"no log yet"}' ;;`)
	if _, ok := errors.AsType[*fault.NoTargetError](err); !ok {
		t.Errorf("got %v, want a *NoTargetError", err)
	}
}
