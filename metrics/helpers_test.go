package metrics_test

import (
	"fmt"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

const ms = time.Millisecond

// op returns a write of 4 ms to a node.
func op(i, node int, at time.Duration, outcome history.Outcome, code int) history.Operation {
	key := fmt.Sprintf("c7-w%d", i)
	return history.Operation{
		Index: i, Process: i % 8, Node: node, Key: key, Hash: history.ContentHash(key),
		Invoked: at, Sent: at + ms, Returned: at + 4*ms, Outcome: outcome, Code: code, QuorumNotMet: code == 503,
	}
}

// read returns a full read that shows the given writes.
func read(stage history.Stage, node int, at time.Duration, shown ...history.Operation) history.Observation {
	o := history.Observation{Node: node, Stage: stage, Began: at, Ended: at + 2*ms, Rows: []history.Row{}, Pages: 1, PageSize: 200}
	for _, op := range shown {
		o.Rows = append(o.Rows, history.Row{Key: op.Key, ID: "id-" + op.Key, Hash: op.Hash})
	}
	return o
}

// partitioned returns a cycle that fails. Node 0 is isolated from 100 ms to 600 ms. Write 4 is refused, write 5 times
// out, and writes 6 and 7 get a 503 during the fault and reach the other nodes after it. Node 2 never gets write 3.
func partitioned() *history.History {
	h := &history.History{
		Expectations: history.Expectations{
			Nodes: 3, Quorum: 2, Writes: 9, Threshold: 0.995, SettleLimit: 10 * time.Second, MinContained: 2,
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true},
		},
		Namespace: "chaos-c7",
		FaultWindows: []history.FaultWindow{{
			ID: "f-0007", Fault: "partition(nodes=0,direction=both,for=500ms)", Nodes: []int{0}, Isolated: []int{0},
			Planned: 500 * ms, InjectStarted: 98 * ms, ActiveFrom: 100 * ms, HealStarted: 600 * ms, Healed: 603 * ms,
			Effective: true, Facts: map[string]int64{"packets_dropped": 12},
		}},
		Stages: []history.StageInterval{
			{Name: "start", Began: 0, Ended: 5 * ms}, {Name: "load", Began: 5 * ms, Ended: 640 * ms},
			{Name: "settle_a", Began: 640 * ms, Ended: 10700 * ms}, {Name: "final_read", Began: 10700 * ms, Ended: 10705 * ms},
		},
		Usage: []history.ResourceUsage{
			{Node: "node0", At: 5 * ms, PID: 4711, RSSBytes: 1 << 19, CPUSeconds: 0.125, OpenFiles: 10},
			{Node: "node0", At: 640 * ms, PID: 4711, RSSBytes: 1 << 20, CPUSeconds: 0.25, OpenFiles: 12, DiskBytes: 4096},
		},
	}
	for i := range 4 {
		h.Operations = append(h.Operations, op(i, 0, time.Duration(10+10*i)*ms, history.OK, 201))
	}
	h.Operations = append(h.Operations,
		op(4, 0, 60*ms, history.Refused, 400),
		op(5, 0, 97*ms-ms, history.Unknown, 0),
		op(6, 0, 120*ms, history.Unknown, 503),
		op(7, 0, 130*ms, history.Unknown, 503),
		op(8, 0, 620*ms, history.OK, 201),
	)
	h.Operations[5].Returned = 110 * ms
	w := h.Operations
	full := []history.Operation{w[0], w[1], w[2], w[3], w[6], w[7], w[8]}
	short := []history.Operation{w[0], w[1], w[2], w[6], w[7], w[8]}
	for node := range 3 {
		h.Observations = append(h.Observations, read(history.AtStart, node, 3*ms))
	}
	h.Observations = append(h.Observations,
		read(history.DuringPoll, 0, 650*ms, full...),
		read(history.DuringPoll, 1, 650*ms, w[0], w[1], w[2], w[3], w[8]),
		read(history.DuringPoll, 1, 700*ms, full...),
		read(history.AtSettleA, 0, 10690*ms, full...),
		read(history.AtSettleA, 1, 10690*ms, full...),
		read(history.AtSettleA, 2, 10690*ms, short...),
		read(history.AtFinal, 0, 10701*ms, full...),
		read(history.AtFinal, 1, 10701*ms, full...),
		history.Observation{Node: 2, Stage: history.AtFinal, Began: 10701 * ms, Ended: 10704 * ms, Error: "connection reset", PageSize: 200},
	)
	return h
}

