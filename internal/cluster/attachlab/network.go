package attachlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/agent"
)

// network implements lab.Network. Each connection is impaired on the host of the node that has opened it, in both directions.
type network struct {
	lab   *attachedLab
	ports []lab.PortRange // nil for all
}

// OnPorts implements lab.PortFilter.
func (n network) OnPorts(ports []lab.PortRange) (lab.Network, error) {
	return network{n.lab, ports}, nil
}

func (n network) Cut(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
	return n.impair(ctx, agent.Effect{Links: links})
}

func (n network) Lose(ctx context.Context, links []lab.Link, probability float64) (lab.Impairment, error) {
	return n.impair(ctx, agent.Effect{Links: links, Loss: probability})
}

func (n network) Delay(ctx context.Context, links []lab.Link, delay, jitter time.Duration) (lab.Impairment, error) {
	return n.impair(ctx, agent.Effect{Links: links, Delay: delay, Jitter: jitter})
}

func (network) Intercept(context.Context, int, func(*net.TCPConn, int, func(context.Context) (*net.TCPConn, error))) (func(context.Context) error, error) {
	return nil, errors.New("the connections of a service that runs already cannot be intercepted")
}

func (n network) impair(ctx context.Context, e agent.Effect) (lab.Impairment, error) {
	l := n.lab
	e.Ports = n.ports
	if err := cmp.Or(l.rehearsal(), l.nodes[0].cluster.disturb(ctx)); err != nil {
		return nil, err
	}
	at, err := l.locate(ctx)
	if err != nil {
		return nil, err
	}
	active, err := agent.ImpairAll(ctx, l.hosts(), func(a *agent.Agent) (*agent.Impairment, error) { return a.AddEffect(ctx, e, l.topology(a, at)) })
	if err != nil {
		return nil, err
	}
	active.Recheck = func(ctx context.Context) error { return l.recheck(ctx, at) }
	l.mu.Lock()
	defer l.mu.Unlock()
	key := fmt.Sprint(e)
	active.Continue(ctx, l.latest[key])
	l.latest[key] = active
	return active, nil
}
