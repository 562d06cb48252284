package metrics

import (
	"slices"

	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// awaited returns the requests for whose responses a role still waited when its hang was proven. It returns none without a silent
// fault: an open request is then a long poll, or waits for a server that hangs itself.
func (t tracer) awaited(failed []model.Task) (all []*history.Request) {
	if !slices.ContainsFunc(t.faults, isSilent) {
		return nil
	}
	for i := range t.m.Requests {
		if r := &t.m.Requests[i]; r.IsAwaited && t.explainsHang(r, failed) {
			all = append(all, r)
		}
	}
	return all
}

// explainsHang reports whether a caller that waits for ever can cause the symptom.
func (t tracer) explainsHang(r *history.Request, failed []model.Task) bool {
	s := t.symptom
	caller := t.m.Roles.Of(r.From)
	switch {
	case !caller.IsTested():
		return false
	case s.hasQuietRole():
		return slices.Contains(s.Stall.Roles, caller.Name)
	case s.Checker == RecoveryTimeCheck:
		return caller.Serves || t.IsCalled(r.From)
	}
	v, isInvariant := invariantOf(t.m, s)
	return isInvariant && v.Eventually && t.HoldsUp(r, failed)
}

// byWaits traces a hang without a trial, which would take over a minute.
//
// Suppose that one round silences three queries of a worker, and its charge. The queries time out, and their connections get closed.
// A minute later, the connection of the charge is still open. So the charge lacks the timeout. If the fault has not aimed at a request,
// the open one may also be a long poll, and is only a candidate.
func (t tracer) byWaits(awaited []*history.Request) (all []Symptom) {
	s := t.symptom
	hits := slices.DeleteFunc(slices.Clone(awaited), func(r *history.Request) bool { return r.Outcome == "" })
	names := t.names(hits)
	isUnambiguous := len(names) == 1 || t.emptyOnePool(names)
	if isUnambiguous && len(unaimed(t.suspects)) == 0 {
		for _, name := range names {
			hit := hits[slices.IndexFunc(hits, func(r *history.Request) bool { return t.Name(r) == name })]
			all = append(all, s.interruptedBy(t.interruption(hit, t.taskOf(hit))))
		}
		return all
	}
	if len(hits) == 0 && len(unaimed(t.faults)) == 0 { // each caller has given up its hit, and hangs for another reason
		return []Symptom{t.byFaults()}
	}
	s.Awaited = t.names(awaited)
	s.Candidates = []Candidates{{Requests: s.Awaited, Own: s.Awaited}}
	return []Symptom{s}
}

// emptyOnePool reports whether so many requests of one link lack a timeout that the link is to blame for an outage.
func (t tracer) emptyOnePool(requests []string) bool {
	isOfOtherLink := func(request string) bool {
		return !failure.Request(requests[0]).WholeLink().Covers(failure.Request(request))
	}
	return t.symptom.Checker == RecoveryTimeCheck && len(requests) >= requestsOfLink && !slices.ContainsFunc(requests, isOfOtherLink)
}
