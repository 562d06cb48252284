// Package sandboxlab is the lab on this host: each node has a network namespace in a sandbox, which ends with chaosctl.
package sandboxlab

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/hostprobe"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/silence"
	"chaosctl/internal/stdlib/each"
)

// Name is the name of the lab.
const Name = "sandbox"

// Kind returns the lab for a registry.
func Kind() lab.Kind {
	return lab.Kind{
		Name: Name,
		Capabilities: []lab.Capability{
			lab.Signals, lab.Programs, lab.Links, lab.Connections, lab.Commands, lab.LocalFiles, lab.LocalProcesses, lab.Ports, lab.Bandwidth, lab.Names,
			lab.Silence,
		},
		Host:      hostprobe.InSandbox(Host{}),
		Sandboxed: true,
		Check:     checkUntilAvailable(),
		Open: func(_ context.Context, nodes int) (lab.Lab, error) {
			if err := sandbox.Enter(); err != nil {
				return nil, err
			}
			keys, err := keyring.New(keyring.InFolder("/run/trust")) // /run ends with the sandbox
			if err != nil {
				return nil, err
			}
			built, err := sandbox.Build(nodes)
			if err != nil {
				return nil, err
			}
			return sandboxLab{network: built, outside: &sandbox.Outside{}, keyring: keys}, nil
		},
	}
}

// checkUntilAvailable returns sandbox.Available, but remembers a success. Both the choice of a lab and the preflight ask.
func checkUntilAvailable() func(context.Context) error {
	var isAvailable atomic.Bool
	return func(ctx context.Context) error {
		if isAvailable.Load() {
			return nil
		}
		err := sandbox.Available(ctx)
		isAvailable.Store(err == nil)
		return err
	}
}

// ProbeProgram returns the program that sandbox.Available starts. Its name looks like a flag, so that an executable that does not
// know it fails at once.
func ProbeProgram() cluster.Program {
	return cluster.Program{Name: "--sandbox-probe", Main: func(_ context.Context, _ []string, _ io.Reader, out io.Writer) error {
		if sandbox.Probe(out) != 0 {
			return errors.New("cannot write the result of the probe")
		}
		return nil
	}}
}

// New returns the lab of a sandbox's network.
func New(built *sandbox.Network) lab.Lab {
	return sandboxLab{network: built, outside: &sandbox.Outside{}}
}

type sandboxLab struct {
	network *sandbox.Network
	outside *sandbox.Outside
	keyring *keyring.Keyring // may be nil

	hasCaller   bool                              // see CallerHost
	callerNames *atomic.Pointer[sandbox.Resolver] // nil without a caller
}

func (l sandboxLab) Address(node int) string { return l.network.Address(node) }
func (l sandboxLab) Network() lab.Network {
	return network{l.network, l.network.Traffic().Stacking(), l.keyring}
}
func (l sandboxLab) Isolate(node int) error { return l.network.Isolate(node) }
func (l sandboxLab) Rejoin(node int) error  { return l.network.Rejoin(node) }
func (l sandboxLab) Close() error           { return l.network.Close() }

func (l sandboxLab) NewCluster(server cluster.Server, configs []cluster.NodeConfig, logDir string) (lab.Cluster, error) {
	confinement, err := Confine(server, configs, confine.Options{Outside: l.outside, IsOwn: isOwnAddress(server, len(configs))})
	if err != nil {
		return nil, err
	}
	l.network.ResolveOthersWith(l.withCallerNames(confinement.Resolve))
	c, err := l.newCluster(server, configs, logDir, confinement)
	if err != nil {
		return nil, errors.Join(err, confinement.Close())
	}
	return c, nil
}

