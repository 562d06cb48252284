package clients

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

// primaryStore accepts writes at node 2 only, from the second second on. Node 0 is gone.
type primaryStore struct {
	cluster.System
	start    time.Time
	attempts atomic.Int32
}

func (s *primaryStore) Write(_ context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	s.attempts.Add(1)
	if n.Index == 0 {
		return cluster.WriteResult{Outcome: cluster.Refused}
	}
	w.Sent()
	if n.Index == 1 || time.Since(s.start) < time.Second {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: 409, NotLeader: true}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 200}
}

func runWithLeader(t *testing.T, system cluster.System, nodes int) []history.Operation {
	t.Helper()
	return runWithFailover(t, system, nodes, false)
}

func runWithFailover(t *testing.T, system cluster.System, nodes int, manual bool) []history.Operation {
	t.Helper()
	start := time.Now()
	configs := make([]cluster.NodeConfig, nodes)
	for i := range configs {
		configs[i].Index = i
	}
	load := New(Config{
		Workload: writes(system), Operations: 3, Clients: 1, Nodes: configs, Elapsed: func() time.Duration { return time.Since(start) },
		Leader: func(context.Context) int { return nodes - 1 }, ManualFailover: manual,
	})
	part := load.Next(1)
	part.Run(t.Context(), 0)
	if sent := part.Sent(); sent != 3 {
		t.Errorf("%d writes count as sent, want 3", sent)
	}
	return load.Operations()
}

func TestClientsFollowTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &primaryStore{start: time.Now()}
		for i, op := range runWithLeader(t, s, 3) {
			if op.Outcome != history.OK || op.Node != 2 || op.Sent < op.Invoked || i == 0 && op.Returned < time.Second {
				t.Errorf("operation %d: %+v, want an acknowledgement of node 2 after its failover", i, op)
			}
		}
	})
}

func TestClientsGiveUpIfNoNodeIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &primaryStore{start: time.Now()}
		for i, op := range runWithLeader(t, s, 1) {
			if op.Outcome != history.Refused || op.Returned > time.Second {
				t.Errorf("operation %d: %+v, want a refusal at once", i, op)
			}
		}
		if n := s.attempts.Load(); n != 3 {
			t.Errorf("%d attempts, want one per write", n)
		}
	})
}

// leaderlessStore has lost its leader, node 2. The others name it as the leader until it returns.
type leaderlessStore struct {
	cluster.System
	returns time.Duration
	start   time.Time
}

func (s leaderlessStore) Write(_ context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	if n.Index == 2 && time.Since(s.start) < s.returns {
		return cluster.WriteResult{Outcome: cluster.Refused}
	}
	w.Sent()
	if n.Index != 2 {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: 307, NotLeader: true}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 200}
}

// Without automatic failover, only the first write waits for a leader. The others still find one that has returned.
func TestClientsStopSearching(t *testing.T) {
	for name, test := range map[string]struct {
		manual    bool
		returns   time.Duration
		wantTotal time.Duration // at most
		wantLast  history.Outcome
	}{
		"manual failover":     {true, time.Hour, leaderTimeout + time.Second, history.Refused},
		"the leader returned": {true, leaderTimeout + leaderInterval, leaderTimeout + time.Second, history.OK},
		"automatic failover":  {false, time.Hour, 3*leaderTimeout + time.Second, history.Refused},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				operations := runWithFailover(t, leaderlessStore{returns: test.returns, start: time.Now()}, 3, test.manual)
				last := operations[len(operations)-1]
				if last.Outcome != test.wantLast || last.Returned > test.wantTotal || last.Returned < test.wantTotal-2*time.Second {
					t.Errorf("the last write: %+v, want %v after about %v", last, test.wantLast, test.wantTotal)
				}
			})
		})
	}
}
