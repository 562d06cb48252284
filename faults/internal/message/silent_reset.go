package message

import (
	"context"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/network/silence"
	"chaosctl/metrics/history"
)

// withSilent adds the parameter that turns resets into dropped connections.
func withSilent(k fault.Kind) fault.Kind {
	k.Spec.Params = append(k.Spec.Params, fault.Param{
		Name: "silent", Default: "false", Range: "true or false",
		Help: "drop the open connections once and for good, without a reset, as a NAT does; new connections work",
	})
	readOthers := k.New
	k.New = func(p *fault.Params) fault.Injector {
		p.OmitDefault("silent")
		d := readOthers(p).(disturbance)
		if !p.Bool("silent") {
			return d
		}
		p.Need(lab.Silence)
		return silentReset{reset: d}
	}
	return k
}

// silentReset drops packets and uses no proxy. A proxy would acknowledge data and keep-alive probes, so that the timeouts of TCP
// would never expire.
type silentReset struct{ reset disturbance }

// CheckNodes implements fault.NodeChecker.
func (s silentReset) CheckNodes(nodes int) error { return s.reset.CheckNodes(nodes) }

// Soften implements fault.Softener.
func (s silentReset) Soften() (param, value string, milder fault.Injector) {
	return "silent", "false", s.reset
}

// Inject drops the open connections. Nothing is left to heal: new connections work all the time, and the old ones never again.
func (s silentReset) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	t, err := t.OnPorts(s.reset.ports)
	if err != nil {
		return nil, err
	}
	silencer := silence.Of(t.Network)
	if silencer == nil {
		return nil, &fault.UnsupportedError{Reason: "the lab cannot " + string(lab.Silence), Remedy: "leave silent out, or use the sandbox"}
	}
	n, err := s.reset.node.Select(t)
	if err != nil {
		return nil, err
	}
	s.reset.peerNodes, err = s.reset.peers.Select(t, n.Number)
	if err != nil {
		return nil, err
	}
	links := s.reset.links(t, n.Number)
	dropped := 0
	for l := range links {
		count, err := silencer.Drop(ctx, l.From, l.To)
		if err != nil {
			return nil, err
		}
		dropped += count
	}
	if dropped == 0 {
		return nil, &fault.NoTargetError{Reason: "no connection was open on these links"}
	}
	return onLinks{t.Active(history.FaultWindow{
		Effective: true,
		Nodes:     []int{n.Number},
		Facts:     map[string]int64{"links": int64(len(links)), "connections_dropped": int64(dropped)},
	}, nil), links}, nil
}
