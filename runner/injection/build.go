package injection

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"sync"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
)

// Blueprint describes a cluster and its harness.
type Blueprint struct {
	Lab     lab.Lab
	Server  cluster.Server
	Configs []cluster.NodeConfig
	LogDir  string // for the output of the nodes; may be empty

	Program, NextProgram string // as in fault.Setup

	Control callhook.Control // as in callhook.Cluster
	Disk    string           // likewise

	// Caller is a further node in the network of the lab, which has no process. Only faults that SeesCaller accepts get it. It may be nil.
	Caller *cluster.NodeConfig
}

// Build creates the nodes of a cluster and their harness, and starts nothing. The harness must be closed or released.
func Build(b Blueprint) (*Harness, error) {
	nodes, err := b.Lab.NewCluster(b.Server, b.Configs, b.LogDir)
	if err != nil {
		return nil, err
	}
	h := &Harness{Cluster: nodes, blueprint: b, closed: make(chan struct{}), kills: map[int][]cluster.Exit{}}
	h.close = sync.OnceFunc(func() { close(h.closed) })
	h.Hooks, _ = fault.Once(fault.Setup{Shared: &h.shared}, callhook.Key{}, callhook.Builder(h.addCleanup)) // it cannot fail
	h.Hooks.Control = b.Control
	h.Hooks.Disk = b.Disk
	h.Hooks.Guard, _ = cluster.FactsOf(b.Server).Confinement.(diskcalls.Guard)
	h.addCleanup(h.undo)
	return h, nil
}

func (h *Harness) addCleanup(step func(context.Context) error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cleanups = append(h.cleanups, step)
}

// Release removes all that faults have prepared or left behind. Nodes that the lab has started must have ended. It can be called again.
func (h *Harness) Release(ctx context.Context) (err error) {
	h.mu.Lock()
	steps := h.cleanups
	h.cleanups = nil
	h.mu.Unlock()
	for _, step := range slices.Backward(steps) {
		err = errors.Join(err, step(ctx))
	}
	return err
}

// Close kills the nodes, and then calls Release.
func (h *Harness) Close(ctx context.Context) error {
	return errors.Join(h.Cluster.Close(ctx), h.Release(ctx))
}

// IsUpgrade reports whether a fault replaces the program of nodes.
func IsUpgrade(f fault.Fault) bool { return slices.Contains(f.Spec.Needs.System, system.NextProgram) }

// PreparationOrder compares faults for a stable sort. An upgrade must see the command of a node before other faults wrap it.
func PreparationOrder(a, b fault.Fault) int {
	switch {
	case IsUpgrade(a) == IsUpgrade(b):
		return 0
	case IsUpgrade(a):
		return -1
	}
	return 1
}

// Prepare sets up the cluster for a fault before its nodes start, and returns the fault for this cluster.
func (h *Harness) Prepare(ctx context.Context, f fault.Fault) (fault.Fault, error) {
	return prepare(ctx, f, h.setup(SeesCaller(f)))
}

// PrepareRunning is Prepare after the start of the nodes. It fails unless earlier calls of Prepare have set up all that the fault needs.
func (h *Harness) PrepareRunning(ctx context.Context, f fault.Fault) (fault.Fault, error) {
	setup := h.setup(SeesCaller(f))
	setup.Running = true
	wraps := false
	for i := range setup.Nodes {
		setup.Nodes[i].WrapCommand = func(func(*exec.Cmd) error) { wraps = true }
	}
	prepared, err := prepare(ctx, f, setup)
	if err == nil && wraps {
		return fault.Fault{}, &fault.UnsupportedError{
			Fault: f.Spec.Name, Reason: "it changes how nodes start, and they run already", Remedy: "let its Prepare wrap their commands in fault.Once",
		}
	}
	return prepared, err
}

func prepare(ctx context.Context, f fault.Fault, setup fault.Setup) (fault.Fault, error) {
	prepared, err := guard(ctx, "Prepare", func() (fault.Fault, error) { return f.Prepare(ctx, setup) })
	if err != nil {
		return fault.Fault{}, fmt.Errorf("prepare %v: %w", f, err)
	}
	return prepared, nil
}

func (h *Harness) setup(withCaller bool) fault.Setup {
	b := h.blueprint
	setup := fault.Setup{Network: b.Lab.Network(), Cleanup: h.addCleanup, Shared: &h.shared, Program: b.Program, NextProgram: b.NextProgram}
	for _, n := range h.members(withCaller) {
		setup.Nodes = append(setup.Nodes, fault.NodeSetup{Dir: n.Config().Dir, WrapCommand: n.WrapCommand})
	}
	return setup
}

func (h *Harness) members(withCaller bool) []lab.Node {
	if !withCaller || h.blueprint.Caller == nil {
		return h.Cluster.Nodes()
	}
	return append(slices.Clone(h.Cluster.Nodes()), callerNode{*h.blueprint.Caller})
}

// Proxy returns the proxy between the nodes, which faults share with the profile. The first call must precede their start.
func (h *Harness) Proxy(ctx context.Context) (*proxy.Proxy, error) {
	return proxy.Of(ctx, h.setup(true), fault.PortSet{})
}

// RunningProxy is Proxy after the start of the nodes. It returns nil if they have none.
func (h *Harness) RunningProxy(ctx context.Context) *proxy.Proxy {
	p, _ := proxy.Of(ctx, fault.Setup{Shared: &h.shared, Running: true}, fault.PortSet{})
	return p
}
