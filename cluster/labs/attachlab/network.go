package attachlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/joined"
)

// network implements lab.Network. Each connection is impaired on the host of the node that has opened it, in both directions.
// Containers with their own networks have the rules there.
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
	return nil, errors.New("the connections of an existing service cannot be intercepted")
}

func (n network) impair(ctx context.Context, e agent.Effect) (lab.Impairment, error) {
	l := n.lab
	e.Ports = n.ports
	if err := cmp.Or(l.rehearsal(), l.nodes[0].cluster.disturb(ctx)); err != nil {
		return nil, err
	}
	m := &impairment{lab: l, effect: e, all: &agent.Impairments{}, parts: map[site]part{}}
	m.mu.Lock()
	l.active.Store(m, true) // first, so that it misses no restart
	at, err := l.locate(ctx)
	if err == nil {
		err = m.cover(ctx, at, false)
	}
	if m.mu.Unlock(); err != nil {
		return nil, errors.Join(err, m.Heal(context.WithoutCancel(ctx)))
	}
	m.all.Recheck = func(ctx context.Context) error { return l.recheck(ctx, at) }
	l.mu.Lock()
	defer l.mu.Unlock()
	key := fmt.Sprint(e)
	m.all.Continue(ctx, l.latest[key])
	l.latest[key] = m.all
	return m, nil
}

// rehearse tries the rules of each host once. The machine of a container gets no rule.
func (l *attachedLab) rehearse() error {
	return joined.First(l.hosts(), func(_ int, a *agent.Agent) (err error) {
		if slices.ContainsFunc(l.nodes, func(n *node) bool { return n.agent() == a && n.knownNetwork().ID == "" }) {
			_, err = a.RehearseRules(context.Background(), agent.Rehearsal{Queued: true})
		}
		return err
	})
}
