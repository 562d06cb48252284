package check_test

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

func naiveStale(h *history.History) []string {
	kills := func(node int, at time.Duration) (n int) {
		for _, w := range h.FaultWindows {
			if w.Killed && node == 0 && w.ActiveFrom <= at {
				n++
			}
		}
		return n
	}
	var keys []string
	for _, read := range h.Operations {
		if read.Kind != history.Read || read.Outcome != history.OK {
			continue
		}
		var changes, before []history.Operation // before: what the node had acknowledged or shown
		for _, op := range h.Operations {
			if op.Key != read.Key || op.Namespace != read.Namespace || op.Outcome == history.Refused {
				continue
			}
			if op.Kind != history.Read {
				changes = append(changes, op)
			}
			if op.Outcome == history.OK && op.Node == read.Node && op.Returned <= read.Invoked && kills(op.Node, op.Invoked) == kills(op.Node, read.Returned) {
				before = append(before, op)
			}
		}
		for _, o := range h.Observations {
			isBefore := o.Node == read.Node && o.Ended <= read.Invoked && kills(o.Node, o.Began) == kills(o.Node, read.Returned)
			for _, r := range o.Rows { // they have no ids, so they say nothing about a read that finds no row
				if isBefore && o.Readable() && o.Namespace == read.Namespace && r.Key == read.Key && read.Hash != "" {
					before = append(before, history.Operation{Kind: history.Read, Hash: r.Hash})
				}
			}
		}
		written := func(hash string) (history.Operation, bool) {
			i := slices.IndexFunc(changes, func(op history.Operation) bool { return op.Kind == history.Write && op.Hash == hash })
			if i < 0 {
				return history.Operation{}, false
			}
			return changes[i], true
		}
		shown, there := written(read.Hash)
		if slices.ContainsFunc(before, func(op history.Operation) bool {
			if op.Kind == history.Read {
				var known bool
				if op, known = written(op.Hash); !known || op.Outcome != history.OK {
					return false
				}
			}
			return read.Hash == "" && !mayBeDeleted(changes, op, read.Returned) || there && naiveEnd(shown) < op.Invoked
		}) {
			keys = append(keys, h.Qualified(read.Namespace, read.Key))
		}
	}
	return keys
}
