package cycle_test

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/faults"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
	"chaosctl/test/support/fakelab"
)

var clusters = flag.Int("clusters", 8, "number of clusters in TestGeneratedSchedulesPass")

func parseAll(t *testing.T, texts ...string) (schedules []schedule.Schedule) {
	for _, text := range texts {
		s, err := schedule.Parse(faults.Builtin(), text)
		if err != nil {
			t.Fatal(err)
		}
		schedules = append(schedules, s)
	}
	return schedules
}

func TestGeneratedSchedulesPass(t *testing.T) {
	offers := parseAll(t, "kill", "kill_primary_mid_write", "stop", "pause", "partition", "flapping", "latency", "lose_disk", "lose_nodes", "rolling_restart", "crash_loop")
	generator := search.New(search.Config{Settings: search.Settings{}, Seed: 1, Nodes: 3, Quorum: 2, Kinds: faults.Builtin(), Offers: offers})
	for number := range *clusters {
		schedules := parseAll(t, each.Map(generator.Next(time.Hour, search.MaxCycles), func(c search.Cycle) string { return c.Schedule })...)
		t.Run(fmt.Sprint(number), func(t *testing.T) {
			simulate(t, "none with(workload=mixed)", func(t *testing.T, f *fixture) {
				if f.store.HasLeader = number%2 == 1; f.store.HasLeader {
					f.needPeer()
				}
				f.on(event.StageStarted, func(event.Event) { time.Sleep(time.Microsecond) }) // a real restart never has the time of its kill
				f.Policy = search.Policy()
				f.Reuse = len(schedules)
				f.Continues = func(cycle int) bool { return cycle < len(schedules) }
				for i, s := range schedules {
					f.Schedule, f.Later = s, schedules[i+1:]
					o := f.runCycle(t.Context(), i+1)
					if o.Record.Verdict != metrics.Pass {
						t.Logf("%s\n%+v\n%+v", s.Text, o.h.Restarts, o.h.Exits)
					}
					o.want(metrics.Pass)
				}
			})
		})
	}
}

func TestLossOfEarlierKeysFails(t *testing.T) {
	for i, guarantee := range []string{"catches-up", "durable", "durable"} {
		nodes := []int{0, 1, 2}[:i+1]
		simulate(t, "pause", func(t *testing.T, f *fixture) {
			f.Settings.Guarantees.CatchesUp = i == 0
			f.Reuse, f.Continues = 3, func(cycle int) bool { return cycle < 3 }
			f.run().want(metrics.Pass)
			f.runCycle(t.Context(), 2).want(metrics.Pass, metrics.EarlierKeysCheck)
			f.store.OnList = func(_ context.Context, n *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
				return slices.DeleteFunc(rows, func(r cluster.Row) bool { return r.Key == "c1-w0" && slices.Contains(nodes, n.Config().Index) }), nil
			}
			o := f.runCycle(t.Context(), 3)
			o.want(metrics.Fail, metrics.EarlierKeysCheck)
			if got := o.finding(metrics.EarlierKeysCheck); got.Guarantee != guarantee || !strings.Contains(got.Reason, "c1-w0") || o.Record.Lost() != len(nodes)/3 {
				t.Errorf("%+v, want %s", got, guarantee)
			}
		})
	}
}

func TestCertainLossEndsTheWait(t *testing.T) {
	simulate(t, "kill", func(t *testing.T, f *fixture) {
		f.Settings.MaxRecovery, f.Settings.SettleTimeout = time.Minute, time.Minute
		f.store.OnList = func(_ context.Context, _ *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
			return slices.DeleteFunc(rows, func(r cluster.Row) bool { return r.Key == "c1-w0" }), nil
		}
		o := f.run()
		if o.want(metrics.Fail, metrics.AckedLostCheck); o.duration() > 20*time.Second {
			t.Errorf("the cycle took %v", o.duration())
		}
	})
}

func TestOutageOnAHostThatWasAlwaysTooSlow(t *testing.T) {
	for wasSlow, want := range map[bool]metrics.Verdict{true: metrics.Inconclusive, false: metrics.Fail} {
		simulate(t, "after 2s pause", func(_ *testing.T, f *fixture) {
			f.WatchStalls = func(func() time.Duration) func() []history.Stall {
				return func() []history.Stall { return []history.Stall{{Until: time.Minute, Delay: 20 * time.Second}} }
			}
			var hasFault atomic.Bool
			var writes atomic.Int64
			f.on(event.FaultInjected, func(event.Event) { hasFault.Store(true) })
			f.lab.OnStart = func(context.Context, *fakelab.Node) error { // a starved cycle is repeated on a new cluster
				hasFault.Store(false)
				return nil
			}
			f.store.OnWrite = func(ctx context.Context, _ *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
				if !hasFault.Load() && (!wasSlow || writes.Add(1)%2 == 1) {
					return nil
				}
				return &cluster.WriteResult{Code: 503, Err: sleep(ctx, 300*time.Millisecond)}
			}
			f.run().want(want, metrics.RecoveryTimeCheck)
		})
	}
}