// restarted returns a cycle that passes. Node 0 is killed at 100 ms, with write 2 on its disk only, and rejoins at
// 400 ms.
func restarted() *history.History {
	h := &history.History{
		Expectations: history.Expectations{Nodes: 3, Quorum: 2, Writes: 5, RequireMidWrite: true, SettleLimit: time.Second},
		FaultWindows: []history.FaultWindow{{
			ID: "f-0001", Nodes: []int{0}, Killed: true, InjectStarted: 100 * ms, ActiveFrom: 102 * ms, HealStarted: 102 * ms, Healed: 102 * ms,
			Effective: true, Facts: map[string]int64{"pid": 7},
		}},
		Restarts: []history.Restart{{Node: 0, Started: 350 * ms, Ready: 380 * ms, Rejoined: 400 * ms}},
		Operations: []history.Operation{
			op(0, 0, 10*ms, history.OK, 201), op(1, 0, 20*ms, history.OK, 201), op(2, 0, 97*ms, history.Unknown, 0),
			op(3, 1, 110*ms, history.OK, 201), op(4, 1, 120*ms, history.OK, 201),
		},
	}
	w := h.Operations
	survivors := []history.Operation{w[0], w[1], w[3], w[4]}
	h.Observations = []history.Observation{
		read(history.DuringPoll, 1, 130*ms, survivors...), read(history.DuringPoll, 2, 130*ms, w[0], w[1]),
		read(history.AtSettleA, 1, 150*ms, survivors...), read(history.AtSettleA, 2, 150*ms, survivors...),
		read(history.AtFirst, 0, 390*ms, w[0], w[1], w[2]),
		read(history.DuringPoll, 0, 402*ms, w[0], w[1], w[2]),
		read(history.DuringPoll, 0, 410*ms, w[0], w[1], w[2], w[3]),
		read(history.DuringPoll, 1, 410*ms, survivors...),
		read(history.DuringPoll, 0, 430*ms, w...),
		read(history.AtSettleB, 0, 450*ms, w...), read(history.AtSettleB, 1, 450*ms, w...), read(history.AtSettleB, 2, 450*ms, w...),
		read(history.AtFinal, 0, 460*ms, w...), read(history.AtFinal, 1, 460*ms, w...), read(history.AtFinal, 2, 460*ms, w...),
	}
	return h
}

func cycleInfo() history.CycleInfo {
	return history.CycleInfo{
		Campaign: "v0-r1", Cycle: 7, Seed: "9f3c", StartedAt: time.Date(2026, 11, 23, 8, 22, 10, 5e6, time.FixedZone("", 3600)),
		Duration: 10800 * ms, Attempts: 1, Fault: "partition_minority", FaultSpec: "partition(nodes=0,direction=both,for=500ms)",
		QuorumTimeout: 200 * ms,
	}
}

func findings() []metrics.Finding {
	return []metrics.Finding{
		{Checker: "harness", Verdict: metrics.Pass, Gating: true},
		{Checker: "convergence", Verdict: metrics.Fail, Gating: true, Reason: "a node held 0.8000 of 5",
			Signature: "divergence", Title: "The nodes do not converge",
			Keys: []string{"c7-w3"}, Numbers: map[string]float64{"bound": 0.8, "keys": 1}},
	}
}
