// Package feed checks watches against one definition.
//
// There is one log. It has each acknowledged change, no refused one, and any of those with an unknown outcome, each at a position of its
// own. A change that was acknowledged before another one began comes first. A subscription delivers the entries after its start in
// their order, each once, and none before its change began. A progress mark follows all entries up to its position.
//
// A history is valid if such a log exists. The rules name the ways in which none does.
package feed

import (
	"fmt"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Change is a write or a delete.
type Change struct {
	Operation         int
	Event             history.WatchEvent // that it causes; the position is 0 unless its acknowledgement had one
	Invoked, Returned time.Duration
	Outcome           history.Outcome
	MayRepeat         bool // it may be in the log, and be delivered, more than once

	// Check keeps its notes here, because maps would take most of its time and memory.
	first       *entry  // the one with the lowest position
	deliveredBy *replay // the last one that has looked at it
	deliveredIn int     // the operation of that one's first delivery
}

// Batch holds events that were received by a time.
type Batch struct {
	Operation int
	At        time.Duration
	Events    []history.WatchEvent
}

// Subscription is a watch with all its reconnections.
type Subscription struct {
	Watcher int
	After   int64
	Batches []Batch // at least one
	// IsDrained means that it had the time to deliver every acknowledged change.
	IsDrained bool
}

// History is the input of Check.
type History struct {
	Start         int64 // a position before all changes
	Changes       []Change
	Subscriptions []Subscription
}

// Rule is a consequence of the definition.
type Rule int

// The rules.
const (
	NoPhantoms Rule = iota
	NoRepeats
	Agreement
	Order
	Progress
	NoGaps
)

// Violation is the earliest proof that a rule is broken.
type Violation struct {
	Reason     string
	Operations []int // the decisive one first
	At         time.Duration
}

// Result is the outcome of Check.
type Result struct {
	Violations    map[Rule]Violation
	Events, Marks int
}

// Check returns the violations of a history. It takes O(n log n) time for n events and changes, and can use them only once.
func Check(h History) Result {
	r := &Result{Violations: map[Rule]Violation{}}
	l := newLog(h, r)
	replays := each.Map(h.Subscriptions, func(s Subscription) *replay { return replaySubscription(s, l, r) })
	missing := l.checkRealTime(h.Start)
	entries := l.sorted()
	for _, one := range replays {
		one.checkGaps(entries)
	}
	checkMissing(missing, replays)
	return *r
}

// source is an operation that has shown something: a batch of a watcher, or an acknowledgement.
type source struct {
	watcher   int // or noWatcher
	operation int
	at        time.Duration
}

const noWatcher = -1

func (s source) String() string {
	if s.watcher == noWatcher {
		return "an acknowledgement"
	}
	return fmt.Sprint("watcher ", s.watcher)
}

// report keeps the earliest violation of each rule. The other operation is the one that the source contradicts.
func (r *Result) report(rule Rule, by source, other int, format string, args ...any) {
	if earlier, isBroken := r.Violations[rule]; isBroken && earlier.At <= by.at {
		return
	}
	v := Violation{Reason: fmt.Sprintf(format, args...), Operations: []int{by.operation}, At: by.at}
	if other != by.operation {
		v.Operations = append(v.Operations, other)
	}
	r.Violations[rule] = v
}

// identity is the part of an event that tells changes apart.
type identity struct {
	key, value string
	isDelete   bool
}

func identityOf(e history.WatchEvent) identity {
	if e.Deleted { // some feeds add the last value
		return identity{key: e.Key, isDelete: true}
	}
	return identity{key: e.Key, value: e.Value}
}

func (i identity) String() string {
	if i.isDelete {
		return fmt.Sprintf("the delete of %.60q", i.key)
	}
	return fmt.Sprintf("the write of %.60q to %.60q", i.value, i.key)
}

func (c *Change) String() string { return identityOf(c.Event).String() }
