package attachlab

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/hosts/forward"
	"chaosctl/internal/stdlib/joined"
)

// record holds the original state of a node. It outlasts the clusters, so that every cycle restores the state before the first fault.
type record struct {
	attach.Node
	host          atomic.Pointer[agent.Agent]
	service       atomic.Pointer[agent.Service]
	hasSupervisor atomic.Bool

	// Only for a container:
	engine    engine
	placement atomic.Pointer[placement]
	forwarder *forward.Forwarder // nil if clients have their own way
	locating  sync.Mutex         // guards the time and the error of the last question to the engine
	located   time.Time
	unlocated error

	// Guarded by the control of the node:
	entry *agent.Entry // restores the node; nil before the first fault
	undo  agent.Undo   // its content
}

func newRecord(n attach.Node, patience time.Duration) *record {
	r, s := &record{Node: n}, agent.Service{
		PIDFile: n.PIDFile, Unit: n.Unit, Ports: n.Ports, Address: n.Address, Probe: n.Probe, Patience: patience, HasStop: n.Stop != nil,
	}
	if n.PIDs != nil {
		s.PIDs = &agent.Command{Args: n.PIDs, Dir: n.Dir, Env: n.Env}
	}
	r.service.Store(&s)
	return r
}

func (r *record) agent() *agent.Agent { return r.host.Load() }

// observe records how the node runs, unless a fault may have changed that, and adopts its processes.
func (n *node) observe(ctx context.Context) error {
	if n.engine != nil {
		if _, err := n.find(ctx); err != nil {
			return err
		}
	}
	if n.entry == nil {
		s := n.source()
		s.Probe = n.Probe
		s, err := n.agent().Observe(ctx, s)
		if err != nil {
			return err
		}
		n.service.Store(&s)
	}
	return n.adopt(ctx)
}

// restoring returns how to restore the node once some processes have ended. It first finishes their end: a node that is still shutting
// down would otherwise seem to need no start.
func (n *node) restoring(ending []agent.ProcessID) agent.Undo {
	s := n.service.Load()
	return agent.Undo{
		What: fmt.Sprintf("start %s (%s)", n.Name, n.Address), Signal: syscall.SIGTERM, Processes: ending,
		Service: s, Command: new(n.command(n.Node.Start)), Timeout: startTimeout + s.Patience,
	}
}

// journal replaces the entry of the node; control is held. The agent applies the last one at the end of its session.
func (n *node) journal(ctx context.Context, ending []agent.ProcessID) error {
	if n.Pod != nil { // the kubelet restores it
		return nil
	}
	undo := n.restoring(ending)
	entry, err := n.agent().Journal(ctx, undo)
	if err != nil {
		return err
	}
	former := n.entry
	if n.entry, n.undo = &entry, undo; former != nil {
		return former.Forget(ctx)
	}
	return nil
}

// disturb precedes every fault. It journals all nodes, because a fault may make any of them exit.
func (c *attachedCluster) disturb(ctx context.Context) error {
	if c.isDisturbed.Load() {
		return nil
	}
	err := joined.First(c.nodes, func(_ int, n *node) error {
		n.control.Lock()
		defer n.control.Unlock()
		if n.entry != nil {
			return nil
		}
		if !n.service.Load().Record.HasPort() { // it may have been starting, and has passed its health check since
			if err := n.observe(ctx); err != nil {
				return nodeError(n, err)
			}
		}
		return n.journal(ctx, nil)
	})
	c.isDisturbed.CompareAndSwap(false, err == nil)
	return err
}

// claimPorts holds the sockets of the node. Another description may reach it by another address or port.
func (n *node) claimPorts(ctx context.Context, holder string) error {
	err := n.findReach(ctx)
	if network := n.knownNetwork(); network.ID != "" { // other containers have the same ports
		return cmp.Or(err, n.agent().Claim(ctx, "container "+n.source().Container, holder))
	}
	for _, l := range n.knownNetwork().Listeners {
		if err == nil && !l.UDP {
			err = n.agent().Claim(ctx, l.Address.String(), holder)
		}
	}
	return err
}
