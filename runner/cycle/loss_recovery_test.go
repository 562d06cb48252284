package cycle_test

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
	"chaosctl/test/support/fakelab"
)

// cachingShop has a front end on node 0 that finds each order in its memory, until its restart.
type cachingShop struct {
	*auditedShop
	afterLoss, afterKill time.Duration // for which orders fail, unless the front end restarts

	state      sync.Mutex // guards the fields below
	clusters   int
	restarts   [2]int // of the front end and the first database node
	failsUntil time.Time
}

func (s *cachingShop) onStart(_ context.Context, n *fakelab.Node) error {
	s.state.Lock()
	defer s.state.Unlock()
	node := n.Config().Index
	if node >= len(s.restarts) {
		return nil
	}
	s.restarts[node]++
	switch {
	case node == 0:
		s.failsUntil = time.Time{}
	case s.restarts[node] == 1:
		s.failsUntil = time.Now().Add(s.afterLoss)
	default:
		s.failsUntil = time.Now().Add(s.afterKill)
	}
	return nil
}

func (s *cachingShop) Forget() {
	s.state.Lock()
	defer s.state.Unlock()
	s.clusters++
	s.restarts = [2]int{}
	s.failsUntil = time.Time{}
}

func (s *cachingShop) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) load.Result {
	r := s.auditedShop.Perform(ctx, n, c, sent)
	s.state.Lock()
	defer s.state.Unlock()
	if time.Now().Before(s.failsUntil) {
		r.WriteResult = cluster.WriteResult{Outcome: cluster.Unknown, Code: http.StatusInternalServerError}
	}
	return r
}

func (s *cachingShop) Evaluate(context.Context, cluster.NodeConfig, string) history.Evaluation {
	s.state.Lock()
	defer s.state.Unlock()
	return history.Evaluation{Holds: s.restarts[0] == 0}
}

func (*cachingShop) EvaluateWithout(context.Context, cluster.NodeConfig, string, time.Time) history.Evaluation {
	return history.Evaluation{Holds: true}
}

func TestControlRestartsAFrontEndThatTheLossHasBroken(t *testing.T) {
	const slowly = 20 * time.Second
	open := func(f *fixture, afterLoss, afterKill time.Duration) *cachingShop {
		shop := &auditedShop{fakeShop: f.openShop(0), namespace: "chaos-c0", acked: map[string]time.Time{}}
		s := &cachingShop{auditedShop: shop, afterLoss: afterLoss, afterKill: afterKill}
		f.Server = s
		f.lab.OnStart = s.onStart
		f.System.Roles = history.Roles{{Name: "web", Count: 1, Serves: true}, {Name: "db", Count: 2, HoldsData: true}}
		f.Settings.MaxRecovery = generousLimit
		return s
	}
	simulate(t, "none", func(t *testing.T, f *fixture) {
		s := open(f, time.Hour, 0)
		began := time.Now()
		if loss := f.CheckSeededLoss(t.Context()); !loss.Reported || s.clusters != 1 || time.Since(began) > slowly {
			t.Errorf("broken by the loss: %+v after %v and %d clusters", loss, time.Since(began), s.clusters)
		}
	})
	simulate(t, "none", func(t *testing.T, f *fixture) {
		open(f, slowly, slowly)
		if loss := f.CheckSeededLoss(t.Context()); loss.Reported || !strings.Contains(loss.Reason, "a cache") {
			t.Errorf("slow to reconnect: %+v", loss)
		}
	})
}
