package workload

import (
	"context"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/load"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func plan(t *testing.T, name string, writes, clients int) Plan {
	t.Helper()
	p, err := newPlan(Options{
		Workload: name, Writes: writes, Clients: clients, Namespace: "ns", KeyPrefix: "c1", Tag: "seed",
		Rand: rand.New(rand.NewPCG(1, 2)),
	})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// fakeSystem answers writes with a fixed outcome and records deletions.
type fakeSystem struct {
	cluster.System
	outcome cluster.Outcome
	code    int

	mu      sync.Mutex // guards deleted
	deleted []string
}

func (s *fakeSystem) Write(_ context.Context, _ cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	w.Sent()
	return cluster.WriteResult{Outcome: s.outcome, Code: s.code, ID: "id-" + w.Key}
}

func (s *fakeSystem) Delete(_ context.Context, _ cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deleted = append(s.deleted, d.ID)
	d.Sent()
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 200}
}

// run runs a plan on three nodes.
func run(t *testing.T, p Plan, s cluster.System, count int) []history.Operation {
	t.Helper()
	start := time.Now()
	env := load.Env{
		Nodes:   make([]cluster.NodeConfig, 3),
		Observe: func(context.Context, int, string) history.Observation { return history.Observation{} },
	}
	l := clients.New(clients.Config{
		Workload: newRows(p, s, env).workload(), Spread: p.isSpread, Operations: len(p.steps), Clients: count,
		Nodes: env.Nodes, Elapsed: func() time.Duration { return time.Since(start) },
	})
	l.Next(1).Run(t.Context(), 0)
	return l.Operations()
}

func TestDeleteUsesTheIDOfItsRow(t *testing.T) {
	t.Parallel()
	s := &fakeSystem{outcome: cluster.Acknowledged, code: 201}
	deletes := 0
	for _, op := range run(t, plan(t, "deletes", 30, 2), s, 2) {
		if op.Kind == history.Delete {
			deletes++
		}
	}
	if deletes == 0 || deletes != len(s.deleted) {
		t.Fatalf("%d deletes in the history, %d requests", deletes, len(s.deleted))
	}
	for _, id := range s.deleted {
		if !strings.HasPrefix(id, "id-c1-w") {
			t.Errorf("deleted id %q", id)
		}
	}
}

// A row whose write was not acknowledged has no known id. Its delete becomes a write, and no request
// with an empty id is sent.
func TestImpossibleDeleteBecomesAWrite(t *testing.T) {
	t.Parallel()
	s := &fakeSystem{outcome: cluster.Unknown, code: 503}
	for _, op := range run(t, plan(t, "deletes", 30, 2), s, 2) {
		if op.Kind != history.Write || op.Hash == "" || op.Key == "" {
			t.Errorf("operation %+v, want a write", op)
		}
	}
	if len(s.deleted) > 0 {
		t.Errorf("deleted ids %q", s.deleted)
	}
}

func TestPlansDependOnTheSeedOnly(t *testing.T) {
	t.Parallel()
	for _, w := range All() {
		a, b := plan(t, w.Name, 50, 4), plan(t, w.Name, 50, 4)
		if a.Digest() != b.Digest() || len(a.steps) != 50 {
			t.Errorf("%s: digests %s and %s, %d steps", w.Name, a.Digest(), b.Digest(), len(a.steps))
		}
	}
	if _, err := newPlan(Options{Workload: "haystack"}); err == nil || !strings.Contains(err.Error(), "inserts") {
		t.Errorf("unknown workload: %v", err)
	}
}

// The memory for a digest must grow with the plan, not with its square.
func TestDigestOfALargePlan(t *testing.T) {
	p := plan(t, "inserts", 10_000, 8)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	p.Digest()
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 50<<20 {
		t.Errorf("the digest of %d operations allocated %d MiB", len(p.steps), allocated>>20)
	}
}
