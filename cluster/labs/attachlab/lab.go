// Package attachlab is the lab of a service that runs already. It acts through one agent per host, also on this one, so that the
// agents' journals start stopped nodes and remove rules if chaosctl cannot. It has no way to change the files of a node.
package attachlab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/joined"
)

// Kind returns the lab of a service for a registry.
func Kind(service *attach.Service, options agent.Options) lab.Kind {
	k := lab.Kind{
		Name: "attach", Attached: len(service.Nodes),
		Capabilities: []lab.Capability{lab.Signals, lab.Commands, lab.Links, lab.Ports},
		Host:         &hosts{service: service, options: options, programs: map[string]error{}},
		Open:         func(ctx context.Context, _ int) (lab.Lab, error) { return open(ctx, service, options, connect) },
	}
	if service.Kubernetes != nil { // a command would run as root on a machine that other services share
		k.Name, k.Capabilities = "attach to Kubernetes", []lab.Capability{lab.Signals, lab.Links, lab.Ports}
	} else if os.Geteuid() != 0 && slices.ContainsFunc(service.Nodes, isLocal) { // on other hosts, sudo makes the agent root
		k.Name, k.Capabilities = "attach without root", []lab.Capability{lab.Signals, lab.Commands}
	}
	return k
}

func isLocal(n attach.Node) bool { return n.Host == "" }

// connector returns the agent of each node.
type connector func(context.Context, *attach.Service, agent.Options) ([]*agent.Agent, error)

// connect is the connector for real hosts. Nodes on one host share an agent.
func connect(ctx context.Context, service *attach.Service, options agent.Options) ([]*agent.Agent, error) {
	var names []string
	for _, n := range service.Nodes {
		if !isLocal(n) {
			names = append(names, n.Host)
		}
	}
	remote, err := agent.RemoteAll(ctx, names, options)
	if err != nil {
		return nil, err
	}
	var local *agent.Agent
	if len(names) < len(service.Nodes) {
		if local, err = agent.Local(ctx, options); err != nil {
			return nil, errors.Join(err, agent.CloseAll(remote))
		}
	}
	agents := make([]*agent.Agent, len(service.Nodes))
	for i, n := range service.Nodes {
		if agents[i] = local; !isLocal(n) {
			agents[i] = remote[slices.Index(names, n.Host)]
		}
		// Two names of one host need one filter, because a packet passes only the first.
		if same := slices.IndexFunc(agents[:i], func(a *agent.Agent) bool { return a.Identity == agents[i].Identity }); same >= 0 && agents[same].IsRoot {
			agents[i] = agents[same]
		}
	}
	unused := slices.DeleteFunc(append(remote, local), func(a *agent.Agent) bool { return slices.Contains(agents, a) })
	_ = agent.CloseAll(unused) // they have done nothing
	return agents, nil
}

// attachedLab implements lab.Lab, lab.Remote and attach.Inspector.
type attachedLab struct {
	*machines
	service   *attach.Service
	records   []*record // by node
	holder    string    // empty for a survey
	rehearsal func() error
	nodes     []*node  // of the newest cluster
	active    sync.Map // its keys are the impairments that are not healed

	mu     sync.Mutex                    // guards latest
	latest map[string]*agent.Impairments // by effect
}

// OnlySurvey implements attach.Inspector.
func (l *attachedLab) OnlySurvey() { l.holder = "" }

// HealAbandoned implements attach.Inspector.
func (l *attachedLab) HealAbandoned(ctx context.Context) error {
	return joined.First(l.hosts(), func(_ int, a *agent.Agent) error {
		_, err := a.HealAbandoned(ctx)
		return err
	})
}

// Limit implements attach.Limiter.
func (l *attachedLab) Limit(ctx context.Context, limit time.Duration) error {
	return joined.First(l.hosts(), func(_ int, a *agent.Agent) error { return a.Limit(ctx, limit) })
}

