package message

import (
	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
)

// withUntil adds the parameter that ends a fault once a caller has given up.
func withUntil(k fault.Kind) fault.Kind {
	k.Spec.Params = append(k.Spec.Params, fault.Param{
		Name: "until", Default: "for", Range: "for or timeout", Help: "timeout ends the fault sooner, once a waiting caller closes its connection",
	})
	readOthers := k.New
	k.New = func(p *fault.Params) fault.Injector {
		p.OmitDefault("until")
		d := readOthers(p).(disturbance)
		d.endsAtTimeout = p.Choice("until", "for", "timeout") == "timeout"
		return d
	}
	return k
}

// stall is an injection that has done its work once a caller has given up.
type stall struct {
	onLinks
	active *proxy.Fault
}

// Done lets the cycle heal the fault before its time.
func (s stall) Done() <-chan struct{} { return s.active.Abandoned() }
