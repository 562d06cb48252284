package cycle

import (
	"time"
)

// maxDelay bounds the random delay of an injection after its trigger.
const maxDelay = 2 * time.Millisecond

// trigger is the moment of an injection: a number of writes is sent, plus a small delay.
type trigger struct {
	sent  int
	delay time.Duration
}

// drawTrigger draws a moment between a tenth and six tenths of the load, so that there are writes before and after the fault. A fault that
// is active together with an earlier one begins in the first half of the load that then remains.
//
// A service without automatic failover may acknowledge no write after a kill. Its moment therefore comes after more writes than there are
// clients, so that at least one has had its response.
func drawTrigger(p *plan, f *scheduledFault, changes int, earlier trigger) trigger {
	r := p.stream(f.purpose(forMoment))
	first := max(1, changes/10)
	if p.Settings.Guarantees.ManualFailover {
		first = max(first, min(p.Settings.Clients()+1, changes/2))
	}
	at := trigger{
		sent:  first + r.IntN(max(1, changes/2)),
		delay: time.Duration(r.Int64N(int64(maxDelay))),
	}
	switch {
	case earlier.sent > 0:
		at.sent = earlier.sent + r.IntN(max(1, (changes-earlier.sent)/2))
	case f.Spec.Steps: // they share the rest of the load
		at.sent = first
	case f.atOnce:
		at.sent = 1 + r.IntN(max(1, changes/10))
	}
	return at
}