// Close does not report a lost host: Err does, and that host heals itself.
func (l *attachedLab) Close() error {
	defer l.watchers.Wait()
	for _, r := range l.records {
		if r.forwarder != nil {
			r.forwarder.Close()
		}
	}
	return joined.First(l.hosts(), func(_ int, a *agent.Agent) error {
		if err := a.Close(); err != nil && a.Err() == nil {
			node := max(0, slices.IndexFunc(l.records, func(r *record) bool { return r.agent() == a }))
			return &fault.UnhealedError{
				Fault: "stop", Nodes: []int{node}, Err: err, Remedy: "correct the cause and run " + a.HealCommand(),
			}
		}
		return nil
	})
}

func (l *attachedLab) Address(node int) string {
	r := l.records[node]
	if r.forwarder == nil {
		return r.Address
	}
	_, text, _ := net.SplitHostPort(r.Address)
	port, _ := strconv.Atoi(text) // the description has checked it
	return r.forwarder.Address(port).String()
}

func (l *attachedLab) Network() lab.Network { return network{lab: l} }
func (l *attachedLab) Isolate(int) error    { return errors.ErrUnsupported }
func (l *attachedLab) Rejoin(int) error     { return nil }

// Reaches implements lab.Lab. No packet can be sent in the name of a foreign process.
func (l *attachedLab) Reaches(context.Context, lab.Link) (bool, error) {
	return false, errors.New("the links of an existing service cannot be probed")
}

// NewCluster implements lab.Lab.
func (l *attachedLab) NewCluster(server cluster.Server, configs []cluster.NodeConfig, logDir string) (lab.Cluster, error) {
	if attach.Of(server) == nil {
		return nil, errors.New("this lab has only the nodes of its description, and starts no others")
	}
	c := &attachedCluster{lab: l, logDir: logDir, holder: l.holder}
	c.watching, c.stopWatching = context.WithCancel(context.Background())
	for i, config := range configs {
		config.HasRun = true
		c.nodes = append(c.nodes, &node{record: l.records[i], cluster: c, server: server, config: config})
	}
	l.nodes = c.nodes
	return c, nil
}

// Machine implements attach.Inspector.
func (l *attachedLab) Machine(node int) string { return l.records[node].agent().Name }

// Processes implements attach.Inspector.
func (l *attachedLab) Processes(ctx context.Context, node int) ([]attach.Process, error) {
	n := l.nodes[node]
	found := []attach.Process{}
	if n.missing != nil {
		return found, n.missing
	}
	all, err := n.agent().Inspect(ctx, n.Newest().known()...)
	for _, p := range all {
		found = append(found, attach.Process{PID: p.PID, Program: p.Args[0]})
	}
	return found, err
}

// CheckSignals implements attach.Inspector.
func (l *attachedLab) CheckSignals(ctx context.Context, node int) error {
	n := l.nodes[node]
	if err := n.agent().Signal(ctx, 0, n.Newest().known()...); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return unsupported("run chaosctl as root, or as the user of the service", "node %d: %v", node, err)
	}
	if p := n.placement.Load(); p != nil && p.mustRun != nil {
		return unsupported("use faults of the network", "node %d: %v", node, p.mustRun)
	}
	if n.Pod != nil {
		return nil
	}
	for _, command := range [][]string{n.Stop, n.Node.Start} {
		if len(command) > 0 {
			if err := findProgram(ctx, n.agent(), n.command(command), command[0]); err != nil {
				return unsupported("correct stop and start under attach", "node %d cannot be stopped and started: %v", node, err)
			}
		}
	}
	if err := n.agent().RehearseStart(ctx, n.restoring(nil)); err != nil {
		return unsupported("run chaosctl as root, and check user, dir and start under attach", "node %d cannot be started as it runs now: %v", node, err)
	}
	return nil
}

func nodeError(n *node, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s (%s): %w", n.config.Label(), n.Address, err)
}
