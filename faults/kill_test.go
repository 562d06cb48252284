package faults_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/faults/fault"
)

const exactKill = "kill_primary_mid_write(exact=true)"

func TestKillEvidence(t *testing.T) {
	pid := int64(newFakeCluster(3, 0).Target().Nodes[0].PID())
	tests := map[string]map[string]int64{
		"kill_primary_mid_write": {"pid": pid, "signal": 9, "unanswered": 7},
		exactKill:                {"pid": pid, "signal": 9, "unanswered": 7, "threads_stopped": 4},
	}
	for text, want := range tests {
		t.Run(text, func(t *testing.T) {
			injection := inject(t, text, newFakeCluster(3, 7).Target())
			heal(t, injection)
			e := injection.Window()
			diff(t, want, e.Facts)
			diff(t, []int{0}, e.Nodes)
			if !e.Killed || !e.Effective || len(e.Isolated) > 0 {
				t.Errorf("killed=%v effective=%v isolated=%v", e.Killed, e.Effective, e.Isolated)
			}
		})
	}
}

func TestKillOfAnIdlePrimary(t *testing.T) {
	c := newFakeCluster(3, 0)
	injection := inject(t, "kill_primary_mid_write", c.Target())
	diff(t, 0, injection.Window().Facts["unanswered"])
}

func TestExactKillNeedsAnUnansweredRequest(t *testing.T) {
	c := newFakeCluster(3, 0)
	_, err := parse(t, exactKill).Inject(t.Context(), c.Target())
	var noTarget *fault.NoTargetError
	if !errors.As(err, &noTarget) {
		t.Fatalf("got %v, want a *NoTargetError", err)
	}
	if noTarget.Fault != "kill_primary_mid_write" || !strings.Contains(noTarget.Error(), "more concurrent requests") {
		t.Errorf("error without the fault or a remedy: %v", noTarget)
	}
	if err := c.Probe(t.Context(), nil); err != nil {
		t.Errorf("the fault left something behind: %v", err)
	}
}

func TestExactKillStopsBeforeItCounts(t *testing.T) {
	target := newFakeCluster(3, 7).Target()
	target.Requests = onDrain{target.Requests, func() {
		states, err := target.Nodes[0].ThreadStates()
		if err != nil || string(states) != "TTTT" {
			t.Errorf("thread states %q, %v when drained, want all stopped", states, err)
		}
	}}
	inject(t, exactKill, target)
}

func TestKillOfADeadPrimary(t *testing.T) {
	for _, text := range []string{"kill_primary_mid_write", exactKill} {
		target := newFakeCluster(3, 7).Target()
		if err := target.Nodes[0].Signal(syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		if _, err := parse(t, text).Inject(t.Context(), target); !errors.Is(err, fault.ErrNodeExited) {
			t.Errorf("%s: got %v, want %v", text, err, fault.ErrNodeExited)
		}
	}
}

// A zombie accepts signals.
func TestKillOfAZombie(t *testing.T) {
	target := newFakeCluster(3, 7).Target()
	target.Nodes[0] = fixedStates{target.Nodes[0], "Z"}
	_, err := parse(t, "kill_primary_mid_write").Inject(t.Context(), target)
	if !errors.Is(err, fault.ErrNodeExited) {
		t.Errorf("got %v, want %v", err, fault.ErrNodeExited)
	}
}

func TestKillOfAnUnkillableNode(t *testing.T) {
	for _, text := range []string{"kill_primary_mid_write", exactKill} {
		synctest.Test(t, func(t *testing.T) {
			target := newFakeCluster(3, 7).Target()
			target.Nodes[0] = unkillable{target.Nodes[0]}
			started := time.Now()
			_, err := parse(t, text).Inject(t.Context(), target)
			var unhealed *fault.UnhealedError
			if !errors.As(err, &unhealed) {
				t.Fatalf("%s: got %v, want an *UnhealedError", text, err)
			}
			if took := time.Since(started); took < 5*time.Second || took > 6*time.Second {
				t.Errorf("%s: failed after %v", text, took)
			}
			diff(t, []int{0}, unhealed.Nodes)
			if !strings.Contains(err.Error(), "1001") {
				t.Errorf("%q lacks the process id", err)
			}
		})
	}
}

func TestKillIgnoresCancelAfterTheSignal(t *testing.T) {
	target := newFakeCluster(3, 7).Target()
	ctx, cancel := cancellable(t)
	target.Nodes[0] = onSignal{target.Nodes[0], func(syscall.Signal) { cancel() }}
	injection, err := parse(t, "kill_primary_mid_write").Inject(ctx, target)
	if err != nil {
		t.Fatal(err)
	}
	if e := injection.Window(); !e.Killed {
		t.Errorf("the primary is dead, but the evidence is %+v", e)
	}
}

func TestKillWithoutTarget(t *testing.T) {
	complete := newFakeCluster(3, 7).Target()
	for name, target := range map[string]fault.Target{
		"no nodes":    {Requests: complete.Requests},
		"no requests": {Nodes: complete.Nodes},
	} {
		if _, err := parse(t, "kill_primary_mid_write").Inject(t.Context(), target); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
