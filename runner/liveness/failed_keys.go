package liveness

import (
	"net/http"
	"slices"

	"chaosctl/metrics/history"
)

// retriedAtEachEnd is the number of the oldest failures that are tried again, and of the newest. The oldest were in flight when the
// fault began, and the newest are the most likely to last.
const retriedAtEachEnd = 4

// unresolved returns a sample of the operations that reached a node and failed, unless a later one on their key has succeeded.
func unresolved(ended []history.Operation) []history.Operation {
	type target struct {
		namespace, key string
		kind           history.OpKind
		reader         int // a key may be readable at one node only
	}
	var failed []history.Operation
	isSeen := map[target]bool{}
	for _, op := range slices.Backward(ended) {
		t := target{namespace: op.Namespace, key: op.Key, kind: op.Kind}
		if op.Kind == history.Read {
			t.reader = op.Node
		}
		hasArrived := op.Kind == history.Read || op.Outcome != history.Refused || op.Code != 0
		if isSeen[t] || !hasArrived || op.Code == http.StatusTooManyRequests {
			continue
		}
		isSeen[t] = true
		if op.Outcome != history.OK && !op.NotFound && !op.Mismatch {
			failed = append(failed, op)
		}
	}
	if len(failed) > 2*retriedAtEachEnd {
		return slices.Delete(failed, retriedAtEachEnd, len(failed)-retriedAtEachEnd)
	}
	return failed
}
