package faults_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

func TestPauseSelectsEveryPeerButNotThePrimary(t *testing.T) {
	const draws = 200
	selected := map[int]int{}
	stream := rand.New(rand.NewPCG(7, 7))
	for range draws {
		target := newFakeCluster(4, 0).Target()
		target.Rand = stream
		selected[inject(t, "pause", target).Window().Nodes[0]]++
	}
	if selected[0] > 0 || len(selected) != 3 {
		t.Fatalf("selected %v, want only nodes 1, 2 and 3", selected)
	}
	for node, times := range selected {
		if times < draws/6 {
			t.Errorf("node %d was selected %d times in %d", node, times, draws)
		}
	}
}

func TestPauseWithoutRandomStream(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	target.Rand = nil
	if _, err := parse(t, "pause").Inject(t.Context(), target); err == nil {
		t.Error("selected a random peer without a random stream")
	}
	heal(t, inject(t, "pause(node=1)", target))
}

func TestPauseOfAnUnknownNode(t *testing.T) {
	_, err := parse(t, "pause(node=3)").Inject(t.Context(), newFakeCluster(3, 0).Target())
	var bad *fault.ParameterError
	if !errors.As(err, &bad) {
		t.Errorf("got %v, want a *ParameterError", err)
	}
}

// A thread that hangs in the kernel does not stop. The node must run again after the error.
func TestPauseWithAThreadThatDoesNotStop(t *testing.T) {
	for _, states := range []string{"TTD", "TSt", "TRT", ""} {
		synctest.Test(t, func(t *testing.T) {
			c := newFakeCluster(3, 0)
			target := c.Target()
			node := target.Nodes[1]
			continued := false
			target.Nodes[1] = onSignal{
				statesFunc{node, func() ([]byte, error) {
					if continued {
						return node.ThreadStates()
					}
					return []byte(states), nil
				}},
				func(sig syscall.Signal) { continued = continued || sig == syscall.SIGCONT },
			}
			started := time.Now()
			_, err := parse(t, "pause(node=1)").Inject(t.Context(), target)
			if err == nil || !strings.Contains(err.Error(), "still running after 2s") {
				t.Errorf("%q: got %v, want a timeout", states, err)
			}
			if took := time.Since(started); took < 2*time.Second || took > 3*time.Second {
				t.Errorf("%q: failed after %v", states, took)
			}
			if err := c.Probe(t.Context(), nil); err != nil {
				t.Errorf("%q: the fault left something behind: %v", states, err)
			}
		})
	}
}

func TestPauseOfATracedNode(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	node := target.Nodes[1]
	target.Nodes[1] = statesFunc{node, func() ([]byte, error) {
		states, err := node.ThreadStates()
		return append(states, 't'), err
	}}
	injection := inject(t, "pause(node=1)", target)
	heal(t, injection)
	diff(t, []int{1}, injection.Window().Stopped)
}

func TestPauseWaitsForNewThreads(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	readings := []string{"RT", "TT", "TTT", "TTTR", "TTTT", "TTTT"}
	target.Nodes[1] = statesFunc{target.Nodes[1], func() ([]byte, error) {
		reading := readings[0]
		readings = readings[1:]
		return []byte(reading), nil
	}}
	injection := inject(t, "pause(node=1)", target)
	diff(t, 4, injection.Window().Facts["threads_stopped"])
	diff(t, 0, len(readings))
}

func TestPauseRetriesFailedReadings(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	node := target.Nodes[1]
	failures := 3
	target.Nodes[1] = statesFunc{node, func() ([]byte, error) {
		if failures > 0 {
			failures--
			return nil, errFake
		}
		return node.ThreadStates()
	}}
	heal(t, inject(t, "pause(node=1)", target))
}

func TestPauseWithFailedUndo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := newFakeCluster(3, 0).Target()
		target.Nodes[1] = statesFunc{target.Nodes[1], func() ([]byte, error) { return nil, errFake }}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := parse(t, "pause(node=1)").Inject(ctx, target)
		var unhealed *fault.UnhealedError
		if !errors.As(err, &unhealed) {
			t.Fatalf("got %v, want an *UnhealedError", err)
		}
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v does not wrap the cause", err)
		}
		diff(t, []int{1}, unhealed.Nodes)
		diff(t, "continue it with: kill -CONT 1002", unhealed.Remedy)
		for _, part := range []string{"nodes [1]", "fake error", unhealed.Remedy} {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%q lacks %q", err, part)
			}
		}
	})
}

func TestPauseWithFailedSIGCONT(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := newFakeCluster(3, 0).Target()
		fails := true
		target.Nodes[1] = failingSignal{target.Nodes[1], syscall.SIGCONT, &fails}
		injection := inject(t, "pause(node=1)", target)
		err := injection.Heal(t.Context())
		var unhealed *fault.UnhealedError
		if !errors.As(err, &unhealed) || !errors.Is(err, errFake) {
			t.Fatalf("got %v, want an *UnhealedError with %v in it", err, errFake)
		}
		first := injection.Window()
		if first.IsHealed() || !strings.Contains(first.Reason, "kill -CONT 1002") {
			t.Errorf("healed=%v, reason=%q", first.IsHealed(), first.Reason)
		}
		time.Sleep(time.Second)
		fails = false
		heal(t, injection)
		e := injection.Window()
		if !e.Effective || !e.IsHealed() || e.Reason != "" {
			t.Errorf("effective=%v healed=%v reason=%q after the second heal", e.Effective, e.IsHealed(), e.Reason)
		}
		if e.HealStarted != first.HealStarted || e.Healed-e.HealStarted < time.Second {
			t.Errorf("healing from %v to %v, want it to start with the first attempt", e.HealStarted, e.Healed)
		}
	})
}

