package injection

import (
	"time"

	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
)

// requestInjection is the fault.Injection of a fault that is aimed at requests.
type requestInjection interface{ Hits() []proxy.Hit }

// Hits returns the first requests that an injection of a harness has hit. Their next requests may come long after the heal.
func Hits(active fault.Injection) []proxy.Hit {
	i, ok := active.(*injection)
	if !ok {
		return nil
	}
	aimed, ok := i.foreign.(requestInjection)
	if !ok {
		return nil
	}
	return aimed.Hits()
}

// Requests returns Hits as FaultWindow.Requests.
func Requests(active fault.Injection) (all []history.RequestHit) {
	for _, hit := range Hits(active) {
		w := active.(*injection).witness
		at := w.started + hit.At.Sub(w.startedAt)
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
