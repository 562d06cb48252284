package model

import (
	"slices"

	"chaosctl/metrics/history"
)

// MissAdvice tells the user what to do about History.UnrecognizedMiss.
const MissAdvice = "read does not recognize a missing key: describe that response under read.not_found"

// WithoutUnrecognizedMisses returns a history without the evidence that may only be the response for a missing key.
//
// For example, a store responds with 200 and "null" for a deleted key. A description without not_found takes that for a value that
// no client wrote. If the store responds with 500 instead, the key seems to be unreadable for ever.
func WithoutUnrecognizedMisses(h *history.History) *history.History {
	rest := *h
	rest.ResponseChecks = slices.DeleteFunc(slices.Clone(h.ResponseChecks), func(c history.ResponseCheck) bool { return c.Request == "read" })
	if h.UnrecognizedMiss.IsValue {
		dropUnwrittenValues(&rest)
	} else {
		dropFailedReads(&rest)
	}
	return &rest
}

func dropUnwrittenValues(h *history.History) {
	isWritten := map[string]bool{"": true}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind == history.Write {
			isWritten[op.Hash] = true
		}
	}
	h.Operations = slices.Clone(h.Operations)
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind == history.Read && !isWritten[op.Hash] {
			op.Outcome = history.Refused
			op.Hash = ""
		}
	}
	if !h.Expectations.ReadsSingleKeys {
		return
	}
	h.Observations = slices.Clone(h.Observations)
	for i, o := range h.Observations {
		h.Observations[i].Rows = slices.DeleteFunc(slices.Clone(o.Rows), func(r history.Row) bool { return !isWritten[r.Hash] })
	}
}

func dropFailedReads(h *history.History) {
	needsRead := func(w history.LivenessWait) bool {
		return w.Operation == "read" || w.Operation == "read_all" && h.Expectations.ReadsSingleKeys
	}
	h.Liveness = slices.Clone(h.Liveness)
	for i, check := range h.Liveness {
		h.Liveness[i].Waits = slices.DeleteFunc(slices.Clone(check.Waits), needsRead)
	}
	isUnreadable := func(o history.Observation) bool { return !o.Readable() }
	if h.Expectations.ReadsSingleKeys && slices.ContainsFunc(h.Observations, isUnreadable) { // the other nodes have waited for that one
		h.Observations = nil
	}
}
