package fakelab

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"chaosctl/cluster/lab"
)

// Network implements lab.Lab. Only Cut keeps messages from arriving.
func (l *Lab) Network() lab.Network { return network{l} }

// Isolate implements lab.Lab.
func (l *Lab) Isolate(node int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isolated[node] = true
	return nil
}

// Rejoin implements lab.Lab.
func (l *Lab) Rejoin(node int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.isolated, node)
	return nil
}

// Reaches implements lab.Lab.
func (l *Lab) Reaches(_ context.Context, link lab.Link) (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reaches(link.From, link.To), nil
}

// Impairments counts the changes of the network that are not healed.
func (l *Lab) Impairments() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.impairments)
}

// reaches needs the lock.
func (l *Lab) reaches(from, to int) bool {
	for i := range l.impairments {
		if slices.Contains(i.cut, lab.Link{From: from, To: to}) {
			return false
		}
	}
	return from == to || !l.isolated[from] && !l.isolated[to]
}

type network struct{ lab *Lab }

func (n network) Cut(_ context.Context, links []lab.Link) (lab.Impairment, error) {
	n.lab.mu.Lock()
	defer n.lab.mu.Unlock()
	i := &impairment{lab: n.lab, cut: links}
	n.lab.impairments[i] = true
	return i, nil
}

func (n network) Lose(ctx context.Context, _ []lab.Link, _ float64) (lab.Impairment, error) {
	return n.Cut(ctx, nil)
}

func (n network) Delay(ctx context.Context, _ []lab.Link, _, _ time.Duration) (lab.Impairment, error) {
	return n.Cut(ctx, nil)
}

func (network) Intercept(context.Context, int, func(*net.TCPConn, int, func(context.Context) (*net.TCPConn, error))) (func(context.Context) error, error) {
	return nil, errors.ErrUnsupported
}

type impairment struct {
	lab *Lab
	cut []lab.Link
}

// Packets grows with every call, as if the nodes sent heartbeats.
func (i *impairment) Packets(context.Context) (uint64, error) { return i.lab.packets.Add(1), nil }

func (i *impairment) Heal(context.Context) error {
	i.lab.mu.Lock()
	defer i.lab.mu.Unlock()
	delete(i.lab.impairments, i)
	return nil
}
