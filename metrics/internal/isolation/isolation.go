// Package isolation finds anomalies in histories of transactions that read lists and append unique values to them.
//
// The anomalies are those of Adya ("Weak Consistency", 1999). The dependencies between transactions are derived as by Kingsbury
// and Alvaro ("Elle", VLDB 2020): a list shows the order of all appends before it. Only dependencies that every explanation of
// the history has are used, so an anomaly is a proof. The absence of anomalies is not.
package isolation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// History is the input of Check.
type History struct {
	Transactions []Transaction
	Name         func(keyOrValue int) string // for sentences; nil prints the number
}

// Transaction is one transaction as its client saw it. Its reads count only if its outcome is OK.
type Transaction struct {
	Index, Client, Line int
	Invoked, Returned   int64 // on any common clock
	Outcome             history.Outcome
	IsFinal             bool // it must show every append that was acknowledged before
	Steps               []history.Step
}

// Result is the outcome of Check.
type Result struct {
	Witnesses  []metrics.Witness // one per kind of anomaly, the gravest first
	Committed  int               // acknowledged transactions
	Observed   int               // reads that end with an append of another transaction
	Lost       int               // transactions with a lost append
	Unverified int               // keys with an acknowledged append that no final read came after
	IsComplete bool              // the search was not ended by its context
}

// The anomalies without a cycle, and those with one.
const (
	garbageRead       = "garbage-read"
	duplicateElements = "duplicate-elements"
	g1a               = "G1a"
	g1b               = "G1b"
	internal          = "internal"
	futureRead        = "future-read"
	tornAppend        = "torn-append"
	incompatibleOrder = "incompatible-order"
	lostUpdate        = "lost-update"
	nonRepeatableRead = "non-repeatable-read"
	// LostAppend breaks durability, whatever the isolation level.
	LostAppend = "lost-append"

	g0           = "G0"
	g1c          = "G1c"
	gSingle      = "G-single"
	gNonadjacent = "G-nonadjacent"
	g2Item       = "G2-item"
	inRealTime   = "-realtime" // a suffix of the five above
)

// gravity lists the anomalies in the order of witnesses. Those in real time follow.
func gravity() []string {
	return []string{
		garbageRead, duplicateElements, g1a, g1b, internal, futureRead, tornAppend, LostAppend, incompatibleOrder, g0, g1c,
		gSingle, gNonadjacent, lostUpdate, nonRepeatableRead, g2Item,
	}
}

// isAllowed reports whether a level allows an anomaly. Snapshot isolation allows exactly the cycles with two consecutive rw
// edges (Cerone and Gotsman, "Analysing Snapshot Isolation", 2016).
func isAllowed(anomaly string, level history.Isolation) bool {
	switch anomaly {
	case gSingle, gNonadjacent, lostUpdate, nonRepeatableRead:
		return level == history.ReadCommitted
	case g2Item:
		return level == history.ReadCommitted || level == history.SnapshotIsolation
	}
	return !slices.Contains(gravity(), anomaly) && level != history.StrictSerializable
}

// analysis is the state of one check. It refers to transactions by their position.
type analysis struct {
	History
	keys        []*key // in the order of their first use
	isCommitted []bool // acknowledged, or shown by a read
	hasLost     map[int32]bool
	graph       graph
	found       map[string]*metrics.Witness
	result      Result
}

// Check returns the anomalies of a history. It returns an *AmbiguousError if appends are not unique.
func Check(ctx context.Context, h History, level history.Isolation) (Result, error) {
	a := &analysis{History: h, isCommitted: make([]bool, len(h.Transactions)), hasLost: map[int32]bool{}, found: map[string]*metrics.Witness{}}
	if a.Name == nil {
		a.Name = strconv.Itoa
	}
	a.graph.transactions, a.graph.nodes = len(h.Transactions), len(h.Transactions)
	a.groupByKey()
	for _, k := range a.keys {
		if ctx.Err() != nil {
			break
		}
		if err := a.orderVersions(k); err != nil {
			return Result{}, err
		}
	}
	// Only now is it known which transactions with an unknown outcome have committed.
	for _, k := range a.keys {
		if ctx.Err() != nil {
			break
		}
		a.findLostAppends(k)
		a.findLostUpdates(k)
		a.addDependencies(k)
	}
	if a.keys = nil; ctx.Err() == nil {
		a.addRealTime()
		a.findCycles(ctx)
	}
	a.result.Lost, a.result.IsComplete = len(a.hasLost), ctx.Err() == nil
	for _, w := range a.found {
		w.Allowed = isAllowed(w.Anomaly, level)
		a.result.Witnesses = append(a.result.Witnesses, *w)
	}
	rank := func(w metrics.Witness) uint { return uint(slices.Index(gravity(), w.Anomaly)) } //nolint:gosec // -1 is to sort last
	slices.SortFunc(a.result.Witnesses, func(v, w metrics.Witness) int { return cmp.Compare(rank(v), rank(w)) })
	return a.result, nil
}

// Verdict judges the result for the level that it was checked for.
func (r Result) Verdict(level history.Isolation) (verdict metrics.Verdict, reason string) {
	forbidden := slices.DeleteFunc(slices.Clone(r.Witnesses), func(w metrics.Witness) bool { return w.Allowed })
	switch {
	case len(forbidden) > 0:
		return metrics.Fail, fmt.Sprintf("%s is violated: %s", level, Names(forbidden))
	case !r.IsComplete:
		return metrics.Inconclusive, "the time limit ended the search for anomalies"
	case r.Committed == 0:
		return metrics.Inconclusive, "no transaction has committed"
	}
	return metrics.Pass, fmt.Sprintf("%d committed transactions show no anomaly that %s forbids", r.Committed, level)
}

// Names lists the anomalies of witnesses.
func Names(witnesses []metrics.Witness) string {
	names := each.Map(witnesses, func(w metrics.Witness) string { return w.Anomaly })
	return strings.Join(names, ", ")
}
