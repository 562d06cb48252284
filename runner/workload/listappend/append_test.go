package listappend_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/workload/listappend"
)

// store runs one transaction at a time.
type store struct {
	cluster.Server
	lists      map[int][]int
	drops      int // the index of a transaction whose appends are lost
	omitsLists bool
}

func (*store) Leader(context.Context, []cluster.NodeConfig) (int, error) { return cluster.AnyNode, nil }

func (s *store) Transact(_ context.Context, _ cluster.NodeConfig, t cluster.Transaction) cluster.TransactionResult {
	result := cluster.TransactionResult{WriteResult: cluster.WriteResult{Outcome: cluster.Acknowledged}}
	for _, step := range t.Steps {
		switch {
		case step.Append == 0 && !s.omitsLists:
			result.Lists = append(result.Lists, slices.Clone(s.lists[step.Key]))
		case step.Append != 0 && step.Append/10 != s.drops:
			s.lists[step.Key] = append(s.lists[step.Key], step.Append)
		}
	}
	return result
}

// run returns the history of 2000 transactions, which use more keys than one final read takes.
func run(t *testing.T, s *store) *history.History {
	t.Helper()
	s.lists = map[int][]int{}
	w, err := listappend.Kind().New(load.Env{Server: s, Nodes: make([]cluster.NodeConfig, 1), Rand: rand.New(rand.NewPCG(1, 2))})
	if err != nil {
		t.Fatal(err)
	}
	h := &history.History{Expectations: history.Expectations{Family: history.Transactions, Isolation: history.StrictSerializable}}
	do := func(r load.Request) history.Operation {
		at := time.Duration(2 * len(h.Operations))
		op := history.Operation{Index: len(h.Operations), Kind: r.Kind, ID: r.ID, Data: r.Data, Invoked: at, Returned: at + 1}
		if result := r.Send(t.Context(), cluster.NodeConfig{}, nil); result.Outcome == cluster.Acknowledged {
			op.Outcome, op.Data = history.OK, result.Data
		}
		h.Operations = append(h.Operations, op)
		return op
	}
	for i := range 2000 {
		if op := do(w.Begin(load.Call{Index: i})); w.IsRead(i) != (op.Kind == history.Read) {
			t.Fatalf("IsRead is wrong about %s", op.Data)
		}
	}
	if !s.omitsLists {
		if err := w.Finish(t.Context(), do); err != nil {
			t.Fatal(err)
		}
	}
	return h
}

func verdict(h *history.History, checker string) metrics.Verdict {
	c, _ := check.Find(nil, checker)
	return c.Evaluate(h).Verdict
}

func TestSerialStorePassesUnlessItLosesAnAppend(t *testing.T) {
	t.Parallel()
	h := run(t, &store{drops: -1})
	if isolation, lost := verdict(h, "isolation"), verdict(h, "lost_appends"); isolation != metrics.Pass || lost != metrics.Pass {
		t.Errorf("got %v and %v", isolation, lost)
	}
	late := 1990 + slices.IndexFunc(h.Operations[1990:], func(op history.Operation) bool { return op.Kind == history.Write })
	if got := verdict(run(t, &store{drops: late}), "lost_appends"); got != metrics.Fail {
		t.Errorf("after a loss: got %v", got)
	}
}

func TestMistakeOfTheAdapterIsNoAnomaly(t *testing.T) {
	t.Parallel()
	if got := verdict(run(t, &store{drops: -1, omitsLists: true}), "isolation"); got != metrics.Inconclusive {
		t.Errorf("got %v", got)
	}
}

func TestFinalReadAvoidsALostNode(t *testing.T) {
	t.Parallel()
	w, err := listappend.Kind().New(load.Env{
		Server: &store{}, Nodes: []cluster.NodeConfig{{Index: 0}, {Index: 1}}, Lost: func() []int { return []int{0} }, Rand: rand.New(rand.NewPCG(1, 2)),
	})
	if err != nil {
		t.Fatal(err)
	}
	var route load.Route
	err = w.Finish(t.Context(), func(r load.Request) history.Operation {
		route = r.Route
		return history.Operation{Outcome: history.OK}
	})
	if err != nil || route != load.To(1) {
		t.Errorf("got the route %v and %v", route, err)
	}
}
