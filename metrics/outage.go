package metrics

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Outage is a time in which clients tried to write, and no node acknowledged a write. Unlike the failover time, it includes the fault.
type Outage struct {
	MS     float64 `json:"ms"`
	FromMS float64 `json:"from_ms"`        // since the start of the cycle
	Open   bool    `json:"open,omitempty"` // the clients stopped before it ended
}

// CycleOutage is the longest Outage of a campaign.
type CycleOutage struct {
	Outage
	Fault string `json:"fault"` // the FaultSpec of its FaultSummary
	Cycle int    `json:"cycle"`
	// Retried means that the faults of the cycle lasted longer than their parameters say: see docs/contributing/adr/0005-retried-cycles.md.
	Retried bool `json:"retried,omitempty"`
}

// longer does not depend on the order of the records. The receiver may be nil.
func (o *CycleOutage) longer(other *CycleOutage) *CycleOutage {
	if o == nil || other != nil && cmp.Or(cmp.Compare(o.MS, other.MS), cmp.Compare(other.Cycle, o.Cycle), cmp.Compare(other.Fault, o.Fault)) < 0 {
		return other
	}
	return o
}

// LongestOutage returns the longest outage from the first fault of a cycle on. It returns nil if no write met or followed a fault.
func LongestOutage(h *history.History) *Outage {
	injected, _, ok := h.FaultSpan()
	if !ok {
		return nil
	}
	f := outageFinder{History: h, injected: injected, from: history.Unbounded}
	stages := h.Stages
	if !slices.ContainsFunc(stages, hasClients) {
		stages = []history.StageInterval{{Name: history.LoadStage, Ended: history.Unbounded}}
	}
	for _, stage := range stages {
		if hasClients(stage) {
			f.scan(stage)
		} else if f.from != history.Unbounded && stage.Name != "restart" {
			f.unwatched += stage.Ended - stage.Began
		}
	}
	return f.longest
}

func hasClients(s history.StageInterval) bool {
	return s.Name == history.LoadStage || s.Name == history.RecoverStage
}

type outageFinder struct {
	*history.History
	injected           time.Duration
	ackBegan, ackEnded time.Duration // the latest start and the latest end of an acknowledged write
	from               time.Duration // of the current outage, or Unbounded
	unwatched          time.Duration // of the current outage: chaosctl compared nodes, so no client could have seen its end
	longest            *Outage
}

func (f *outageFinder) scan(stage history.StageInterval) {
	var failed *history.Operation // the last attempt of the current outage
	for _, op := range f.changesIn(stage) {
		switch {
		case op.Outcome == history.OK:
			f.extend(op, stage)
			f.measure(op.Returned, false)
			f.ackBegan, f.ackEnded, f.from, f.unwatched, failed = max(f.ackBegan, op.Invoked), op.Returned, history.Unbounded, 0, nil
		case op.Invoked >= f.ackBegan: // else a later request has succeeded while this one hung
			f.extend(op, stage)
			failed = op
		}
	}
	switch {
	case failed == nil:
	case f.ackBegan >= max(f.injected, f.UndisturbedFrom(stage.Ended)): // it had recovered; the last probe of one node may still fail
		f.measure(failed.Invoked, false)
		f.from = history.Unbounded
	default:
		f.measure(failed.Returned, true)
	}
}

// changesIn returns the writes and deletes of a stage in the order of their ends. A refusal for a good reason is no outage.
func (f *outageFinder) changesIn(stage history.StageInterval) (changes []*history.Operation) {
	for i := range f.Operations {
		op := &f.Operations[i]
		if op.Kind != history.Read && op.Returned != history.Never && !op.NotFound && !op.Mismatch && stage.Began <= op.Invoked && op.Invoked < stage.Ended {
			changes = append(changes, op)
		}
	}
	slices.SortStableFunc(changes, func(a, b *history.Operation) int { return cmp.Compare(a.Returned, b.Returned) })
	return changes
}

// extend starts the outage with the first attempt, so that idle clients add nothing. Dead nodes get no probes, so a kill starts it too.
func (f *outageFinder) extend(op *history.Operation, stage history.StageInterval) {
	f.from = min(f.from, max(op.Invoked, f.ackEnded))
	for i := range f.FaultWindows {
		if w := &f.FaultWindows[i]; (w.Killed || w.Restarted) && w.InjectStarted >= max(f.ackBegan, stage.Began) {
			f.from = min(f.from, max(w.InjectStarted, f.ackEnded))
		}
	}
}

func (f *outageFinder) measure(until time.Duration, isOpen bool) {
	from := max(f.from, f.injected)
	if ms := Milliseconds(until - from - f.unwatched); ms >= 0 && (f.longest == nil || ms >= f.longest.MS) {
		f.longest = &Outage{MS: ms, FromMS: Milliseconds(from), Open: isOpen}
	}
}
