package cycle

import (
	"slices"
	"sync/atomic"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// stallWatch tells the search that a chain waits for the service to get over the fault of a round.
//
// Suppose that round 2 of 60 leaves an order without its payment. Only a wait of the whole recovery limit can prove that, and it needs
// nearly no processor. So after Try.StallTime, the chain hands its other 58 rounds back to the search, which gives them to another
// cluster. The cycle goes on waiting, and ends with round 2, whatever the result.
type stallWatch struct {
	plan *plan
	rec  *recorder

	hasHandedOver atomic.Bool
	hasReported   atomic.Bool
}

func (s *stallWatch) lastWindow() (last history.FaultWindow) {
	s.rec.withHistory(func(h *history.History) {
		if len(h.FaultWindows) > 0 {
			last = h.FaultWindows[len(h.FaultWindows)-1]
		}
	})
	return last
}

// leavesOpen implements effects.Config.LeavesOpen. The search must learn that the round has no result.
func (s *stallWatch) leavesOpen(e history.Effect) bool {
	damage := metrics.SignatureOfEffect(e)
	if !slices.Contains(s.plan.LeftOpen, damage) {
		return false
	}
	s.rec.emit(event.Event{Type: event.RoundLeftOpen, FaultWindow: new(s.lastWindow()), Damage: damage})
	return true
}

// beginProof implements effects.Config.BeginProof.
func (s *stallWatch) beginProof(e history.Effect) (end func()) {
	return s.begin(metrics.SignatureOfEffect(e))
}

// begin watches a wait that follows the last fault, until end is called. The damage is empty unless it is in the database.
func (s *stallWatch) begin(damage metrics.Signature) (end func()) {
	last := s.lastWindow()
	if !last.Alone || !last.Effective || !s.plan.Policy.EndsEarly {
		return func() {}
	}
	endReport := s.after(s.plan.Settings.RecoveryLimit(), &s.hasReported, event.Event{Type: event.RoundOverdue, FaultWindow: &last, Damage: damage})
	if s.plan.StallTime == 0 || s.plan.Deadline.IsZero() { // a repeat must reach the same round
		return endReport
	}
	endHandOver := s.after(s.plan.StallTime, &s.hasHandedOver, event.Event{Type: event.RoundStalled, FaultWindow: &last, Damage: damage})
	return func() {
		endReport()
		endHandOver()
	}
}

// after sends an event once for each cycle, unless end is called before its time. No event follows the return of end.
func (s *stallWatch) after(d time.Duration, wasSent *atomic.Bool, e event.Event) (end func()) {
	sent := make(chan struct{})
	timer := time.AfterFunc(d, func() {
		defer close(sent)
		if !wasSent.Swap(true) {
			s.rec.emit(e)
		}
	})
	return func() {
		if !timer.Stop() {
			<-sent
		}
	}
}
