package faults_test

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

var errFake = errors.New("fake error")

func cancellable(t *testing.T) (context.Context, context.CancelFunc) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	return ctx, cancel
}

// fixedStates is a process that always shows the same thread states.
type fixedStates struct {
	lab.Process
	states string
}

func (p fixedStates) ThreadStates() ([]byte, error) { return []byte(p.states), nil }

// statesFunc is a process with a function for its thread states.
type statesFunc struct {
	lab.Process
	states func() ([]byte, error)
}

func (p statesFunc) ThreadStates() ([]byte, error) { return p.states() }

// unkillable is a process that ignores SIGKILL.
type unkillable struct{ lab.Process }

func (p unkillable) Signal(sig syscall.Signal) error {
	if sig == syscall.SIGKILL {
		return nil
	}
	return p.Process.Signal(sig)
}

// failingSignal is a process that fails to send one signal while fails is true.
type failingSignal struct {
	lab.Process
	signal syscall.Signal
	fails  *bool
}

func (p failingSignal) Signal(sig syscall.Signal) error {
	if sig == p.signal && *p.fails {
		return errFake
	}
	return p.Process.Signal(sig)
}

// onSignal is a process that calls a function after each signal.
type onSignal struct {
	lab.Process
	do func(syscall.Signal)
}

func (p onSignal) Signal(sig syscall.Signal) error {
	err := p.Process.Signal(sig)
	p.do(sig)
	return err
}

// onDrain calls a function before requests are drained.
type onDrain struct {
	fault.Requests
	do func()
}

func (r onDrain) Drain(ctx context.Context) (int, error) {
	r.do()
	return r.Requests.Drain(ctx)
}

// fakeCut is a network and its only cut.
type fakeCut struct {
	links         []lab.Link // of the last call
	probability   float64
	delay, jitter time.Duration
	cutErr        error
	dropped       []uint64 // results of successive calls of Packets
	droppedErr    error    // after these
	healErrs      []error  // results of successive calls of Heal; nil after these
}

func (c *fakeCut) Cut(_ context.Context, links []lab.Link) (lab.Impairment, error) {
	c.links = links
	return c, c.cutErr
}

func (c *fakeCut) Lose(ctx context.Context, links []lab.Link, probability float64) (lab.Impairment, error) {
	c.probability = probability
	return c.Cut(ctx, links)
}

func (c *fakeCut) Delay(ctx context.Context, links []lab.Link, delay, jitter time.Duration) (lab.Impairment, error) {
	c.delay, c.jitter = delay, jitter
	return c.Cut(ctx, links)
}

func (*fakeCut) Intercept(context.Context, int, interceptFunc) (func(context.Context) error, error) {
	return nil, errFake
}

func (c *fakeCut) Packets(context.Context) (uint64, error) {
	if len(c.dropped) == 0 {
		return 0, c.droppedErr
	}
	n := c.dropped[0]
	c.dropped = c.dropped[1:]
	return n, nil
}

func (c *fakeCut) Heal(context.Context) error {
	if len(c.healErrs) == 0 {
		return nil
	}
	err := c.healErrs[0]
	c.healErrs = c.healErrs[1:]
	return err
}
