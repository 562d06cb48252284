package race

import (
	"slices"
	"strings"
)

// firstHolds is the number of holds in FirstHolds. Three have shown 16 of 18 races in published programs.
const firstHolds = 4

// Request is one of the requests that a step causes.
type Request struct {
	From, To, Name string // with the names of roles
	IsRead         bool
	Nth            int // among the equal ones of the step, from 1
}

// object returns the table, key or path in the name of a request.
func (r Request) object() string { return r.Name[strings.LastIndexByte(r.Name, ' ')+1:] }

// isCommit relies on a commit being named after the last write of its transaction.
func (r Request) isCommit() bool { return strings.Contains(r.Name, " after ") }

// usual returns the requests that each of some runs has caused, in the order of the last one.
func usual(traces [][]Request) (common []Request) {
	for i, trace := range traces {
		counts := map[Request]int{}
		var numbered []Request
		for _, r := range trace {
			counts[r]++
			r.Nth = counts[r]
			if i == 0 || slices.Contains(common, r) {
				numbered = append(numbered, r)
			}
		}
		common = numbered
	}
	return common
}

// choose returns the requests of the first step at which to hold it, the most likely one first.
//
// Suppose that both steps send SELECT invoices, SELECT rates, INSERT payments, UPDATE invoices and COMMIT. The INSERT is the first write
// after a read of something that the second step changes, so it may act on a stale check. It comes first, with the COMMIT, before which
// the second step sees none of the writes. The UPDATE follows. Reads come last, and only if the request before them has touched something
// that the second step uses: a hold at SELECT invoices would only be the other serial order.
func choose(selected Holds, first, second []Request) []Request {
	isUsed := map[string]bool{}
	isWritten := map[string]bool{}
	for _, r := range second {
		isUsed[r.object()] = true
		isWritten[r.object()] = isWritten[r.object()] || !r.IsRead
	}
	var likely, writes, reads []Request
	hasCheck := false
	followsConflict := false
	for _, r := range first {
		switch {
		case r.IsRead && followsConflict:
			reads = append(reads, r)
		case r.IsRead:
		case hasCheck || r.isCommit():
			likely = append(likely, r)
		default:
			writes = append(writes, r)
		}
		followsConflict = isWritten[r.object()] || !r.IsRead && isUsed[r.object()]
		hasCheck = r.IsRead && (hasCheck || followsConflict)
	}
	all := slices.Concat(likely, writes, reads)
	if selected == FirstHolds {
		return all[:min(firstHolds, len(all))]
	}
	return all
}

// Choose returns the requests at which to hold the first step, given the requests of some runs of each step.
func Choose(selected Holds, first, second [][]Request) []Request {
	return choose(selected, usual(first), usual(second))
}
