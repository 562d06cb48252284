package hostlab

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/internal/network/relay"
)

type dialFunc = func(context.Context) (*net.TCPConn, error)

// interception redirects the connections of one node to its agent. They reach the handlers, and from there the other node, through the
// control connection, so that hosts need no further open port.
type interception struct {
	node *node
	rule *agent.Impairment
	end  context.CancelFunc
	work sync.WaitGroup

	mu     sync.Mutex // guards layers
	layers []*layer   // a connection passes them in this order
}

type layer struct {
	only   []lab.PortRange
	handle func(*net.TCPConn, int, dialFunc)
}

// interceptedGroup returns the group that selects the connections of a node, and not those that its agent opens for it.
func interceptedGroup(node int) uint32 { return firstGroup + 2*maxHosts + uint32(node) }

// Intercept implements lab.Network. It affects the runs of the node that start later.
func (n network) Intercept(ctx context.Context, index int, handle func(*net.TCPConn, int, dialFunc)) (func(context.Context) error, error) {
	nodes := n.lab.currentNodes()
	if index < 0 || index >= len(nodes) {
		return nil, fmt.Errorf("a cluster of %d nodes has no node %d", len(nodes), index)
	}
	member := nodes[index]
	i := member.interception.Load()
	if i == nil {
		i = &interception{node: member}
		if err := i.start(ctx, nodes); err != nil {
			return nil, fmt.Errorf("intercept the connections of node %d: %w", index, err)
		}
		member.interception.Store(i)
	}
	added := &layer{n.only, handle}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.layers = append(i.layers, added)
	return func(ctx context.Context) error { return i.remove(ctx, added) }, nil
}

func (i *interception) start(ctx context.Context, nodes []*node) error {
	own, loopback := i.node, netip.IPv6Loopback()
	if own.address.Is4() {
		loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	listener, port, err := own.Listen(ctx, loopback)
	if err != nil {
		return err
	}
	rule := agent.Rule{Redirect: port}
	for _, peer := range nodes {
		if peer != own {
			rule.Flows = append(rule.Flows, agent.Flow{From: anyLike(peer.address), To: peer.address, Group: interceptedGroup(own.config.Index), Outgoing: true})
		}
	}
	if i.rule, err = own.Impair(ctx, rule); err != nil {
		listener.Close(false)
		return err
	}
	ctx, i.end = context.WithCancel(context.WithoutCancel(ctx))
	i.work.Go(func() {
		defer listener.Close(false)
		for {
			socket, to, err := listener.Accept(ctx)
			if err != nil {
				if ctx.Err() == nil {
					own.lab.lose(err) // the node can no longer reach the others
				}
				return
			}
			go i.accept(ctx, socket, to, peerAt(nodes, own, to))
		}
	})
	return nil
}

// peerAt returns the other node that has an address, or -1.
func peerAt(nodes []*node, own *node, to netip.AddrPort) int {
	port := own.lab.options.Port
	return slices.IndexFunc(nodes, func(n *node) bool {
		return n != own && n.address.WithZone("") == to.Addr() &&
			(n.group == 0 || n.hasPort(to.Port()) || port != nil && port(n.config.Index) == int(to.Port()))
	})
}

func (i *interception) remove(ctx context.Context, l *layer) error {
	i.mu.Lock()
	i.layers = slices.DeleteFunc(slices.Clone(i.layers), func(other *layer) bool { return other == l })
	isLast := len(i.layers) == 0
	i.mu.Unlock()
	if !isLast {
		return nil
	}
	i.node.interception.CompareAndSwap(i, nil)
	defer i.work.Wait()
	defer i.end()
	return ignoreLoss(i.rule.Heal(ctx))
}

// accept passes a connection through the layers that select it. The last one connects from the host of the node.
func (i *interception) accept(ctx context.Context, socket agent.Socket, to netip.AddrPort, peer int) {
	next := func(dialing context.Context) (*net.TCPConn, error) {
		socket, err := i.node.Dial(dialing, to, i.node.group)
		if err != nil {
			return nil, err
		}
		return bridge(ctx, socket)
	}
	i.mu.Lock()
	layers := i.layers
	i.mu.Unlock()
	for _, l := range slices.Backward(layers) {
		if dial := next; peer >= 0 && selects(l.only, to.Port()) {
			next = func(ctx context.Context) (*net.TCPConn, error) {
				near, far, err := relay.Pair(ctx)
				if err == nil {
					go l.handle(far, peer, dial)
				}
				return near, err
			}
		}
	}
	conn, err := next(ctx)
	if err != nil {
		socket.Close(true)
		return
	}
	socket.Relay(ctx, conn)
}

// bridge returns a connection on this host that stands for one of an agent.
func bridge(ctx context.Context, socket agent.Socket) (*net.TCPConn, error) {
	near, far, err := relay.Pair(ctx)
	if err != nil {
		socket.Close(true)
		return nil, err
	}
	go socket.Relay(ctx, far)
	return near, nil
}
