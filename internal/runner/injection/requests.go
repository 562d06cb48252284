package injection

import (
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/sys/proxy"
	"chaosctl/metrics/history"
)

// Requests returns FaultWindow.Requests of an injection of a harness. Their next requests may come long after the heal.
func Requests(active fault.Injection) (all []history.RequestHit) {
	i, ok := active.(*injection)
	if !ok {
		return nil
	}
	aimed, ok := i.foreign.(interface{ Hits() []proxy.Hit })
	if !ok {
		return nil
	}
	for _, hit := range aimed.Hits() {
		at := i.witness.started + hit.At.Sub(i.witness.startedAt)
		all = append(all, history.RequestHit{
			AtUS: at.Microseconds(), From: hit.From, To: hit.To, Name: hit.Request, Outcome: string(hit.Outcome),
			HeldMS: hit.Held.Milliseconds(), GaveUp: hit.GaveUp, Next: hit.Next, Response: hit.Response, Unfinished: hit.Unfinished,
		})
	}
	return all
}

// beganAt returns FaultWindow.InjectStarted. The wait for a request excuses nothing.
func (i *injection) beganAt(verified history.FaultWindow) time.Duration {
	if hits := Requests(i); len(hits) > 0 && i.witness.fault.Spec.Steps {
		return time.Duration(hits[0].AtUS) * time.Microsecond
	}
	return i.witness.injectStarted(verified)
}
