// Package hostprobe proves the features of this machine by using each in a child process, which has the rights of a shard.
//
// A probe causes its own packet or system call and checks the effect. So its result does not depend on timing, and a busy host
// loses no fault.
package hostprobe

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/sandbox"
	"chaosctl/runner/event"
)

// timeout only ends a probe that hangs.
const timeout = 30 * time.Second

// Machine describes this machine without trying anything.
type Machine interface {
	lab.Host
	lab.LinuxHost
}

// Host is a feature.Prover that tries each feature once. It is safe for concurrent use.
type Host struct {
	Machine
	isSandboxed bool
	timeout     time.Duration

	mu      sync.Mutex // held during a probe
	results map[feature.Feature]error
}

// InSandbox returns the host of nodes that run in a sandbox.
func InSandbox(m Machine) *Host {
	h := WithoutSandbox(m)
	h.isSandboxed = true
	return h
}

// WithoutSandbox returns the host of nodes that are ordinary processes.
func WithoutSandbox(m Machine) *Host {
	return &Host{Machine: m, timeout: timeout, results: map[feature.Feature]error{}}
}

// Prove implements feature.Prover.
func (h *Host) Prove(ctx context.Context, f feature.Feature) error {
	p := probes()[f]
	if p.needsSandbox && !h.isSandboxed {
		return &feature.MissingError{Feature: f, Cause: "that needs a sandbox", Remedy: "run chaosctl doctor to see how to get one"}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if result, isKnown := h.results[f]; isKnown {
		return result
	}
	err := h.run(ctx, f, p)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		err = &feature.MissingError{Feature: f, Cause: strings.Join(strings.Fields(err.Error()), " "), Remedy: p.remedy}
	}
	h.results[f] = err
	return err
}

// run returns nil if no sandbox can be made. The check of the lab reports that once, and not for each feature.
func (h *Host) run(ctx context.Context, f feature.Feature, p probe) error {
	ctx, cancel := context.WithTimeoutCause(ctx, h.timeout, fmt.Errorf("no result within %v", h.timeout))
	defer cancel()
	o := child.Options{
		Executable: "/proc/self/exe", Program: probeProgram, Janitors: p.janitors,
		Sandboxed: h.isSandboxed, Marked: !h.isSandboxed,
	}
	running, err := child.Start(ctx, o, task{Feature: f, IsSandboxed: h.isSandboxed})
	if lacksSandbox(err) {
		return nil
	}
	if err != nil {
		return err
	}
	var failure error
	err = running.Events(func(e event.Event) { failure = errors.New(e.Error) })
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return errors.Join(failure, err)
}

func lacksSandbox(err error) bool {
	_, ok := errors.AsType[*sandbox.UnavailableError](err)
	return ok
}
