package cycle_test

import (
	"context"
	"errors"
	"hash/crc32"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/test/support/fakelab"
)

// hasRestarted returns a flag that is set when killed nodes return.
func (f *fixture) hasRestarted() *atomic.Bool {
	var flag atomic.Bool
	f.on(event.StageStarted, func(e event.Event) { flag.CompareAndSwap(false, e.Stage == "restart") })
	return &flag
}

func (f *fixture) failWrites(matches func(node int, key string) bool) {
	f.store.OnWrite = func(_ context.Context, n *fakelab.Node, w cluster.Write) *cluster.WriteResult {
		if matches(n.Config().Index, w.Key) {
			return &cluster.WriteResult{Outcome: cluster.Unknown, Code: 503}
		}
		return nil
	}
}

func isInShard(key string, shards uint32) bool { return crc32.ChecksumIEEE([]byte(key))%shards == 0 }

func TestOneAcknowledgementIsNoRecovery(t *testing.T) {
	var writes atomic.Int64
	for name, test := range map[string]struct {
		schedule string
		isLocked func(key string) bool
	}{
		"half of the keys":    {"kill(node=1)", func(key string) bool { return isInShard(key, 2) }},
		"a seventh of them":   {"kill(node=1) with(writes=400)", func(key string) bool { return isInShard(key, 7) }},
		"most of them":        {"kill(node=1)", func(key string) bool { return !isInShard(key, 5) }},
		"all but a few first": {"kill(node=1)", func(string) bool { return writes.Add(1) > 6 }},
		"one hot key":         {"kill(node=1) then pause(node=2) with(workload=mixed,writes=2000)", func(key string) bool { return strings.HasSuffix(key, "-k3") }},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, test.schedule, func(_ *testing.T, f *fixture) {
				restarted := f.hasRestarted()
				f.failWrites(func(_ int, key string) bool { return restarted.Load() && test.isLocked(key) })
				f.run().want(metrics.Fail, "recovery_time")
			})
		})
	}
}

func TestKeysThatFailWithoutAFaultAreAnOutage(t *testing.T) {
	simulate(t, "kill(node=1) with(writes=400)", func(_ *testing.T, f *fixture) {
		f.failWrites(func(_ int, key string) bool { return isInShard(key, 5) && !strings.HasPrefix(key, "warmup") })
		o := f.run()
		o.wantOutage("status 503")
		if got := o.finding("recovery_time"); got.Guarantee == "failover" {
			f.t.Errorf("the failover is blamed: %+v", got)
		}
	})
}

// brokenReads fails the reads of single keys at node 1.
type brokenReads struct {
	*fakelab.Store
	isBroken *atomic.Bool
}

func (b brokenReads) Read(ctx context.Context, n cluster.NodeConfig, id string) (cluster.Row, bool, error) {
	if n.Index == 1 && b.isBroken.Load() {
		return cluster.Row{}, false, errors.New("no index")
	}
	return b.Store.Read(ctx, n, id)
}

func TestReadsMustRecover(t *testing.T) {
	simulate(t, "kill(node=1) with(workload=mixed)", func(t *testing.T, f *fixture) {
		f.Server = brokenReads{f.store, f.hasRestarted()}
		o := f.run()
		if o.want(metrics.Fail, "recovery_time"); !strings.Contains(o.finding("recovery_time").Reason, "node1 did not serve read") {
			t.Errorf("the reason is %q", o.finding("recovery_time").Reason)
		}
	})
}

func TestNoNodeIsLeftOutSilently(t *testing.T) {
	simulate(t, "pause(node=1)", func(t *testing.T, f *fixture) {
		f.failWrites(func(node int, _ string) bool { return node == 2 })
		o := f.run()
		o.want(metrics.Pass)
		notes := metrics.Summarize(metrics.CampaignInfo{Planned: 1}, []metrics.Record{o.Record}).Notes
		if len(notes) != 1 || !strings.Contains(notes[0], "only reads were tested on node2") {
			t.Errorf("the notes are %q", notes)
		}
	})
	simulate(t, "pause(node=1)", func(_ *testing.T, f *fixture) {
		f.store.OnWrite = func(_ context.Context, n *fakelab.Node, w cluster.Write) *cluster.WriteResult {
			switch {
			case n.Config().Index != 2:
				return nil
			case strings.HasPrefix(w.Key, "warmup"):
				return &cluster.WriteResult{Outcome: cluster.Refused, Code: 503}
			}
			return &cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 200}
		}
		f.run().want(metrics.Fail, "acked_lost")
	})
}

func TestFailoverNeedsTheLossOfTheLeader(t *testing.T) {
	for schedule, want := range map[string]metrics.Exercise{"kill(node=primary)": metrics.Exercised, "kill(node=peer)": metrics.Untested} {
		simulate(t, schedule, func(t *testing.T, f *fixture) {
			f.store.HasLeader = true
			o := f.run()
			if o.want(metrics.Pass); o.Record.Guarantees["failover"] != want {
				t.Errorf("%s: failover is %s, want %s", schedule, o.Record.Guarantees["failover"], want)
			}
		})
	}
}

func TestASlowListIsNoSlowAgreement(t *testing.T) {
	simulate(t, "pause(node=1)", func(_ *testing.T, f *fixture) {
		var lags atomic.Bool
		f.on(event.StageStarted, func(e event.Event) { lags.Store(e.Stage == "settle_a") })
		f.System.ReadTimeout = time.Minute
		f.store.OnList = func(ctx context.Context, n *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
			if n.Config().Index == 1 && lags.Swap(false) {
				rows = nil
			}
			return rows, sleep(ctx, 11*time.Second)
		}
		f.run().want(metrics.Pass)
	})
}

func TestOverwritesMustRecover(t *testing.T) {
	simulate(t, "kill(node=1) with(workload=upserts)", func(_ *testing.T, f *fixture) {
		var written sync.Map
		restarted := f.hasRestarted()
		f.failWrites(func(node int, key string) bool {
			_, exists := written.LoadOrStore(key, true)
			return exists && node == 1 && restarted.Load()
		})
		f.run().want(metrics.Fail, "recovery_time")
	})
}