func (l sandboxLab) newCluster(server cluster.Server, configs []cluster.NodeConfig, logDir string, confinement *confine.Cluster) (lab.Cluster, error) {
	var aliases [][]string
	if named, ok := server.(aliased); ok {
		aliases = named.Aliases()
	}
	facts := cluster.FactsOf(server)
	standIns := facts.StandIns
	needsNames := aliases != nil || len(standIns) > 0 // other nodes also work on a host that lets no name server be set
	hasRoles := facts.IsDescribed && len(configs) > 0 && configs[0].Roles.Of(0).Name != ""
	if (l.hasCaller || needsNames || hasRoles) && aliases == nil {
		aliases = roleNames(configs)
	}
	for node, s := range standIns {
		aliases[node] = slices.Concat(aliases[node], s.Names)
	}
	machine, aliases := l.placeUnits(WithKeyring(confinedMachine{l.network, confinement}, l.keyring, server, configs, l.hasCaller), len(configs), aliases)
	if err := l.network.Grow(len(aliases)); err != nil {
		return nil, err
	}
	for node := range configs {
		if err := l.network.Clear(node); err != nil {
			return nil, err
		}
	}
	if err := l.openLocalhosts(server, len(configs)); err != nil {
		return nil, err
	}
	runtime := NewRuntime(machine, max(len(configs), len(aliases)))
	runtime.silencer = l.network.Traffic().Silencer()
	nodes, err := cluster.New(server, runtime, configs, cluster.Options{LogDir: logDir})
	if err != nil {
		return nil, err
	}
	c := localCluster{Cluster: nodes, nodes: runtime.Nodes(nodes), confinement: confinement, silencer: runtime.silencer}
	c.stopNames = func() error { return nil }
	if aliases == nil {
		return c, nil
	}
	stopNames, err := l.network.ServeAliases(aliases)
	if err == nil {
		c.stopNames = stopNames
		c.closePorts, err = l.serveStandIns(standIns)
	}
	if err != nil && needsNames {
		return nil, errors.Join(err, c.Close(context.Background()))
	}
	return c, nil
}

// aliased is a cluster.Server whose nodes have further host names. Those of its jobs follow.
type aliased interface{ Aliases() [][]string }

type localCluster struct {
	*cluster.Cluster
	nodes       []lab.Node
	confinement *confine.Cluster
	silencer    silence.Silencer
	stopNames   func() error
	closePorts  func() // may be nil
}

func (c localCluster) Close(ctx context.Context) error {
	if c.closePorts != nil {
		defer c.closePorts()
	}
	return errors.Join(c.Cluster.Close(ctx), c.silencer.Reset(ctx), c.stopNames(), c.confinement.Close())
}

func (c localCluster) Nodes() []lab.Node { return c.nodes }

// Machine starts processes on this host, and knows their nodes. A *sandbox.Network is one.
type Machine interface {
	cluster.Runtime
	Owns(node, pid int) bool
	HostPID(pidfd int) (int, error)
}

// Runtime is a cluster.Runtime that changes the commands of nodes before it starts them.
type Runtime struct {
	Machine
	controls map[int]lifecycle.Controls
	silencer silence.Silencer // nil outside of a sandbox

	mu      sync.Mutex                // a supervisor may start a node at any time
	changes [][]func(*exec.Cmd) error // by node
}

// NewRuntime returns the runtime of a cluster.
func NewRuntime(machine Machine, nodes int) *Runtime {
	return &Runtime{Machine: machine, controls: map[int]lifecycle.Controls{}, changes: make([][]func(*exec.Cmd) error, nodes)}
}

// Nodes returns the nodes of the runtime's cluster for a lab.
func (r *Runtime) Nodes(c *cluster.Cluster) []lab.Node {
	return each.Map(c.Nodes(), func(n *cluster.Node) lab.Node { return node{n, r} })
}

// SetControls receives the controls of a node from its cluster.
func (r *Runtime) SetControls(node int, controls lifecycle.Controls) { r.controls[node] = controls }

// WrapCommand adds a function that changes the command of every start of a node. Call it before the first start.
func (r *Runtime) WrapCommand(node int, change func(*exec.Cmd) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changes[node] = append(r.changes[node], change)
}

// powerOn ends the silence of a node that has lost power.
func (r *Runtime) powerOn(ctx context.Context, node int) error {
	if r.silencer == nil {
		return nil
	}
	return r.silencer.Unmute(ctx, node)
}

// Start implements cluster.Runtime.
func (r *Runtime) Start(ctx context.Context, node int, cmd *exec.Cmd) error {
	if err := r.powerOn(ctx, node); err != nil { // a supervisor does not call the Start of a lab.Node
		return err
	}
	r.mu.Lock()
	changes := r.changes[node]
	r.mu.Unlock()
	for _, change := range changes {
		if err := change(cmd); err != nil {
			return err
		}
	}
	return r.Machine.Start(ctx, node, cmd)
}
