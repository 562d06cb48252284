package cycle_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster/process/child"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

func TestCorrectStorePasses(t *testing.T) {
	for _, text := range []string{
		"none", "kill_primary_mid_write", "stop", "pause", "partition", "flapping", "latency", "lose_disk", "lose_nodes",
		"rolling_restart", "crash_loop", "partition(nodes=2) and kill(node=2)", "pause then at once kill",
		"kill then partition with(writes=300,workload=mixed,watch=4s)", "kill with(nodes=5,workload=namespaces)",
	} {
		for _, hasLeader := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/leader=%v", text, hasLeader), func(t *testing.T) {
				simulate(t, text, func(t *testing.T, f *fixture) {
					f.store.HasLeader, f.Settings.NeedsPeers = hasLeader, hasLeader
					o := f.run()
					o.want(metrics.Pass)
					if len(o.h.FaultWindows) != len(f.Schedule.Faults()) || o.Record.Acked == 0 || o.StopReason != nil {
						t.Errorf("windows %+v, %d acknowledged writes, stop reason %v", o.h.FaultWindows, o.Record.Acked, o.StopReason)
					}
					if _, err := os.Stat(f.LogDir(1)); err == nil {
						t.Error("the logs of a passed cycle are kept")
					}
				})
			})
		}
	}
}

func TestOrderOfStages(t *testing.T) {
	const round = "load settle_a restart recover settle_b "
	for text, rounds := range map[string]string{"kill": round, "kill then pause": round + round, "kill then at once pause": "load restart " + round} {
		simulate(t, text, func(t *testing.T, f *fixture) {
			announced := ""
			f.on(event.StageStarted, func(e event.Event) { announced += e.Stage + " " })
			want := "start warmup " + rounds + "final_read "
			if got := f.run().stages(); got != want+"teardown" || !strings.HasSuffix(announced, want) {
				t.Errorf("%s: stages %q, events %q, want %q", text, got, announced, want)
			}
		})
	}
}

func TestKilledNodeIsReadBeforeItRejoins(t *testing.T) {
	simulate(t, "kill(node=1)", func(t *testing.T, f *fixture) {
		h := f.run().h
		i := slices.IndexFunc(h.Observations, func(o history.Observation) bool { return o.Stage == history.AtFirst })
		if i < 0 || len(h.Restarts) != 1 {
			t.Fatalf("restarts %+v, first reading %d", h.Restarts, i)
		}
		if first := h.Observations[i]; first.Node != 1 || first.Ended > h.Restarts[0].Rejoined || len(first.Rows) == 0 || len(first.Rows) >= len(h.Acked()) {
			t.Errorf("node %d had %d of %d rows at %v: %+v", first.Node, len(first.Rows), len(h.Acked()), first.Ended, h.Restarts)
		}
	})
}

// A lost node must not bring its writes back, although an earlier fault has hit it, too.
func TestLostNodeIsNotRestarted(t *testing.T) {
	simulate(t, "rolling_restart then lose_nodes", func(t *testing.T, f *fixture) {
		o := f.run()
		o.want(metrics.Pass)
		end := o.h.Stages[len(o.h.Stages)-1].Began
		var down []int
		for _, e := range o.h.Exits {
			isReturn := func(r history.Restart) bool {
				return r.Node == e.Node && r.Started >= e.At && r.Rejoined != history.Never && r.Rejoined <= end
			}
			if e.At <= end && !slices.ContainsFunc(o.h.Restarts, isReturn) {
				down = append(down, e.Node)
			}
		}
		if gone := o.h.GoneNodes(); len(gone) != 1 || !slices.Equal(gone, down) {
			t.Errorf("the nodes %v are lost, but %v are down at the end", gone, down)
		}
	})
}

func TestExitsOfTheTeardownAreNotRecorded(t *testing.T) {
	simulate(t, "pause", func(t *testing.T, f *fixture) {
		o := f.run()
		if o.want(metrics.Pass); len(o.h.Exits) > 0 {
			t.Errorf("exits: %+v, want none", o.h.Exits)
		}
	})
}

func TestSameSeedSameChoices(t *testing.T) {
	simulate(t, "pause(node=any)", func(t *testing.T, f *fixture) {
		choices := func() (all []string) {
			for number := 1; number <= 4; number++ {
				all = append(all, f.runCycle(t.Context(), number).Record.Decisions...)
			}
			return all
		}
		first, second := choices(), choices()
		f.Settings.Seed++
		if other := choices(); !slices.Equal(first, second) || slices.Equal(first, other) {
			t.Errorf("one seed chose %q, then %q; another chose %q", first, second, other)
		}
	})
}

func TestSlowStoreGetsALongerFault(t *testing.T) {
	simulate(t, "partition(for=200ms)", func(t *testing.T, f *fixture) {
		f.store.Latency = 200 * time.Millisecond
		o := f.run()
		if o.want(metrics.Pass); o.Record.Attempts < 2 || o.h.FaultWindows[0].Planned <= f.store.Latency {
			t.Errorf("%d attempts, the last with %+v", o.Record.Attempts, o.h.FaultWindows)
		}
	})
}

func TestHealOnRequest(t *testing.T) {
	simulate(t, "pause(for=10m)", func(t *testing.T, f *fixture) {
		f.Heal = &child.HealSignal{}
		f.on(event.FaultInjected, func(event.Event) { time.AfterFunc(time.Second, f.Heal.Send) })
		o := f.run()
		if w := o.h.FaultWindows[0]; w.Healed-w.ActiveFrom != time.Second {
			t.Errorf("the fault lasted from %v to %v, want 1s", w.ActiveFrom, w.Healed)
		}
		o.want(metrics.Pass)
	})
}

func TestInterruptAtEveryEvent(t *testing.T) {
	for _, moment := range []string{"start", "warmup", "load", "fault", "settle_a", "restart", "recover", "settle_b", "final_read"} {
		t.Run(moment, func(t *testing.T) {
			simulate(t, "partition(nodes=2,for=3s) and kill(node=2)", func(t *testing.T, f *fixture) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				interrupted := make(chan time.Time, 1)
				context.AfterFunc(ctx, func() { interrupted <- time.Now() })
				f.Emit = func(e event.Event) {
					if e.Stage == moment || moment == "fault" && e.Type == event.FaultInjected {
						cancel()
					}
				}
				o := f.runCycle(ctx, 1)
				if took := time.Since(<-interrupted); !o.Record.Interrupted || took > time.Second {
					t.Errorf("interrupted: %v, after %v", o.Record.Interrupted, took)
				}
				o.want(metrics.Inconclusive)
			})
		})
	}
}

func TestLostHostIsNotBlamedOnTheService(t *testing.T) {
	simulate(t, "partition", func(_ *testing.T, f *fixture) {
		f.on(event.FaultInjected, func(event.Event) { f.lab.LoseHost(errors.New("host b is gone")) })
		f.run().wantStop(event.HarnessFailed, "host b is gone")
	})
}

func TestSeededLossIsReported(t *testing.T) {
	simulate(t, "pause", func(t *testing.T, f *fixture) {
		if loss := f.CheckSeededLoss(t.Context()); !loss.Reported || !slices.Contains(loss.Checkers, "crash_durability") {
			t.Errorf("seeded loss: %+v", loss)
		}
	})
}
