package plainlab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/owner"
	"chaosctl/internal/network/relay"
)

// noNode stands for the sender of a connection that no fault may hit.
const noNode = -1

type (
	dialFunc = func(context.Context) (*net.TCPConn, error)
	handler  = func(conn *net.TCPConn, to int, dial dialFunc)
)

// network is a lab.Network that can only intercept. It gets the connections that arrive at the relays, and tells their senders apart by
// the processes that have them open.
type network struct {
	machine *machine
	relays  *relays
	keyring *keyring.Keyring
	holders procs.HolderFinder

	// searching is held during a search for bypasses. A second one would skip the connections whose senders the first has not yet found.
	searching sync.Mutex
	inspected map[procs.Connection]bool // at the last search

	mu        sync.Mutex // guards the fields below
	configs   []cluster.NodeConfig
	handlers  map[int][]*handler // by sender, oldest first
	hasCaller bool               // its number follows those of the nodes
	isReached bool               // by the caller
	isRelayed map[int]bool       // by node: a connection has arrived at its relay
	bypasses  []lab.Link
}

func newNetwork(m *machine, r *relays) *network {
	n := &network{machine: m, relays: r, handlers: map[int][]*handler{}}
	r.handle = n.serve
	return n
}

func (n *network) caller() int { return len(n.machine.endpoints) }

// Keyring implements keyring.Provider.
func (n *network) Keyring() *keyring.Keyring { return n.keyring }

func (n *network) isCalled() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hasCaller
}

// adopt returns the configurations for the nodes of a new cluster. Intercept fills in their relays.
func (n *network) adopt(configs []cluster.NodeConfig) []cluster.NodeConfig {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.configs = slices.Clone(configs)
	for i := range n.configs {
		n.configs[i].SharesHost = true
		n.configs[i].Relays = make([]string, len(configs))
		if n.machine.endpoints[i].AdvertisesAddress { // the node keeps that address, whether or not a caller is intercepted later
			n.configs[i].Advertised = n.relays.own[i].String()
			n.relays.activate()
		}
	}
	n.bypasses = nil
	n.isRelayed = map[int]bool{}
	return n.configs
}

// Intercept implements lab.Network. It must precede the first start of the node. Nodes that can replace each other stay connected
// directly, because they often identify each other by their addresses.
func (n *network) Intercept(_ context.Context, node int, handle handler) (stop func(context.Context) error, err error) {
	n.relays.activate()
	n.mu.Lock()
	defer n.mu.Unlock()
	if node < len(n.configs) {
		config := n.configs[node]
		for other := range config.Relays {
			if !config.Roles.Of(node).CanReplace(config.Roles.Of(other)) {
				config.Relays[other] = n.relays.own[other].String()
			}
		}
	}
	n.handlers[node] = append(n.handlers[node], &handle)
	return func(context.Context) error {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.handlers[node] = slices.DeleteFunc(slices.Clone(n.handlers[node]), func(h *handler) bool { return h == &handle })
		return nil
	}, nil
}

// serve leads a connection at a relay through the handlers of its sender.
func (n *network) serve(conn *net.TCPConn, to int, target netip.AddrPort) {
	if !n.admitsTo(conn, to) {
		relay.Reset(conn)
		return
	}
	from := n.senderOf(conn)
	n.mu.Lock()
	handlers := n.handlers[from]
	n.isRelayed[to] = true
	n.mu.Unlock()
	if from == n.caller() {
		n.noteContact()
	}
	pass(conn, to, handlers, func(ctx context.Context) (*net.TCPConn, error) {
		return new(net.Dialer).DialTCP(ctx, "tcp4", netip.AddrPort{}, target)
	})
}

// admits reports whether a connection comes from this user or root, or from the program of a node that has become another user, as the
// workers of nginx do. A mark alone does not prove that, because every user can set it.
func (n *network) admits(conn net.Conn) bool {
	if owner.Admits(conn) {
		return true
	}
	peer, isOpen := owner.PeerOf(conn)
	if !isOpen {
		return false
	}
	_, isOwn := n.holders.Find(peer, func(pid int) bool {
		return n.machine.nodeOf(pid) != noNode && !isInOwnSession(pid) && slices.Contains(procs.Lineage(pid), os.Getpid())
	})
	return isOwn
}

// admitsTo also admits a sender that has already closed its socket, and so has no user, if the node itself admits everybody. It may
// have written a message that needs no response.
func (n *network) admitsTo(conn net.Conn, node int) bool {
	if n.admits(conn) {
		return true
	}
	_, isOpen := owner.PeerOf(conn)
	e := n.machine.endpoints[node]
	return !isOpen && !e.isPrivate() && !e.ChecksUsers
}

// senderOf takes every process that belongs to no node for the caller, which may be a browser or a test runner outside chaosctl.
func (n *network) senderOf(conn *net.TCPConn) int {
	if peer, isOpen := owner.PeerOf(conn); isOpen {
		if pid, isFound := n.holders.Find(peer, func(pid int) bool { return n.machine.nodeOf(pid) != noNode }); isFound {
			return n.machine.nodeOf(pid)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.hasCaller {
		return n.caller()
	}
	return noNode
}

// pass gives a connection to the first handler, whose own connection goes to the next one.
func pass(conn *net.TCPConn, to int, handlers []*handler, dial dialFunc) {
	switch len(handlers) {
	case 0:
		server, err := dial(context.Background())
		if err != nil {
			relay.Reset(conn)
			return
		}
		relay.Join(conn, server)
	case 1:
		(*handlers[0])(conn, to, dial)
	default:
		(*handlers[0])(conn, to, func(ctx context.Context) (*net.TCPConn, error) {
			near, far, err := relay.Pair(ctx)
			if err == nil {
				go pass(far, to, handlers[1:], dial)
			}
			return near, err
		})
	}
}

func unsupported() (lab.Impairment, error) {
	return nil, fmt.Errorf("the plain lab cannot %s: %w", lab.Links, errors.ErrUnsupported)
}

func (*network) Cut(context.Context, []lab.Link) (lab.Impairment, error) { return unsupported() }

func (*network) Lose(context.Context, []lab.Link, float64) (lab.Impairment, error) {
	return unsupported()
}

func (*network) Delay(context.Context, []lab.Link, time.Duration, time.Duration) (lab.Impairment, error) {
	return unsupported()
}
