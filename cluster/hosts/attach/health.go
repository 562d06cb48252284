package attach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
)

// UnhealthyError reports that a service fails its health probe.
type UnhealthyError struct {
	AfterFault bool
	For        time.Duration // how long the probe has failed; 0 if it was not waited for
	Err        error
}

func (e *UnhealthyError) Error() string {
	if e.AfterFault {
		return fmt.Sprintf("the service stayed unhealthy for %v after a fault, so chaosctl stops: %v", e.For, e.Err)
	}
	return fmt.Sprintf("the service is unhealthy, so no fault is injected: %v", e.Err)
}

func (e *UnhealthyError) Unwrap() error { return e.Err }

// Probe probes all nodes at the same time, and returns their problems by node.
func Probe(ctx context.Context, server Server, nodes []lab.Node) []error {
	problems := make([]error, len(nodes))
	var probes sync.WaitGroup
	for i, n := range nodes {
		probes.Go(func() {
			err := errors.New("it does not run")
			if n.Running() {
				err = checkHealth(ctx, server, n.Config())
			}
			if err != nil {
				problems[i] = nodeError(server, n.Config(), err)
			}
		})
	}
	probes.Wait()
	return problems
}

// checkHealth is Server.Health with the shown address in its error.
func checkHealth(ctx context.Context, server Server, n cluster.NodeConfig) error {
	err := server.Health(ctx, n)
	if err == nil {
		return nil
	}
	if text := strings.ReplaceAll(err.Error(), n.Address(), shownAddress(server, n)); text != err.Error() {
		return errors.New(text)
	}
	return err
}

// shownAddress replaces a forwarded address, which the user has never seen, by the container or pod and its own port.
func shownAddress(server Server, n cluster.NodeConfig) string {
	nodes := server.Attached().Nodes
	if n.Index >= len(nodes) || !nodes[n.Index].IsForwarded {
		return n.Address()
	}
	host, port, _ := net.SplitHostPort(nodes[n.Index].Address) // the description has checked it
	return net.JoinHostPort(cmp.Or(nodes[n.Index].Container, host), port)
}

func nodeError(server Server, n cluster.NodeConfig, err error) error {
	return fmt.Errorf("%s (%s): %w", n.Label(), shownAddress(server, n), err)
}

// Monitor probes a service until it is stopped. The service is healthy if all nodes pass the probe. During a fault, the nodes that it
// has hit may fail, as long as any node passes. A Monitor is safe for concurrent use.
type Monitor struct {
	server   Server
	nodes    []lab.Node
	patience time.Duration
	giveUp   func(*UnhealthyError)
	stop     context.CancelFunc
	done     chan struct{}
	now      chan struct{} // starts the next probe early

	mu       sync.Mutex // guards the fields below
	hit      []int
	hadFault bool
	failing  time.Time // since when the probe fails; zero if the last one passed
	passed   time.Time // when the last probe began that passed
	probed   chan struct{}
	err      *UnhealthyError
}

// Watch starts a monitor. If the service stays unhealthy for the time of patience, it calls giveUp and ends.
func Watch(ctx context.Context, server Server, nodes []lab.Node, patience time.Duration, giveUp func(*UnhealthyError)) *Monitor {
	ctx, stop := context.WithCancel(ctx)
	m := &Monitor{
		server: server, nodes: nodes, patience: patience, giveUp: giveUp,
		stop: stop, done: make(chan struct{}), now: make(chan struct{}, 1), probed: make(chan struct{}),
	}
	go m.run(ctx)
	return m
}

func (m *Monitor) run(ctx context.Context) {
	defer close(m.done)
	ticks := time.Tick(m.server.Attached().HealthInterval)
	for {
		began := time.Now()
		problems := Probe(ctx, m.server, m.nodes)
		if ctx.Err() != nil {
			return
		}
		if err := m.record(began, problems); err != nil {
			m.giveUp(err)
			return
		}
		select {
		case <-ticks:
		case <-m.now:
		case <-ctx.Done():
			return
		}
	}
}

// record returns an error once the service has been unhealthy for too long.
func (m *Monitor) record(began time.Time, problems []error) *UnhealthyError {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.probed)
	m.probed = make(chan struct{})
	var problem error
	for node, err := range problems {
		if !slices.Contains(m.hit, node) {
			problem = cmp.Or(problem, err)
		}
	}
	if !slices.Contains(problems, nil) {
		problem = cmp.Or(problem, problems[0])
	}
	switch {
	case problem == nil:
		m.failing, m.passed = time.Time{}, began
	case m.failing.IsZero(), slices.ContainsFunc(m.nodes, isPending):
		m.failing = began
	case began.Sub(m.failing) >= m.patience:
		m.err = &UnhealthyError{AfterFault: m.hadFault, For: m.patience, Err: problem}
	}
	return m.err
}

// Await returns once a probe has passed that began after the call. It returns an *UnhealthyError if the monitor gives up.
func (m *Monitor) Await(ctx context.Context) error {
	called := time.Now()
	wait.Notify(m.now)
	return m.await(ctx, called)
}

// Inject calls inject once the last probe has passed. The nodes that the fault hits may then fail until Healed.
func (m *Monitor) Inject(ctx context.Context, f fault.Fault, inject func() (fault.Injection, error)) (fault.Injection, error) {
	if err := m.await(ctx, time.Time{}); err != nil {
		return nil, err
	}
	if f.Spec.Steps { // it names its nodes only at its end
		for node := range m.nodes {
			m.excuse(node)
		}
	}
	injected, err := inject()
	if err == nil {
		m.excuse(injected.Window().Nodes...)
	}
	return injected, err
}

func (m *Monitor) await(ctx context.Context, after time.Time) error {
	for hasEnded := false; ; {
		m.mu.Lock()
		isHealthy, probed, err := m.failing.IsZero() && m.passed.After(after), m.probed, m.err
		m.mu.Unlock()
		switch {
		case err != nil:
			return err
		case isHealthy:
			return nil
		case hasEnded:
			return context.Canceled
		}
		select {
		case <-probed:
		case <-m.done:
			hasEnded = true
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (m *Monitor) excuse(nodes ...int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hit, m.hadFault = append(m.hit, nodes...), true
}

// Healed reports that no fault is active and no node is down. From now on, all nodes must pass again.
func (m *Monitor) Healed() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.hit) > 0 && !m.failing.IsZero() { // the service gets the full time to recover
		m.failing = time.Now()
	}
	m.hit = nil
}

// Stop ends the monitor. It can be called again.
func (m *Monitor) Stop() {
	m.stop()
	<-m.done
}