func TestPauseWithIneffectiveSIGCONT(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := newFakeCluster(3, 0).Target()
		target.Nodes[1] = fixedStates{target.Nodes[1], "TTTT"}
		injection := inject(t, "pause(node=1)", target)
		started := time.Now()
		var unhealed *fault.UnhealedError
		if err := injection.Heal(t.Context()); !errors.As(err, &unhealed) {
			t.Errorf("heal returned %v, but every thread is stopped", err)
		}
		if took := time.Since(started); took < 5*time.Second || took > 6*time.Second {
			t.Errorf("failed after %v", took)
		}
	})
}

func TestPauseOfANodeThatDies(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	injection := inject(t, "pause(node=1)", target)
	if err := target.Nodes[1].Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	heal(t, injection)
	e := injection.Window()
	if e.Effective || e.Killed || !e.IsHealed() || e.Facts["exited"] != 1 {
		t.Errorf("effective=%v killed=%v healed=%v facts=%v", e.Effective, e.Killed, e.IsHealed(), e.Facts)
	}
	if !strings.Contains(e.Reason, "ended while it was stopped") {
		t.Errorf("reason = %q", e.Reason)
	}
}

func TestPauseOfADeadNode(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	if err := target.Nodes[1].Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if _, err := parse(t, "pause(node=1)").Inject(t.Context(), target); !errors.Is(err, fault.ErrNodeExited) {
		t.Errorf("got %v, want %v", err, fault.ErrNodeExited)
	}
}

func TestPauseOfANodeThatDiesWhileStopping(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	node := target.Nodes[1]
	target.Nodes[1] = onSignal{node, func(syscall.Signal) { node.Signal(syscall.SIGKILL) }}
	_, err := parse(t, "pause(node=1)").Inject(t.Context(), target)
	var unhealed *fault.UnhealedError
	if !errors.Is(err, fault.ErrNodeExited) || errors.As(err, &unhealed) {
		t.Errorf("got %v, want %v and no *UnhealedError", err, fault.ErrNodeExited)
	}
}

func TestPauseOfANodeThatRunsAgain(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	injection := inject(t, "pause(node=1)", target)
	if err := target.Nodes[1].Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	heal(t, injection)
	e := injection.Window()
	if e.Effective || !e.IsHealed() || !strings.Contains(e.Reason, "ran again before it was continued") {
		t.Errorf("effective=%v healed=%v reason=%q", e.Effective, e.IsHealed(), e.Reason)
	}
	if _, ok := e.Facts["threads_stopped_at_heal"]; ok {
		t.Errorf("facts %v contain threads_stopped_at_heal", e.Facts)
	}
}

func TestPauseWithConcurrentHeals(t *testing.T) {
	injection := inject(t, "pause", newFakeCluster(3, 0).Target())
	var heals sync.WaitGroup
	seen := make([]history.FaultWindow, 8)
	for i := range seen {
		heals.Go(func() {
			if err := injection.Heal(t.Context()); err != nil {
				t.Errorf("heal: %v", err)
			}
			seen[i] = injection.Window()
		})
	}
	heals.Wait()
	if i := slices.IndexFunc(seen, func(e history.FaultWindow) bool { return !e.Effective || !e.IsHealed() }); i >= 0 {
		t.Errorf("evidence after a heal: %+v", seen[i])
	}
	for _, e := range seen {
		diff(t, seen[0], e)
	}
}

func TestPauseEvidenceNamesTheStoppedNode(t *testing.T) {
	injection := inject(t, "pause(node=2)", newFakeCluster(3, 0).Target())
	if e := injection.Window(); len(e.Stopped) > 0 {
		t.Errorf("stopped = %v before the heal, want none", e.Stopped)
	}
	heal(t, injection)
	diff(t, []int{2}, injection.Window().Stopped)
	partitioned := inject(t, "partition", newFakeCluster(3, 0).Target())
	heal(t, partitioned)
	if e := partitioned.Window(); len(e.Stopped) > 0 {
		t.Errorf("stopped = %v after a partition, want none", e.Stopped)
	}
}

func TestPauseReachesProcessesForkedMeanwhile(t *testing.T) {
	target := newFakeCluster(3, 0).Target()
	node, signals := target.Nodes[1], 0
	target.Nodes[1] = onSignal{
		statesFunc{node, func() ([]byte, error) {
			states, err := node.ThreadStates()
			if signals == 1 {
				states = append(states, 'R')
			}
			return states, err
		}},
		func(sig syscall.Signal) {
			if sig == syscall.SIGSTOP {
				signals++
			}
		},
	}
	heal(t, inject(t, "pause(node=1)", target))
	diff(t, 2, signals)
}
