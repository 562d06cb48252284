package cycle_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/test/support/fakelab"
)

// describedStore stands for a description, whose single reads pass through a function.
type describedStore struct {
	*fakelab.Store
	onRead func(node int, row cluster.Row, isFound bool) (cluster.Row, bool, error)
}

func (describedStore) Facts() cluster.Facts { return cluster.Facts{IsDescribed: true} }

func (s describedStore) Read(ctx context.Context, n cluster.NodeConfig, id string) (cluster.Row, bool, error) {
	row, isFound, err := readWithDelay(ctx, s.Store, n, id)
	if err != nil {
		return row, false, err
	}
	return s.onRead(n.Index, row, isFound)
}

// readWithDelay lets the response take time. Otherwise it would arrive at the very instant at which a pause ends.
func readWithDelay(ctx context.Context, s *fakelab.Store, n cluster.NodeConfig, id string) (cluster.Row, bool, error) {
	row, isFound, err := s.Read(ctx, n, id)
	return row, isFound, errors.Join(err, sleep(ctx, time.Millisecond))
}

func (f *fixture) leads(node int) bool {
	leader, err := f.store.Leader(f.t.Context(), nil)
	return err == nil && leader == node
}

func TestOnlyTheLeaderOwesReads(t *testing.T) {
	for _, refusal := range []error{cluster.ErrNotLeader, errors.New("this is a standby")} {
		for _, want := range []metrics.Verdict{metrics.Pass, metrics.Fail} {
			simulate(t, "kill(node=primary) with(workload=mixed)", func(_ *testing.T, f *fixture) {
				f.store.HasLeader = true
				restarted := f.hasRestarted()
				f.Server = describedStore{f.store, func(node int, row cluster.Row, isFound bool) (cluster.Row, bool, error) {
					if !f.leads(node) || want == metrics.Fail && restarted.Load() {
						return cluster.Row{}, false, refusal
					}
					return row, isFound, nil
				}}
				f.run().want(want, "recovery_time")
			})
		}
	}
}

func TestReadsFollowTheLeader(t *testing.T) {
	simulate(t, "none with(workload=mixed)", func(t *testing.T, f *fixture) {
		f.store.HasLeader = true
		f.Server = describedStore{f.store, func(node int, row cluster.Row, isFound bool) (cluster.Row, bool, error) {
			if !f.leads(node) {
				return cluster.Row{}, false, cluster.ErrNotLeader
			}
			return row, isFound, nil
		}}
		for _, op := range f.run().h.Operations {
			if op.Kind == history.Read && !op.Probe && (op.Outcome != history.OK || op.Node != 0) {
				t.Errorf("the leader has not served %+v", op)
			}
		}
	})
}

func TestLeaderStandsInOnlyForFollowersThatNeverListed(t *testing.T) {
	for isByDesign, want := range map[bool]metrics.Verdict{true: metrics.Pass, false: metrics.Fail} {
		simulate(t, "kill(node=primary)", func(t *testing.T, f *fixture) {
			f.store.HasLeader = true
			restarted := f.hasRestarted()
			f.store.OnList = func(_ context.Context, n *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
				if !f.leads(n.Config().Index) && (isByDesign || restarted.Load()) {
					return nil, cluster.ErrNotLeader
				}
				return rows, nil
			}
			o := f.run()
			o.want(want)
			if isByDesign && o.Record.Guarantees["converges"] != metrics.Untested {
				t.Errorf("no copies were compared, but the guarantees are %v", o.Record.Guarantees)
			}
		})
	}
}

func TestCacheMayEvictFromAllNodes(t *testing.T) {
	some := func(_ int, key string) bool { return isInShard(key, 2) }
	for name, test := range map[string]struct {
		lacks     func(node int, key string) bool
		isDurable bool
		want      metrics.Verdict
	}{
		"evictions":        {lacks: some, want: metrics.Pass},
		"all keys expire":  {lacks: func(_ int, key string) bool { return !strings.HasPrefix(key, "warmup") }, want: metrics.Pass},
		"a durable store":  {lacks: some, isDurable: true, want: metrics.Fail},
		"one node differs": {lacks: func(node int, key string) bool { return node == 2 && some(node, key) }, want: metrics.Fail},
		"nothing is kept":  {lacks: func(int, string) bool { return true }, want: metrics.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "pause(node=1)", func(_ *testing.T, f *fixture) {
				f.Settings.Guarantees.Durable = test.isDurable
				f.store.OnList = func(_ context.Context, n *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
					return slices.DeleteFunc(rows, func(r cluster.Row) bool { return test.lacks(n.Config().Index, r.Key) }), nil
				}
				f.run().want(test.want)
			})
		})
	}
}

func TestUnrecognizedMissesAreNotBlamedOnTheService(t *testing.T) {
	for _, missErr := range []error{nil, errors.New("status 500")} {
		for losesRows, want := range map[bool]metrics.Verdict{false: metrics.Inconclusive, true: metrics.Fail} {
			simulate(t, "pause(node=1) with(workload=mixed,writes=2000)", func(t *testing.T, f *fixture) {
				f.Server = describedStore{f.store, func(_ int, row cluster.Row, isFound bool) (cluster.Row, bool, error) {
					if !isFound {
						return cluster.Row{ID: row.ID, Value: "null"}, true, missErr
					}
					return row, true, nil
				}}
				f.on(event.StageStarted, func(e event.Event) {
					for node := 0; node < 3 && losesRows && e.Stage == "settle_a"; node++ {
						f.lab.Node(node).LoseRows()
					}
				})
				o := f.run()
				o.want(want)
				if !losesRows && !strings.Contains(o.Problem(), "read.not_found") {
					t.Errorf("the problem is %q", o.Problem())
				}
			})
		}
	}
}

func TestNodeThatReturnsDuringTheFirstSettlingIsCompared(t *testing.T) {
	simulate(t, "kill(node=1)", func(t *testing.T, f *fixture) {
		f.on(event.StageStarted, func(e event.Event) {
			if e.Stage != "settle_a" {
				return
			}
			if err := f.lab.Node(1).Start(t.Context()); err != nil { // as Kubernetes does
				t.Error(err)
			}
		})
		if got := f.run().finding("catches_up"); got.Verdict != metrics.Pass {
			t.Errorf("got %+v", got)
		}
	})
}
