package lock

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const ttl = 10 * time.Second

// fakeLocker has at most one bug. Its caller serializes the requests.
type fakeLocker struct {
	cluster.Server
	bug     string
	owners  map[string]string
	expires map[string]time.Time
}

func (*fakeLocker) LockSettings() cluster.LockSettings {
	return cluster.LockSettings{TTL: ttl, CanRenew: true, CanRelease: true}
}

func (f *fakeLocker) isTaken(l *cluster.Lease) bool { return time.Now().Before(f.expires[l.Lock]) }

func (f *fakeLocker) isOwner(l *cluster.Lease) bool {
	return f.isTaken(l) && f.owners[l.Lock] == l.Owner
}

func (f *fakeLocker) set(isAllowed bool, l *cluster.Lease, life time.Duration) cluster.WriteResult {
	if !isAllowed {
		return cluster.WriteResult{Outcome: cluster.Refused, Mismatch: true}
	}
	f.owners[l.Lock] = l.Owner
	f.expires[l.Lock] = time.Now().Add(life)
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}

func (f *fakeLocker) Acquire(_ context.Context, _ cluster.NodeConfig, l *cluster.Lease, _ func()) cluster.WriteResult {
	switch {
	case f.bug == "short lease":
		return f.set(!f.isTaken(l), l, ttl*9/10)
	case f.bug == "denial extends" && f.isTaken(l):
		f.expires[l.Lock] = time.Now().Add(ttl)
	}
	return f.set(!f.isTaken(l), l, ttl)
}

func (f *fakeLocker) Renew(_ context.Context, _ cluster.NodeConfig, l *cluster.Lease, _ func()) cluster.WriteResult {
	switch f.bug {
	case "renewal ignored":
		return f.set(f.isOwner(l), l, time.Until(f.expires[l.Lock]))
	case "short renewal":
		return f.set(f.isOwner(l), l, ttl/2)
	case "endless renewal":
		return f.set(f.isOwner(l), l, 100*ttl)
	}
	return f.set(f.isOwner(l) || f.bug == "anyone renews", l, ttl)
}

func (f *fakeLocker) Release(_ context.Context, _ cluster.NodeConfig, l *cluster.Lease, _ func()) cluster.WriteResult {
	return f.set(f.isOwner(l) || f.bug == "anyone releases", l, 0)
}

// shortestCycle finishes the workload as soon as it has started.
func shortestCycle(t *testing.T, bug string, seed uint64) *history.History {
	locker := &fakeLocker{bug: bug, owners: map[string]string{}, expires: map[string]time.Time{}}
	w, err := Kind().New(load.Env{Server: locker, Nodes: []cluster.NodeConfig{{}}, Rand: rand.New(rand.NewPCG(seed, 1)), Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	h := &history.History{Expectations: history.Expectations{Nodes: 1, Family: history.Locks, MaxRecovery: time.Second}}
	began := time.Now()
	var mu sync.Mutex
	do := func(r load.Request) history.Operation {
		mu.Lock()
		defer mu.Unlock()
		got := r.Send(t.Context(), cluster.NodeConfig{}, nil)
		now := time.Since(began)
		op := history.Operation{Index: len(h.Operations), Key: r.Key, ID: r.ID, Data: got.Data, Invoked: now, Returned: now, Outcome: history.OK}
		if got.Mismatch {
			op.Outcome = history.Refused
			op.Mismatch = true
		}
		h.Operations = append(h.Operations, op)
		return op
	}
	go w.Background(t.Context(), do)
	if err := w.Finish(t.Context(), do); err != nil {
		t.Fatal(err)
	}
	return h
}

func TestShortestCycleExposesBugsOfLeases(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		bug, checker string
		want         metrics.Verdict
	}{
		{"none", "lock_exclusion", metrics.Pass},
		{"none", "lock_renewal", metrics.Pass},
		{"none", "lock_expiry", metrics.Pass},
		{"short lease", "lock_exclusion", metrics.Fail},
		{"anyone renews", "lock_exclusion", metrics.Fail},
		{"anyone releases", "lock_exclusion", metrics.Fail},
		{"renewal ignored", "lock_renewal", metrics.Fail},
		{"short renewal", "lock_exclusion", metrics.Fail},
		{"endless renewal", "lock_expiry", metrics.Fail},
		{"denial extends", "lock_expiry", metrics.Fail},
	} {
		synctest.Test(t, func(t *testing.T) {
			checker, _ := check.Find(nil, test.checker)
			for seed := range uint64(10) {
				if f := checker.Evaluate(shortestCycle(t, test.bug, seed)); f.Verdict != test.want {
					t.Errorf("%s, seed %d: %+v", test.bug, seed, f)
				}
			}
		})
	}
}
