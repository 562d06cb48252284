package search

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/runner/schedule"
)

const (
	briefDown = 20 * time.Millisecond
	// armTime lets a fault that waits for a step get ready before another one causes that step.
	armTime  = 150 * time.Millisecond
	maxDelay = 10 * time.Minute
)

// move is one try of a target, while it is being written. The target's write function adds its faults with put.
type move struct {
	*chain
	target  *target
	size    int           // of the cluster
	unit    time.Duration // about one failover
	earlier [][]entry     // the complete rounds
	entries []entry       // of the current round

	expected time.Duration // how long it usually takes, if its faults end early, as at their first hit; else 0
	guests   []booking     // of the targets that share its round, with their positions in it
}

// entry is a fault with its start.
type entry struct {
	fault.Fault
	event schedule.Wait // that it waits for before the delay at; may be empty
	at    time.Duration
}

func (e entry) end() time.Duration { return e.at + e.Duration + e.Down }

func (m *move) put(f fault.Fault, at time.Duration) entry { return m.putOn("", f, at) }

func (m *move) putOn(event schedule.Event, f fault.Fault, at time.Duration) entry {
	e := entry{Fault: m.sparingTrusted(f), event: schedule.Wait{Event: event}, at: min(at.Round(time.Millisecond), maxDelay)}
	m.entries = append(m.entries, e)
	return e
}

// awaitRecovery makes the later faults wait until the earlier ones have ended, and the service has acknowledged a new change.
func (m *move) awaitRecovery() {
	m.earlier = append(m.earlier, m.entries)
	m.entries = nil
}

func (m *move) allRounds() [][]entry { return append(slices.Clone(m.earlier), m.entries) }

// variantOf gives successive tries the variants of a tactic in turn.
func (m *move) variantOf(t *tactic) fault.Fault { return t.variants[m.target.tries%len(t.variants)] }

// between draws a multiple of the unit. Each order of magnitude is equally likely.
func (m *move) between(low, high float64) time.Duration {
	factor := low * math.Pow(high/low, m.random.Float64())
	return max(time.Millisecond, time.Duration(factor*float64(m.unit)).Round(time.Millisecond))
}

// short draws a duration that ends before a failover.
func (m *move) short() time.Duration { return m.between(0.1, 0.5) }

// long draws a duration in which another node takes over, and callers use up their retries.
func (m *move) long() time.Duration { return m.between(1.5, 3) }

// duration returns a long duration in one of three tries, and a short one otherwise. The long try differs between targets. It also
// shifts after every three tries, so that a tactic with three variants does not always give it to the same one.
func (m *move) duration() time.Duration {
	const tries = 3
	shift := int(tries*m.target.leaf().lot) + m.target.tries/tries
	if (m.target.tries+shift)%tries == 0 {
		return m.long()
	}
	return m.short()
}

// maybeRestarted makes a crash restart its node at once in two of three cases. Otherwise, and under a heavy load, the node stays down
// until the round ends. It is then read before its peers can repair it.
func (m *move) maybeRestarted(f fault.Fault) fault.Fault {
	isHeavy := m.target.burst > 0 // a downtime would last for the rest of the burst
	if isHeavy || m.random.IntN(3) == 0 {
		return f
	}
	return m.with(f, params{"down": briefDown})
}

// crash returns a fault that ends a node. It prefers a power cut to a kill, and a kill to other faults, among those that canAdd
// allows. If it allows none, crash still returns the plain restart, because only a restart shows what a disk holds.
func (m *move) crash() (f fault.Fault, ok bool) {
	for _, k := range slices.Concat(m.suiting(fault.OnSync), m.suiting(fault.OnRestart), m.suiting(fault.OnRole)) {
		if restarts(k.Spec) && m.canAdd(k.first()) {
			return k.first(), true
		}
	}
	if restart := m.kindFor(fault.OnRestart); restart != nil {
		return restart.first(), true
	}
	return fault.Fault{}, false
}

// canAdd reports whether a fault may be added to the move: it needs no cycle of its own, and this cycle does not avoid its kind.
func (m *move) canAdd(f fault.Fault) bool {
	return excuseOf(m.service, f) != ownExcuse && !m.avoided.has(m.target.workload, metrics.KindsIn(f.String()))
}

func (m *move) length() (length time.Duration) {
	for _, round := range m.allRounds() {
		began := length
		for _, e := range round {
			length = max(length, began+e.end())
		}
	}
	return length
}

// restartsNode reports whether a fault of the move ends a node.
func (m *move) restartsNode() bool {
	return slices.ContainsFunc(slices.Concat(m.allRounds()...), func(e entry) bool { return restarts(e.Spec) })
}

// excuse returns the widest excuse among the faults of the move.
func (m *move) excuse() (widest excuse) {
	for _, e := range slices.Concat(m.allRounds()...) {
		widest = max(widest, excuseOf(m.service, e.Fault))
	}
	return widest
}

func formatRound(entries []entry) string {
	if len(entries) == 0 {
		return schedule.Schedule{Rounds: []schedule.Round{{}}}.String()
	}
	var parts []string
	for i, e := range entries {
		text := e.Brief()
		// Even "after 0s" has an effect: a fault with a start waits for the nodes that another fault holds.
		needsStart := i > 0 && e.event.Event == ""
		if e.at > 0 || needsStart {
			text = fmt.Sprintf("after %v %s", e.at, text)
		}
		if e.event.Event != "" {
			text = fmt.Sprintf("%v %s", e.event, text)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, " and ")
}
