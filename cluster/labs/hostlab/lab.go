package hostlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/joined"
)

// hostLab implements lab.Lab and lab.Remote.
type hostLab struct {
	options Options
	hosts   []*host      // each once
	places  []*place     // by node
	local   *agent.Agent // guards the open ports from the users of this machine; may be nil
	lost    <-chan struct{}
	lose    context.CancelCauseFunc
	cause   func() error

	mu         sync.Mutex // guards the fields below
	clusters   int
	nodes      []*node // of the latest cluster
	isolations map[int]*impairment
	cuts       map[*impairment]bool          // that are active
	latest     map[string]*agent.Impairments // by links and effect
	described  map[string]func() (filetree.File, error)
}

// host is one machine of the lab.
type host struct {
	*agent.Agent
	noFirewall, noIPv6Firewall func() error // why it cannot drop packets
	secrets                    secret.Sources

	mu       sync.Mutex        // guards the fields below, and is held while they are filled
	programs map[string]string // paths on the host by those here
	shipped  map[string]error  // the results of copying folders and files of descriptions
	absent   map[string]bool   // paths in such folders that this machine did not have
}

// place is where one node runs.
type place struct {
	*host
	address netip.Addr
	// group tells the sockets of the node from those of other nodes and of the clients on the same host. It is 0 if there are none.
	group uint32
}

// firstGroup is in a range that neither Debian nor systemd assigns.
const firstGroup = 0xed01

// nodesGroup may read the copies of folders, and connect to the ports that have no password. Only the commands of nodes are in it.
const nodesGroup = firstGroup - 1

func open(ctx context.Context, o Options, targets []target, nodes int) (*hostLab, error) {
	l, err := connect(ctx, o, targets, nodes)
	if err != nil {
		return nil, err
	}
	if err = l.prepare(ctx); err == nil {
		err = l.tagConnections(ctx)
	}
	if err != nil {
		_ = l.Close() // the first error explains it
		return nil, err
	}
	return l, nil
}

// connect starts the agents that some nodes need.
func connect(ctx context.Context, o Options, targets []target, nodes int) (*hostLab, error) {
	var destinations []string
	for i := range nodes {
		destinations = append(destinations, targets[i%len(targets)].destination)
	}
	agents, err := agent.RemoteAll(ctx, destinations, o.Agents)
	if err != nil {
		return nil, err
	}
	alive, lose := context.WithCancelCause(context.Background())
	l := &hostLab{
		options: o, lost: alive.Done(), lose: lose, cause: func() error { return context.Cause(alive) },
		isolations: map[int]*impairment{}, cuts: map[*impairment]bool{}, latest: map[string]*agent.Impairments{},
		described: map[string]func() (filetree.File, error){},
	}
	for i, a := range agents {
		address := cmp.Or(targets[i%len(targets)].address, a.Control.Server.Addr())
		l.places = append(l.places, &place{host: l.adopt(a), address: address})
	}
	return l, nil
}

// adopt returns the host of an agent. Two names of one machine share the first agent.
func (l *hostLab) adopt(a *agent.Agent) *host {
	for _, h := range l.hosts {
		if h.Identity == a.Identity {
			if h.Agent != a {
				_ = a.Close() // it has done nothing
			}
			return h
		}
	}
	h := &host{Agent: a, secrets: l.options.Secrets, programs: map[string]string{}, shipped: map[string]error{}, absent: map[string]bool{}}
	h.noFirewall, h.noIPv6Firewall = h.rehearsal(false), h.rehearsal(true)
	l.hosts = append(l.hosts, h)
	go func() {
		if <-a.Done(); a.Err() != nil {
			l.lose(a.Err())
		}
	}()
	return h
}

func (h *host) rehearsal(ipv6 bool) func() error {
	return sync.OnceValue(func() error {
		_, err := h.RehearseRules(context.Background(), agent.Rehearsal{IPv6: ipv6})
		return err
	})
}

// prepare returns an error unless the hosts are free, and nodes and clients can reach each other. It copies the program of the system.
func (l *hostLab) prepare(ctx context.Context) error {
	err := joined.First(l.hosts, func(_ int, h *host) error {
		if err := h.Reserve(ctx); err != nil {
			return err
		}
		_, err := h.HealAbandoned(ctx)
		return err
	})
	if err == nil {
		err = joined.First(l.places, func(node int, p *place) error {
			return cmp.Or(l.findRoutes(ctx, node, p), l.checkPortsAreFree(ctx, node, p))
		})
	}
	var ofClients []netip.Addr
	if err == nil {
		ofClients, err = l.findClientSources(ctx)
	}
	if err == nil {
		l.assignGroups(ofClients)
		err = l.restrictOpenPorts(ctx, ofClients)
	}
	if err == nil {
		err = l.keepOtherUsersOut(ctx)
	}
	for _, program := range l.options.Programs {
		if err == nil {
			err = joined.First(l.hosts, func(_ int, h *host) error {
				_, err := l.program(ctx, h, program, program)
				return err
			})
		}
	}
	return err
}

