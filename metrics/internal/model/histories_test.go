package model

import (
	"time"

	"chaosctl/metrics/history"
)

// part is a part of a history. Its times are in seconds.
type part func(*history.History)

func sec(n int) time.Duration { return time.Duration(n) * time.Second }

// modelOf returns the model of three durable nodes with two copies and a recovery limit of 5 s, after some changes.
func modelOf(changes ...part) *Model {
	h := &history.History{Expectations: history.Expectations{
		Nodes: 3, Quorum: 2, MaxRecovery: sec(5), Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true},
	}}
	for _, apply := range changes {
		apply(h)
	}
	return New(h)
}

// killed ends nodes at one time and starts them at another. They take a second to become ready.
func killed(at, until int, nodes ...int) part {
	return func(h *history.History) {
		h.FaultWindows = append(h.FaultWindows, history.FaultWindow{
			Fault: "kill", Nodes: nodes, Touched: nodes, Killed: true, Effective: true,
			InjectStarted: sec(at), ActiveFrom: sec(at), HealStarted: sec(at), Healed: sec(at),
		})
		for _, node := range nodes {
			h.Exits = append(h.Exits, history.Exit{Node: node, At: sec(at), Expected: true})
			h.Restarts = append(h.Restarts, history.Restart{Node: node, Started: sec(until), Ready: sec(until + 1), Rejoined: sec(until + 1)})
		}
	}
}

func lastWindow(h *history.History) *history.FaultWindow {
	return &h.FaultWindows[len(h.FaultWindows)-1]
}

func withoutPower(h *history.History)  { lastWindow(h).Facts = map[string]int64{history.DisksCut: 1} }
func withEmptyDisk(h *history.History) { lastWindow(h).Disk = history.DiskEmpty }
func withoutEffect(h *history.History) { lastWindow(h).Effective = false }
func unsynced(h *history.History)      { h.Expectations.Guarantees.Unsynced = true }
func routed(h *history.History)        { h.Operations[len(h.Operations)-1].Routed = true }

func led(by int) part {
	return func(h *history.History) { h.Leaders = append(h.Leaders, history.LeaderReport{Node: by}) }
}

// answered adds a change that takes a millisecond.
func answered(node, at, status int) part {
	return func(h *history.History) {
		op := history.Operation{
			Index: len(h.Operations), Kind: history.Write, ID: "order", Key: "key", Node: node, Code: status, Outcome: history.Refused,
			Invoked: sec(at), Sent: sec(at), Returned: sec(at) + time.Millisecond,
		}
		if status == 200 {
			op.Outcome = history.OK
		}
		h.Operations = append(h.Operations, op)
	}
}

func acked(node, at int) part { return answered(node, at, 200) }

func read(at int) part {
	return func(h *history.History) {
		acked(0, at)(h)
		h.Operations[len(h.Operations)-1].Kind = history.Read
	}
}

// waited adds a wait with ten attempts per second.
func waited(node, from, until int) part {
	return func(h *history.History) {
		w := history.LivenessWait{Operation: "order", Node: node, From: sec(from), Until: sec(until)}
		for at := w.From; at < w.Until; at += time.Second / 10 {
			w.Attempts = append(w.Attempts, at)
		}
		h.Liveness = append(h.Liveness, history.LivenessCheck{Began: w.From, Ended: w.Until, Waits: []history.LivenessWait{w}})
	}
}

func declined(h *history.History) {
	w := &h.Liveness[len(h.Liveness)-1].Waits[0]
	w.Declined = true
	w.Status = 400
}

func causedBy(cause history.RefusalCause) part {
	return func(h *history.History) { h.Refusals = []history.Refusal{{Operation: "order", Cause: cause}} }
}
