package clients

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// lateNode refuses every write at node 2 until a time.
type lateNode struct {
	cluster.System
	until time.Time
}

func (s lateNode) Write(_ context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	w.Sent()
	if n.Index == 2 && time.Now().Before(s.until) {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: 503}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 200}
}

func leaderless(refusesFor time.Duration) *Load {
	start := time.Now()
	return New(Config{
		Workload: writes(lateNode{until: start.Add(refusesFor)}), Operations: 12, Clients: 3, ProbeRate: 20,
		Nodes: []cluster.NodeConfig{{Index: 0}, {Index: 1}, {Index: 2}}, Writers: []int{0, 1, 2},
		Elapsed: func() time.Duration { return time.Since(start) },
	})
}

func countByNode(operations []history.Operation, probes bool) (counts [3]int) {
	for _, op := range operations {
		if op.Probe == probes {
			counts[op.Node]++
		}
	}
	return counts
}

func TestPlannedWritesGoToAllNodesUnlessPinned(t *testing.T) {
	t.Parallel()
	for isPinned, want := range map[bool][3]int{false: {4, 4, 4}, true: {12, 0, 0}} {
		l := leaderless(0)
		l.Reset(0, isPinned)
		l.Next(1).Run(t.Context(), 0)
		if got := countByNode(l.Operations(), false); got != want {
			t.Errorf("pinned %v: writes by node %v, want %v", isPinned, got, want)
		}
	}
}

func TestReplicasGetReadsOnly(t *testing.T) {
	t.Parallel()
	l := leaderless(0)
	l.config.Writers = []int{0}
	for client := range 3 {
		read, write := load.Request{Kind: history.Read, Route: load.OwnNode}, load.Request{Kind: history.Write, Route: load.OwnNode}
		if r, w := l.route(read, client), l.route(write, client); r != client || w != 0 {
			t.Errorf("client %d reads at node %d and writes at node %d, want its own node and node 0", client, r, w)
		}
	}
}

func TestReplicasAreProbedWhileNoWriterRuns(t *testing.T) {
	for isRunning, want := range map[bool][3]int{true: {1, 0, 0}, false: {0, 1, 1}} {
		synctest.Test(t, func(t *testing.T) {
			l := leaderless(0)
			l.config.Writers = []int{0}
			probes := l.StartProbes(t.Context(), func(node int) bool { return node != 0 || isRunning })
			probes.Wake()
			synctest.Wait()
			probes.Stop()
			if got := countByNode(l.Operations(), true); got != want {
				t.Errorf("the writer runs: %v; probes by node %v, want %v", isRunning, got, want)
			}
		})
	}
}

func TestProbesKeepTheirRateUnlessHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := leaderless(time.Hour)
		part := l.Next(1)
		probes := l.StartProbes(t.Context(), func(node int) bool { return node != 1 })
		time.Sleep(time.Second + time.Millisecond)
		release := Direct{l}.HoldProbes()
		time.Sleep(time.Second)
		release()
		probes.Stop()
		if got := countByNode(l.Operations(), true); got != [3]int{20, 0, 20} {
			t.Errorf("probes by node %v, want 20 on each running one", got)
		}
		if part.Sent() != 0 || l.Unanswered() != 0 {
			t.Errorf("faults see %d sent and %d unanswered probes, want none", part.Sent(), l.Unanswered())
		}
	})
}
