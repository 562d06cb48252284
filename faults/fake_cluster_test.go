package faults_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// fakeCluster is an in-memory cluster of processes that react to signals, links that can be cut, and a
// fixed number of unanswered requests. Signals act late, as in a kernel: the first reading after
// SIGSTOP still shows a running thread, and the first one after SIGCONT a stopped thread. A fakeCluster is
// safe for concurrent use.
type fakeCluster struct {
	mu         sync.Mutex // guards the fields below and those of the processes and cuts
	processes  []*process
	cuts       map[*cut]struct{}
	dropped    map[string]uint64 // packets by cut links
	unanswered int
	messages   *fakeMessages // nil unless a fault intercepts connections
}

// threads is the number of threads of each process.
const threads = 4

// newFakeCluster returns a cluster whose nodes run and reach each other.
func newFakeCluster(nodes, unanswered int) *fakeCluster {
	c := &fakeCluster{cuts: map[*cut]struct{}{}, dropped: map[string]uint64{}, unanswered: unanswered}
	for i := range nodes {
		c.processes = append(c.processes, &process{cluster: c, pid: 1001 + i, exited: make(chan struct{})})
	}
	return c
}

// Target returns the target for faults. Its random stream always starts with the same seed.
func (c *fakeCluster) Target() fault.Target {
	start := time.Now()
	t := fault.Target{
		Network: network{c}, Requests: requests{c}, Rand: rand.New(rand.NewPCG(1, 2)), Quorum: 2,
		Elapsed: func() time.Duration { return time.Since(start) },
		Replace: func(context.Context, int) error { return nil },
	}
	for _, p := range c.processes {
		t.Nodes = append(t.Nodes, p)
	}
	return t
}

// Probe is a probeFunc. It sends one packet over each link between running nodes.
func (c *fakeCluster) Probe(ctx context.Context, dead []int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var errs []error
	if c.messages != nil {
		errs = append(errs, c.messages.probe(ctx, len(c.processes)))
	}
	for i, p := range c.processes {
		switch {
		case slices.Contains(dead, i):
		case p.dead:
			errs = append(errs, fmt.Errorf("node %d is dead", i))
		case p.stopped:
			errs = append(errs, fmt.Errorf("node %d is stopped", i))
		}
	}
	for from := range c.processes {
		for to := range c.processes {
			if from != to && c.running(from) && c.running(to) && !c.deliver(lab.Link{From: from, To: to}) {
				errs = append(errs, fmt.Errorf("node %d does not reach node %d", from, to))
			}
		}
	}
	return errors.Join(errs...)
}

func (c *fakeCluster) running(node int) bool {
	return !c.processes[node].dead && !c.processes[node].stopped
}

func (c *fakeCluster) deliver(l lab.Link) bool {
	for active := range maps.Keys(c.cuts) {
		if slices.Contains(active.links, l) {
			c.dropped[fmt.Sprint(active.links)]++
			return false
		}
	}
	return true
}

type process struct {
	cluster *fakeCluster
	pid     int
	exited  chan struct{}
	stopped bool
	dead    bool
	late    bool // the next reading shows one thread in its state before the last signal
}

func (p *process) PID() int                { return p.pid }
func (p *process) PIDs() ([]int, error)    { return []int{p.pid}, nil }
func (p *process) Exited() <-chan struct{} { return p.exited }

func (p *process) Signal(sig syscall.Signal) error {
	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	if p.dead {
		return os.ErrProcessDone
	}
	switch sig {
	case syscall.SIGSTOP:
		p.late, p.stopped = !p.stopped, true
	case syscall.SIGCONT:
		p.late, p.stopped = p.stopped, false
	case syscall.SIGKILL:
		p.dead = true
		close(p.exited)
	default:
		return fmt.Errorf("unexpected signal %d", sig)
	}
	return nil
}

func (p *process) ThreadStates() ([]byte, error) {
	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	if p.dead {
		return nil, os.ErrNotExist
	}
	now, before := byte('S'), byte('T')
	if p.stopped {
		now, before = 'T', 'R'
	}
	states := bytes.Repeat([]byte{now}, threads)
	if p.late {
		p.late, states[threads-1] = false, before
	}
	return states, nil
}

type network struct{ cluster *fakeCluster }

func (n network) Cut(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	created := &cut{cluster: n.cluster, links: slices.Clone(links)}
	n.cluster.cuts[created] = struct{}{}
	return created, nil
}

// Lose drops every packet, since a probe sends only one.
func (n network) Lose(ctx context.Context, links []lab.Link, _ float64) (lab.Impairment, error) {
	return n.Cut(ctx, links)
}

// Delay drops packets, since a probe does not wait.
func (n network) Delay(ctx context.Context, links []lab.Link, _, _ time.Duration) (lab.Impairment, error) {
	return n.Cut(ctx, links)
}

// Intercept starts to send messages between the nodes with each probe.
func (n network) Intercept(_ context.Context, node int, handle interceptFunc) (func(context.Context) error, error) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	if n.cluster.messages == nil {
		n.cluster.messages = newFakeMessages()
	}
	return n.cluster.messages.intercept(node, handle)
}

type cut struct {
	cluster *fakeCluster
	links   []lab.Link
}

func (c *cut) Packets(ctx context.Context) (uint64, error) {
	c.cluster.mu.Lock()
	defer c.cluster.mu.Unlock()
	return c.cluster.dropped[fmt.Sprint(c.links)], ctx.Err()
}

func (c *cut) Heal(ctx context.Context) error {
	c.cluster.mu.Lock()
	defer c.cluster.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	delete(c.cluster.cuts, c)
	return nil
}

type requests struct{ cluster *fakeCluster }

func (r requests) Unanswered() int {
	r.cluster.mu.Lock()
	defer r.cluster.mu.Unlock()
	return r.cluster.unanswered
}

func (r requests) AwaitRecentRequest(ctx context.Context) error { return ctx.Err() }

func (r requests) AwaitAcked(ctx context.Context, _ int) (node int, err error) { return 0, ctx.Err() }

func (r requests) Drain(ctx context.Context) (int, error) {
	return r.Unanswered(), ctx.Err()
}
