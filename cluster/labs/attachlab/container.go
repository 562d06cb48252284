package attachlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/hosts/docker"
	"chaosctl/cluster/hosts/forward"
	"chaosctl/internal/stdlib/wait"
)

// locateInterval is the time between two questions to an engine about a container that does not run.
const locateInterval = 300 * time.Millisecond

// engine knows the container of one node. Faults do not go through it: the agent acts on the processes, as on those of any node.
type engine interface {
	locate(ctx context.Context) (placement, error)
	// followLog copies the output of a run until that or ctx ends. It begins with the run if its age is given, or else now.
	followLog(ctx context.Context, age time.Duration, out io.Writer) error
}

// placement says where the latest run of a container is. That may have ended.
type placement struct {
	host      *agent.Agent
	id        string
	endedID   string // of the latest run that has ended, if each has its own
	published []int  // ports of the host that lead to it
	mustRun   error  // why it would not return after its end
}

type dockerEngine struct {
	docker.Client
	host *agent.Agent
	name string
}

func dockerEnv(n attach.Node) []string {
	if isLocal(n) {
		return docker.UserEnv()
	}
	return nil
}

func (d dockerEngine) locate(ctx context.Context) (placement, error) {
	if !d.host.IsRoot {
		return placement{}, errors.New("only root can act on containers: run chaosctl with sudo")
	}
	found, err := d.Inspect(ctx, d.name)
	if err != nil {
		return placement{}, err
	}
	if c := found[0]; c.Name != d.name && len(d.name) < 12 { // Docker would take db1 as the beginning of any id
		return placement{}, fmt.Errorf("no container has the name %s", d.name)
	}
	if found[0].State.Paused { // its ports still accept connections, so it may pass the health check
		return placement{}, fmt.Errorf("the container %s is paused: run docker unpause %[1]s", d.name)
	}
	p := placement{host: d.host, id: found[0].ID, published: found[0].PublishedPorts()}
	if found[0].HostConfig.AutoRemove {
		p.mustRun = fmt.Errorf("%s was started with --rm, so its end would remove it with its data", d.name)
	}
	return p, nil
}

func (d dockerEngine) followLog(ctx context.Context, age time.Duration, out io.Writer) error {
	return d.FollowLog(ctx, d.name, age, out)
}

// relocate asks the engine where the container is, unless it has just done so.
func (r *record) relocate(ctx context.Context) error {
	r.locating.Lock()
	defer r.locating.Unlock()
	if time.Since(r.located) < locateInterval {
		return r.unlocated
	}
	p, err := r.engine.locate(ctx)
	if r.located, r.unlocated = time.Now(), err; err == nil {
		r.placement.Store(&p)
		r.host.Store(p.host)
	}
	return err
}

// source returns the service for the agent, with the latest id of its container.
func (r *record) source() agent.Service {
	s := *r.service.Load()
	if p := r.placement.Load(); p != nil {
		s.Container = p.id
	}
	return s
}

// find returns the processes of the node. A container may have been replaced, also by one on another machine.
func (r *record) find(ctx context.Context) ([]agent.ProcessID, error) {
	ids, err := r.agent().Find(ctx, r.source())
	if err == nil || r.engine == nil {
		return ids, err
	}
	former := r.source().Container
	if failure := r.relocate(ctx); failure != nil || r.source().Container == former {
		return nil, cmp.Or(failure, err)
	}
	return r.agent().Find(ctx, r.source())
}

// routes lead to the ports on which the container listens. They begin in its own network, so no fault of the network hits clients.
func (r *record) routes(ctx context.Context) map[int]forward.Route {
	host, routes := r.agent(), map[int]forward.Route{}
	ids, err := host.Find(ctx, r.source())
	if err != nil {
		return nil
	}
	network, _ := host.NetworkOf(ctx, ids) // then it has no listeners
	for _, l := range slices.Backward(network.Listeners) {
		to := l.Address
		if to.Addr().IsUnspecified() {
			to = netip.AddrPortFrom(loopbackFor(to.Addr(), network.Addresses), to.Port())
		}
		if !l.UDP {
			routes[int(to.Port())] = func(ctx context.Context, conn *net.TCPConn) error {
				socket, err := host.DialIn(ctx, network.Process, to)
				if err == nil {
					socket.Relay(ctx, conn)
				}
				return err
			}
		}
	}
	return routes
}

// loopbackFor takes IPv4 for a socket of IPv6 if the container has that switched off.
func loopbackFor(bound netip.Addr, own []netip.Addr) netip.Addr {
	if bound.Is6() && slices.Contains(own, netip.IPv6Loopback()) {
		return netip.IPv6Loopback()
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

// followRun moves the clients, the log and the faults of the network to a new run of a container, and away from it at its end.
func (n *node) followRun(ctx context.Context, p *process, isRestart bool) {
	if n.forwarder != nil {
		n.forwarder.Hurry()
	}
	if n.Node.Log == "" && n.cluster.logDir != "" {
		var age time.Duration
		if isRestart {
			age = time.Since(p.started) + findInterval
		}
		n.cluster.watchers.Go(func() { _ = n.engine.followLog(ctx, age, &n.log.stream) }) // an engine may keep no logs
	}
	if isRestart {
		n.cluster.lab.moveImpairments(ctx)
	}
	if wait.For(ctx, p.exited) {
		n.cluster.lab.moveImpairments(ctx)
	}
}
