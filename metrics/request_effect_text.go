package metrics

import (
	"fmt"
	"strings"
	"time"

	"chaosctl/metrics/history"
)

// describeRequest says what became of the first request that a fault has hit, and what its caller sent next.
func describeRequest(w history.FaultWindow, roles history.Roles) string {
	hit := w.Requests[0]
	caller := roles.Labels([]int{hit.From})
	request := fmt.Sprintf("%s → %s: %s", caller, roles.Labels([]int{hit.To}), hit.Name)
	words := request + ": " + outcomeOf(hit, w.Facts[history.RequestsHit])
	if onCaller := effectOf(w, roles); onCaller != "" {
		words = onCaller + " before the response to " + request
	}
	if hit.Response == history.ResponseError {
		words += "; the server's response was an error"
	}
	if hit.Unfinished != "" {
		words += "; the request may be unfinished, because " + hit.Unfinished
	}
	if len(hit.Next) == 0 {
		return fmt.Sprintf("%s; %s sent no further request", words, caller)
	}
	return fmt.Sprintf("%s%s%s sent %s", words, NextRequests, caller, strings.Join(hit.Next, ", "))
}

// NextRequests begins the last part of DescribeEffect, which lists the caller's requests after a hit.
const NextRequests = "; next, "

func outcomeOf(hit history.RequestHit, count int64) string {
	words := hit.Outcome
	held := formatSpan(time.Duration(hit.HeldMS) * time.Millisecond)
	switch {
	case hit.GaveUp:
		words += ", and the caller gave up after " + held
	case hit.HeldMS > 0:
		words += ", with the connection open for " + held
	}
	if count > 1 {
		words += fmt.Sprintf(" (the first of %d)", count)
	}
	return words
}
