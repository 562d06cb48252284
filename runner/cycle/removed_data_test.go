package cycle_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

const generousLimit = 3 * time.Minute

// auditedShop has an invariant that finds each order once a worker has had its time.
type auditedShop struct {
	*fakeShop
	namespace string
	lag       time.Duration
	isBlind   bool // it also finds lost orders then, as if later ones had got their ids

	mu    sync.Mutex
	acked map[string]time.Time
}

func (s *auditedShop) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) (r load.Result) {
	r.WriteResult = s.Write(ctx, n, cluster.Write{Namespace: s.namespace, Key: c.Key, Sent: sent})
	r.ID = ""
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Outcome == cluster.Acknowledged {
		s.acked[c.Key] = time.Now()
	}
	return r
}

func (*auditedShop) Invariants() []history.Invariant {
	return []history.Invariant{{Name: "kept", Condition: "$acked", Eventually: true}}
}

func (s *auditedShop) Evaluate(ctx context.Context, n cluster.NodeConfig, name string) history.Evaluation {
	return s.EvaluateWithout(ctx, n, name, time.Time{})
}

func (s *auditedShop) EvaluateWithout(ctx context.Context, n cluster.NodeConfig, _ string, before time.Time) history.Evaluation {
	contents, err := s.ReadAll(ctx, n, s.namespace)
	if err != nil {
		return history.Evaluation{Error: err.Error()}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, at := range s.acked {
		isStored := s.isBlind || slices.ContainsFunc(contents.Rows, func(r cluster.Row) bool { return r.Key == key })
		if at.After(before) && (!isStored || time.Since(at) < s.lag) {
			return history.Evaluation{}
		}
	}
	return history.Evaluation{Holds: true}
}

func (*auditedShop) Excuse(time.Time) {}
func (*auditedShop) Remembered() int  { return 0 }
func (s *auditedShop) Forget()        { clear(s.acked) }

func TestControlWaitsOnlyForLaterWork(t *testing.T) {
	for name, test := range map[string]struct {
		lag     time.Duration
		isBlind bool
	}{
		"no worker":                   {0, false},
		"a slow worker":               {20 * time.Second, false},
		"a slow worker hides it, too": {20 * time.Second, true},
	} {
		simulate(t, "none", func(t *testing.T, f *fixture) {
			f.Server = &auditedShop{fakeShop: f.openShop(0), namespace: "chaos-c0", lag: test.lag, isBlind: test.isBlind, acked: map[string]time.Time{}}
			f.Settings.MaxRecovery = generousLimit
			began := time.Now()
			loss := f.CheckSeededLoss(t.Context())
			if took := time.Since(began); loss.Reported == test.isBlind || loss.Impossible || took > test.lag+5*time.Second {
				t.Errorf("%s: %+v after %v", name, loss, took)
			}
		})
	}
}

func TestControlDoesNotWaitForRemovedRows(t *testing.T) {
	for _, hasStaleReads := range []bool{false, true} {
		simulate(t, "none", func(t *testing.T, f *fixture) {
			f.Settings.MaxRecovery = generousLimit
			f.Settings.SettleTimeout = generousLimit
			f.Settings.Guarantees.StaleReads = hasStaleReads
			began := time.Now()
			if loss := f.CheckSeededLoss(t.Context()); !loss.Reported || time.Since(began) > 5*time.Second {
				t.Errorf("with stale reads %v: %+v after %v", hasStaleReads, loss, time.Since(began))
			}
		})
	}
}
