package cycle_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/search"
	"chaosctl/test/support/fakelab"
)

// window returns the evidence of the first fault whose text begins so.
func (o outcome) window(prefix string) history.FaultWindow {
	o.t.Helper()
	i := slices.IndexFunc(o.h.FaultWindows, func(w history.FaultWindow) bool { return strings.HasPrefix(w.Fault, prefix) })
	if i < 0 {
		o.t.Fatalf("no %s among %+v", prefix, o.h.FaultWindows)
	}
	return o.h.FaultWindows[i]
}

// needPeer lets restarted nodes become ready only once they reach another one.
func (f *fixture) needPeer() {
	f.Settings.NeedsPeers = true
	f.lab.OnStart = func(ctx context.Context, n *fakelab.Node) error {
		for sleep(ctx, 20*time.Millisecond) == nil {
			for peer := range n.Config().Addresses {
				if reaches, _ := f.lab.Reaches(ctx, lab.Link{From: n.Config().Index, To: peer}); reaches && peer != n.Config().Index && f.lab.Node(peer).Running() {
					return nil
				}
			}
		}
		return context.Cause(ctx)
	}
}

func TestNodeRestartsUnderAPartition(t *testing.T) {
	simulate(t, "partition(nodes=2,for=30s) and after 1s kill(node=2,down=2s) with(workload=mixed)", func(t *testing.T, f *fixture) {
		f.needPeer()
		o := f.run()
		o.want(metrics.Pass)
		partition, kill := o.window("partition"), o.window("kill")
		if r := o.h.Restarts; len(r) != 1 || r[0].Started != kill.Healed+2*time.Second || r[0].Ready < partition.HealStarted {
			t.Errorf("restarts %+v after %+v", r, kill)
		}
		for at := partition.ActiveFrom; at+time.Second < partition.Healed; at += time.Second {
			for node := range 3 {
				if !slices.ContainsFunc(o.h.Operations, func(op history.Operation) bool {
					return op.Kind == history.Read && op.Node == node && op.Overlaps(at, at+time.Second)
				}) {
					t.Fatalf("no read of node %d in the second after %v", node, at)
				}
			}
		}
	})
}

func TestStartThatHangsAfterTheFaultsFails(t *testing.T) {
	for _, text := range []string{"partition(nodes=2,for=3s) and kill(node=2,down=1s)", "kill(node=all,down=1s)"} {
		simulate(t, text, func(_ *testing.T, f *fixture) {
			f.Settings.NeedsPeers = true
			f.lab.OnStart = func(ctx context.Context, n *fakelab.Node) error {
				if len(n.Exits()) == 1 { // a further restart would cure it
					<-ctx.Done()
				}
				return context.Cause(ctx)
			}
			f.run().want(metrics.Fail, "crash_recovery")
		})
	}
}

func TestFaultsConflictPerNode(t *testing.T) {
	simulate(t, "pause(node=any,for=2s) and kill(node=0+1) with(nodes=3,load=1s)", func(t *testing.T, f *fixture) {
		for number := 1; number <= 5; number++ {
			o := f.runCycle(t.Context(), number)
			if pause, kill := o.window("pause"), o.window("kill"); !slices.Equal(pause.Stopped, []int{2}) || len(kill.Nodes) != 2 || kill.Healed > pause.HealStarted {
				t.Errorf("%+v beside %+v", kill, pause)
			}
		}
	})
	simulate(t, "pause(node=1,for=2s) and after 1s kill(node=1)", func(t *testing.T, f *fixture) {
		o := f.run()
		if o.want(metrics.Pass); o.window("kill").InjectStarted < o.window("pause").Healed {
			t.Errorf("the kill did not wait for its node: %+v", o.h.FaultWindows)
		}
	})
}

func TestFaultStartsOnAnEvent(t *testing.T) {
	for text, node := range map[string]int{
		"after 1s kill(node=0,down=1s) and on leader pause(node=any)":  1,
		"kill(node=2,down=1s) and on restart pause(node=any)":          2,
		`latency and on log "snapshot \d+$" after 1ms pause(node=any)`: 1,
	} {
		simulate(t, text, func(t *testing.T, f *fixture) {
			f.store.HasLeader = true
			f.on(event.StageStarted, func(e event.Event) {
				if e.Stage == history.LoadStage {
					f.lab.Node(0).Print("snapshot 6")
					time.AfterFunc(time.Second, func() { f.lab.Node(1).Print("snapshot 7") })
				}
			})
			o := f.run()
			o.want(metrics.Pass)
			if w := o.window("pause"); !slices.Equal(w.Nodes, []int{node}) || w.InjectStarted < time.Second || w.InjectStarted > 1500*time.Millisecond {
				t.Errorf("%s: %+v, want node %d after a second", text, w, node)
			}
		})
	}
}

func TestFaultWithoutEffect(t *testing.T) {
	for text, reason := range map[string]string{
		"kill(node=1) and after 1s pause(node=1)": "the node was down after kill(node=1)",
		`kill and on log "never" pause`:           "its event did not happen",
	} {
		simulate(t, text, func(t *testing.T, f *fixture) {
			o := f.run()
			if o.want(metrics.Inconclusive, "fault_effect"); !strings.Contains(o.window("pause").Reason, reason) {
				t.Errorf("%s: the reason is %q", text, o.window("pause").Reason)
			}
			f.Policy = search.Policy()
			f.run().want(metrics.Pass)
		})
	}
}