const howToChooseAddress = "name the address for its nodes, as in --hosts %s=ADDRESS"

func (l *hostLab) findRoutes(ctx context.Context, node int, p *place) error {
	if !p.address.IsLoopback() && !slices.Contains(p.Addresses, p.address.WithZone("")) {
		return fmt.Errorf("host %s has no address %v, only %v: "+howToChooseAddress, p.Name, p.address, p.Addresses, p.Name)
	}
	if p.address.IsLoopback() && l.options.Agents.SSH.Dial == nil && !p.IsThisHost() {
		return fmt.Errorf("host %s is reached at its loopback address, which clients cannot use: "+howToChooseAddress, p.Name, p.Name)
	}
	for other, peer := range l.places {
		if other == node {
			continue
		}
		if peer.address.Is4() != p.address.Is4() {
			return fmt.Errorf("hosts %s and %s mix IPv4 and IPv6: "+howToChooseAddress, p.Name, peer.Name, peer.Name)
		}
		if _, err := p.Source(ctx, peer.address); err != nil {
			return fmt.Errorf("%w, where host %s is: "+howToChooseAddress, err, peer.Name, peer.Name)
		}
	}
	return nil
}

// checkPortsAreFree keeps the workload and the rules away from a service that the host runs already.
func (l *hostLab) checkPortsAreFree(ctx context.Context, node int, p *place) error {
	ports := slices.Clone(l.options.openPorts(node))
	if l.options.Port != nil {
		ports = append(ports, l.options.Port(node))
	}
	listeners, err := p.Listeners(ctx)
	for _, other := range listeners {
		port := int(other.Address.Port())
		if a := other.Address.Addr(); !other.UDP && slices.Contains(ports, port) && (a.IsUnspecified() || a == p.address) {
			return fmt.Errorf("host %s: another program listens on port %d, which node %d needs: stop it, or use another host", p.Name, port, node)
		}
	}
	return err
}

// findClientSources returns, by node, the address from which this machine connects to it.
func (l *hostLab) findClientSources(ctx context.Context) ([]netip.Addr, error) {
	dial := l.options.Agents.SSH.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	var ofClients []netip.Addr
	for _, p := range l.places {
		source, err := agent.SourceTo(ctx, dial, p.address)
		if err != nil {
			return nil, fmt.Errorf("host %s: clients connect to nodes directly, not through SSH, but this machine has %w", p.Name, err)
		}
		ofClients = append(ofClients, source)
	}
	return ofClients, nil
}

// assignGroups finds the nodes that their host alone does not identify.
func (l *hostLab) assignGroups(ofClients []netip.Addr) {
	for i, p := range l.places {
		hasClients := slices.ContainsFunc(ofClients, func(a netip.Addr) bool { return a == p.address || slices.Contains(p.Addresses, a) })
		if hasClients || slices.ContainsFunc(l.places, func(q *place) bool { return q != p && q.host == p.host }) {
			p.group = firstGroup + uint32(i)
		}
	}
}

func (l *hostLab) Address(node int) string { return l.places[node].address.String() }
func (l *hostLab) Network() lab.Network    { return network{lab: l} }

// Lost implements lab.Remote.
func (l *hostLab) Lost() <-chan struct{} { return l.lost }

// Err implements lab.Remote.
func (l *hostLab) Err() error {
	for _, h := range l.hosts {
		if err := h.Err(); err != nil {
			l.lose(err) // sooner than its watcher
		}
	}
	return l.cause()
}

// Close does not report a lost host: Err does, and that host heals itself.
func (l *hostLab) Close() error {
	err := joined.First(l.hosts, func(_ int, h *host) error { return ignoreLoss(h.Close()) })
	if l.local != nil { // last, because the nodes have ended by now
		err = errors.Join(err, ignoreLoss(l.local.Close()))
	}
	return err
}

func ignoreLoss(err error) error {
	if _, isLost := errors.AsType[*agent.LostError](err); isLost {
		return nil
	}
	return err
}

// stepTimeout bounds the methods of lab.Lab that have no context.
const stepTimeout = time.Minute
