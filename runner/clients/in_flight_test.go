package clients

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
)

// slowSystem acknowledges each write after a second, except at node 1, which is gone.
type slowSystem struct{ cluster.System }

func (slowSystem) Write(_ context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	if n.Index == 1 {
		return cluster.WriteResult{Outcome: cluster.Refused}
	}
	w.Sent()
	time.Sleep(time.Second)
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 201}
}

// startPart runs a load with one client.
func startPart(t *testing.T, operations, primary int) *Part {
	t.Helper()
	start := time.Now()
	load := New(Config{
		Workload: writes(slowSystem{}), Operations: operations, Clients: 1, Primary: primary,
		Nodes:   []cluster.NodeConfig{{Index: 0}, {Index: 1}, {Index: 2}},
		Elapsed: func() time.Duration { return time.Since(start) },
	})
	part := load.Next(1)
	go part.Run(t.Context(), 0)
	return part
}

func TestAwaitAcked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, part := time.Now(), startPart(t, 5, 2)
		for _, test := range []struct {
			writes int
			until  time.Duration
		}{{1, time.Second}, {2, 3 * time.Second}, {10, 5 * time.Second}} { // the load ends after 5 writes
			node, err := part.AwaitAcked(t.Context(), test.writes)
			if took := time.Since(start); err != nil || node != 2 || took != test.until {
				t.Errorf("%d writes: node %d after %v, %v, want node 2 after %v", test.writes, node, took, err, test.until)
			}
		}
	})
}

func TestAwaitRecentRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, part := time.Now(), startPart(t, 5, 0)
		for _, test := range []struct{ from, until time.Duration }{
			{1100 * time.Millisecond, 1100 * time.Millisecond}, // the second write has just been sent
			{1800 * time.Millisecond, 1850 * time.Millisecond}, // its answer may come, but the third is far away
			{2970 * time.Millisecond, 3 * time.Second},
			{time.Minute, time.Minute}, // the load has ended
		} {
			time.Sleep(test.from - time.Since(start))
			if err := part.AwaitRecentRequest(t.Context()); err != nil || time.Since(start) != test.until {
				t.Errorf("from %v until %v, %v, want until %v", test.from, time.Since(start), err, test.until)
			}
		}
	})
}

// A write that cannot be sent must not keep faults waiting.
func TestAwaitSentCountsWritesToNodesThatAreGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		part := startPart(t, 4, 1)
		if err := part.AwaitSent(t.Context(), 4); err != nil {
			t.Error(err)
		}
		<-part.finished
	})
}

func TestHeldOperationsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		part := startPart(t, 9, 0)
		if err := part.AwaitSent(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		release := part.HoldBack()
		time.Sleep(time.Minute)
		if sent := part.Sent(); sent != 5 { // 8 had not begun
			t.Errorf("%d writes were sent before the release, want 5", sent)
		}
		release()
		<-part.finished
		if sent := part.Sent(); sent != 9 {
			t.Errorf("%d writes were sent, want 9", sent)
		}
	})
}
