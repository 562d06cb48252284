package cycle_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/test/support/fakelab"
)

// use derives the resource usage of all nodes from the numbers of writes and of healed faults.
func (f *fixture) use(usage func(writes, faults int) (mebibytes, files int)) {
	var writes, faults atomic.Int64
	f.Settings.Guarantees.Bounded = true
	f.on(event.FaultHealed, func(event.Event) { faults.Add(1) })
	f.store.OnWrite = func(context.Context, *fakelab.Node, cluster.Write) *cluster.WriteResult {
		writes.Add(1)
		return nil
	}
	f.lab.OnSample = func() cluster.Sample {
		mebibytes, files := usage(int(writes.Load()), int(faults.Load()))
		return cluster.Sample{RSSBytes: uint64(1+mebibytes) << 20, OpenFiles: files}
	}
}

func TestOnlyGrowthThatGoesOnFails(t *testing.T) {
	for name, test := range map[string]struct {
		usage func(writes, faults int) (mebibytes, files int)
		want  metrics.Verdict
	}{
		"leaked files":            {func(writes, _ int) (int, int) { return 0, 4 * writes }, metrics.Fail},
		"leaked memory":           {func(writes, _ int) (int, int) { return 2 * writes, 0 }, metrics.Fail},
		"leak of a large process": {func(writes, _ int) (int, int) { return 240 + 2*writes, 0 }, metrics.Fail},
		"full pool":               {func(writes, _ int) (int, int) { return 0, min(10*writes, 600) }, metrics.Pass},
		"pool that is later":      {func(writes, _ int) (int, int) { return 0, min(4*writes, 700) }, metrics.Pass},
	} {
		for _, schedule := range []string{"none", "pause(for=20s)", "kill", "partition then kill", "kill with(workload=mixed,writes=200)"} {
			t.Run(name+"/"+schedule, func(t *testing.T) {
				simulate(t, schedule, func(_ *testing.T, f *fixture) {
					f.use(test.usage)
					f.run().want(test.want, "growth")
				})
			})
		}
	}
}

func TestBacklogIsExcused(t *testing.T) {
	simulate(t, "pause(for=20s)", func(t *testing.T, f *fixture) {
		f.use(func(_, faults int) (int, int) { return 300 * min(faults, 1), 0 })
		o := f.run()
		o.want(metrics.Pass, "growth")
		if !slices.ContainsFunc(o.Record.Excuses, func(e metrics.Excuse) bool {
			return e.What == "rises of resource usage" && slices.Equal(e.Nodes, []string{"node1"}) && e.UntilMS != nil
		}) {
			t.Errorf("excuses %+v", o.Record.Excuses)
		}
	})
}

func TestLeakInEachFaultFails(t *testing.T) {
	perFault := func(_, faults int) (int, int) { return 0, 400 * faults }
	simulate(t, "pause then pause then pause", func(_ *testing.T, f *fixture) {
		f.use(perFault)
		f.run().want(metrics.Fail, "growth")
	})
	simulate(t, "pause", func(_ *testing.T, f *fixture) {
		f.use(perFault)
		all := f.runReusing(3, 1, 1, 1)
		all[1].want(metrics.Pass, "growth")
		all[2].want(metrics.Fail, "growth")
	})
}

func TestLeakThatEndsAtTheFileLimitFails(t *testing.T) {
	simulate(t, "none", func(_ *testing.T, f *fixture) {
		f.use(func(writes, _ int) (int, int) { return 0, min(10*writes, 600) })
		sample := f.lab.OnSample
		f.lab.OnSample = func() cluster.Sample {
			s := sample()
			s.AtFileLimit = s.OpenFiles == 600
			return s
		}
		f.run().want(metrics.Fail, "growth")
	})
}

func TestFilesThatAreClosedAfterAWhilePass(t *testing.T) {
	simulate(t, "none", func(_ *testing.T, f *fixture) {
		firstExpiry := time.Now().Add(4 * time.Second)
		f.use(func(writes, _ int) (int, int) {
			if time.Now().After(firstExpiry) {
				return 0, 0
			}
			return 0, 4 * writes
		})
		f.run().want(metrics.Pass, "growth")
	})
}

func TestOpenTablesOfAPoolPass(t *testing.T) {
	simulate(t, "none", func(_ *testing.T, f *fixture) {
		f.use(func(writes, _ int) (int, int) { return 0, 4 * writes })
		sample := f.lab.OnSample
		f.lab.OnSample = func() cluster.Sample {
			s := sample()
			s.PooledFiles = s.OpenFiles
			return s
		}
		f.run().want(metrics.Pass, "growth")
	})
}

func TestOnlyAnOutageShowsThatFilesHaveRunOut(t *testing.T) {
	for name, test := range map[string]struct {
		fails func(write int64) bool
		want  metrics.Verdict
	}{
		"one write in 30 fails": {func(write int64) bool { return write%30 == 0 }, metrics.Pass},
		"all later writes fail": {func(write int64) bool { return write > 150 }, metrics.Fail},
	} {
		simulate(t, "none", func(t *testing.T, f *fixture) {
			f.use(func(writes, _ int) (int, int) { return 0, min(4*writes, 600) })
			var writes atomic.Int64
			count := f.store.OnWrite
			f.store.OnWrite = func(ctx context.Context, n *fakelab.Node, w cluster.Write) *cluster.WriteResult {
				if test.fails(writes.Add(1)) {
					return &cluster.WriteResult{Outcome: cluster.Refused, Code: 503}
				}
				return count(ctx, n, w)
			}
			if got := f.run().finding("growth"); got.Verdict != test.want {
				t.Errorf("%s: %+v, want %v", name, got, test.want)
			}
		})
	}
}
