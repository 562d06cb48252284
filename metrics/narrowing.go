package metrics

import (
	"cmp"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
)

// Narrowing holds what a campaign has learned about the requests at which a signature appears. It decides between the Candidates of
// all its cycles.
//
// Suppose that a kill of the database leaves a double charge, and may have interrupted INSERT or COMMIT. The sweep or a trial has shown
// the same signature after a lost response to COMMIT, and none at INSERT. So the kill has met the bug at COMMIT.
type Narrowing struct {
	Guilty   []Interruption `json:"guilty,omitempty"`   // each has been enough for the signature
	Harmless []string       `json:"harmless,omitempty"` // requests that were lost, and so were their responses, without it
	// Calm has the names of the Controls that have passed.
	Calm []string `json:"calm,omitempty"`
	// Known has the campaign's entries for requests. They may match a cycle only now.
	Known []KnownFailure `json:"known,omitempty"`
}

// GuiltyAt returns the interruption of a request that has shown the signature.
func (n Narrowing) GuiltyAt(request string) (Interruption, bool) {
	for _, i := range n.Guilty {
		if failure.Request(i.Request).Overlaps(failure.Request(request)) {
			return i, true
		}
	}
	return Interruption{}, false
}

// isOpen reports whether a request is neither guilty nor harmless yet.
func (n Narrowing) isOpen(request string) bool {
	_, isGuilty := n.GuiltyAt(request)
	return !isGuilty && !slices.Contains(n.Harmless, request)
}

// Controls returns the trials that must pass before a symptom can be blamed on a request, by name. Each window is a fault to repeat at
// a quiet moment, because a kill that loses old data may also interrupt a guilty request. An empty window means the load without a fault.
func Controls(r Record, s Symptom) map[string]history.FaultWindow {
	if !slices.ContainsFunc(s.Candidates, func(c Candidates) bool { return c.IsBlind }) {
		return nil
	}
	controls := map[string]history.FaultWindow{noFault: {}}
	for _, w := range suspectsOf(r, s) {
		if harshness.Of(w) > harshness.Running && !reachesOnlyCallers(r, s, w) {
			controls[kindOf(w.Fault)+" of "+strings.Join(rolesHitBy(w, r.Roles), ", ")] = w
		}
	}
	return controls
}

// reachesOnlyCallers reports whether a disk fault can have caused a crash only through the requests to a trusted role. It has no
// effect without those, so its control could never pass.
func reachesOnlyCallers(r Record, s Symptom, w history.FaultWindow) bool {
	isOwn := func(node int) bool { return !r.Roles.Of(node).Trusted }
	return isCrash(s) && w.DiskFailed && !slices.ContainsFunc(w.Nodes, isOwn)
}

func narrowingOf(r Record, s Symptom) Narrowing {
	for _, d := range r.Diagnoses {
		if d.Narrowing != nil && d.Signature == s.Signature.WithAnyMessage() {
			return *d.Narrowing
		}
	}
	return Narrowing{}
}

// narrowed returns one symptom for each guilty request among its candidates, or else the symptom itself. Each set of candidates
// needs a guilty one. If that was seen to be interrupted, the others do not matter.
func narrowed(r Record, s Symptom) (all []Symptom) {
	n := narrowingOf(r, s)
	for name := range Controls(r, s) {
		if !slices.Contains(n.Calm, name) {
			return []Symptom{s}
		}
	}
	for _, c := range s.Candidates {
		guilty := n.guiltyOf(c)
		if len(guilty) == 0 {
			return []Symptom{s}
		}
		for _, i := range guilty {
			i.Operation = cmp.Or(c.Operation, i.Operation) // the request may have been found guilty in another one
			all = withTraced(all, s.interruptedBy(i))
		}
	}
	if len(all) == 0 {
		return []Symptom{s}
	}
	return all
}

// Decides reports whether it knows which of some candidates are guilty.
func (n Narrowing) Decides(c Candidates) bool { return len(n.guiltyOf(c)) > 0 }

func (n Narrowing) guiltyOf(c Candidates) (guilty []Interruption) {
	for _, requests := range [][]string{c.Own, c.Requests} {
		if len(guilty) > 0 || slices.ContainsFunc(requests, n.isOpen) {
			break
		}
		for _, request := range requests {
			if i, isGuilty := n.GuiltyAt(request); isGuilty {
				guilty = append(guilty, i)
			}
		}
	}
	// If all other candidates are harmless, the request that was hit is guilty, although its trial has passed. Its bug may need other
	// operations beside it.
	if len(guilty) == 0 && c.Hit != nil && n.clearsAllBut(c.Hit.Request, c.Requests) {
		return []Interruption{*c.Hit}
	}
	// With several guilty requests, the operation is to blame, and it does not matter at which request a kill has met it.
	ofOperation := each.Filter(n.Guilty, func(i Interruption) bool { return i.Operation == c.Operation })
	if len(guilty) == 0 && c.Hit == nil && c.hasMetOperation() && len(ofOperation) >= requestsOfOperation {
		return ofOperation[:1]
	}
	return guilty
}

func (n Narrowing) clearsAllBut(suspect string, requests []string) bool {
	return !slices.ContainsFunc(requests, func(request string) bool { return request != suspect && !slices.Contains(n.Harmless, request) })
}
