package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"

	"chaosctl/internal/network/silence"
	"chaosctl/internal/stdlib/each"
)

// silenceChain drops the packets of connections that have ended silently. It is rewritten as a whole.
const silenceChain = baseChain + "-SILENCE"

// absentHost is a host number that no interface has.
const absentHost = 0

// silenceState is the part of a node that a silencer changes. Network.mu guards it.
type silenceState struct {
	isMuted       bool
	hasChain      bool
	mutedPeers    []int    // in whose name the interceptions of this node must not respond
	blackHoles    []string // conditions of iptables for the packets of dropped connections
	reservedPorts []uint16 // the local ports of those that the node has opened
}

// Silencer returns the means by which the built-in faults end the connections of this traffic without a FIN or a reset.
func (t Traffic) Silencer() silence.Silencer { return silencer{network: t.network, traffic: t} }

type silencer struct {
	network *Network
	traffic Traffic
}

// lock locks a network that is open and has the nodes.
func (s silencer) lock(nodes ...int) (unlock func(), err error) {
	n := s.network
	n.mu.Lock()
	err = errors.Join(each.Map(nodes, n.check)...)
	if n.closed {
		err = errClosed
	}
	if err != nil {
		n.mu.Unlock()
		return nil, err
	}
	return n.mu.Unlock, nil
}

// Mute implements silence.Silencer. The node sends to a hardware address that no interface has. That needs no slow call of iptables,
// and a partition still counts the packets to the node.
func (s silencer) Mute(node int) error {
	unlock, err := s.lock(node)
	if err != nil {
		return err
	}
	defer unlock()
	s.network.nodes[node].silence.isMuted = true
	if err := s.setNeighbors(node, func(int) net.HardwareAddr { return hardwareAddress(absentHost) }); err != nil {
		return fmt.Errorf("mute node %d: %w", node, err)
	}
	return nil
}

func (s silencer) setNeighbors(node int, addressOf func(host int) net.HardwareAddr) error {
	own := s.network.nodes[node]
	for peer := range s.network.nodes {
		if peer == node {
			continue
		}
		if err := setNeighbor(own.handle, own.link, peer+1, addressOf(peer+1)); err != nil {
			return err
		}
	}
	return nil
}

// Discard implements silence.Silencer.
func (s silencer) Discard(ctx context.Context, node int) (count int, err error) {
	unlock, err := s.lock(node)
	if err != nil {
		return 0, err
	}
	defer unlock()
	err = s.runAt(ctx, node, func() (err error) {
		count, err = s.destroySockets(node)
		return err
	})
	for peer := range s.network.nodes {
		if err == nil && peer != node {
			err = s.muteInterceptions(ctx, peer, node)
		}
	}
	if err != nil {
		return 0, fmt.Errorf("discard the connections of node %d: %w", node, err)
	}
	return count, nil
}

// destroySockets runs in the namespace of the node, and confirms that no connection to another node is left.
func (s silencer) destroySockets(node int) (count int, err error) {
	sockets, err := s.socketsToPeers(node)
	if err != nil {
		return 0, err
	}
	for _, socket := range sockets {
		if isConnected(socket) {
			count++
		} else if socket.State != netlink.TCP_SYN_SENT { // an interception may still be connecting for the node
			continue
		}
		if err := destroySocket(socket); err != nil {
			return 0, err
		}
	}
	left, err := s.socketsToPeers(node)
	if i := slices.IndexFunc(left, isConnected); i >= 0 {
		return 0, fmt.Errorf("the kernel has kept a destroyed socket to %v", left[i].ID.Destination)
	}
	return count, err
}

func (s silencer) socketsToPeers(index int) ([]*netlink.Socket, error) {
	own := s.network.nodes[index]
	sockets, err := tcpSockets()
	return slices.DeleteFunc(sockets, func(socket *netlink.Socket) bool {
		return !slices.ContainsFunc(s.network.nodes, func(peer *node) bool { return peer != own && peer.address.Equal(socket.ID.Destination) })
	}), err
}

// muteInterceptions treats the interceptions at a peer as a part of the muted node, for which they accept connections. They would
// otherwise acknowledge data and keep-alive probes in its name, and pass on a reset that only their own probes have caused.
func (s silencer) muteInterceptions(ctx context.Context, peer, muted int) error {
	at := s.network.nodes[peer]
	if at.interceptions == 0 {
		return nil
	}
	at.silence.mutedPeers = append(at.silence.mutedPeers, muted)
	if err := s.writeRules(ctx, peer); err != nil {
		return err
	}
	for conn, to := range at.intercepted {
		if to == muted {
			_ = conn.SetLinger(0) // its handler may have closed it
			_ = conn.Close()
		}
	}
	return nil
}

// Unmute implements silence.Silencer.
func (s silencer) Unmute(ctx context.Context, node int) error {
	unlock, err := s.lock(node)
	if err != nil {
		return err
	}
	defer unlock()
	return s.unmute(ctx, node)
}

func (s silencer) unmute(ctx context.Context, node int) error {
	state := &s.network.nodes[node].silence
	if !state.isMuted {
		return nil
	}
	err := s.setNeighbors(node, hardwareAddress)
	for peer, at := range s.network.nodes {
		if slices.Contains(at.silence.mutedPeers, node) {
			at.silence.mutedPeers = slices.DeleteFunc(at.silence.mutedPeers, func(muted int) bool { return muted == node })
			err = errors.Join(err, s.writeRules(ctx, peer))
		}
	}
	if err != nil {
		return fmt.Errorf("end the silence of node %d: %w", node, err)
	}
	state.isMuted = false
	return nil
}

// Drop implements silence.Silencer. If the connections are intercepted, it drops the parts on both sides of the interception.
func (s silencer) Drop(ctx context.Context, from, to int) (int, error) {
	unlock, err := s.lock(from, to)
	if err != nil {
		return 0, err
	}
	defer unlock()
	count, err := s.drop(ctx, from, to)
	if err != nil {
		return 0, fmt.Errorf("drop the connections from node %d to node %d: %w", from, to, err)
	}
	return count, nil
}

func (s silencer) drop(ctx context.Context, from, to int) (int, error) {
	client := s.network.nodes[from]
	server := s.network.nodes[to]
	sockets, err := s.socketsAt(ctx, from)
	pairs := slices.DeleteFunc(outgoing(sockets, server.address), func(p portPair) bool {
		return !s.traffic.hasPort(int(p.server)) || slices.Contains(client.silence.blackHoles, matchPackets(server.address, p.server, p.client))
	})
	if len(pairs) == 0 {
		return 0, err
	}
	for _, p := range pairs {
		client.silence.reservedPorts = append(client.silence.reservedPorts, p.client)
		client.silence.blackHoles = append(client.silence.blackHoles, matchPackets(server.address, p.server, p.client))
		server.silence.blackHoles = append(server.silence.blackHoles, matchPackets(client.address, p.client, p.server))
	}
	if err := errors.Join(s.reservePorts(ctx, from), s.writeRules(ctx, from), s.writeRules(ctx, to)); err != nil {
		return 0, err
	}
	sockets, err = s.socketsAt(ctx, to) // some connections may have ended before their rules began
	return countAccepted(sockets, client.address, pairs), err
}

// OpenPorts implements silence.Silencer.
func (s silencer) OpenPorts(ctx context.Context, from, to int) ([]uint16, error) {
	unlock, err := s.lock(from, to)
	if err != nil {
		return nil, err
	}
	defer unlock()
	sockets, err := s.socketsAt(ctx, from)
	sockets = slices.DeleteFunc(sockets, func(socket *netlink.Socket) bool {
		return socket.State != netlink.TCP_ESTABLISHED && socket.State != netlink.TCP_LISTEN
	})
	return each.Map(outgoing(sockets, s.network.nodes[to].address), func(p portPair) uint16 { return p.client }), err
}

func matchPackets(source net.IP, sourcePort, destinationPort uint16) string {
	return fmt.Sprintf("-s %v -p tcp --sport %d --dport %d", source, sourcePort, destinationPort)
}

// reservePorts keeps the kernel from giving the port of a dropped connection to a new one, which would be dropped too.
func (s silencer) reservePorts(ctx context.Context, node int) error {
	ports := each.Map(s.network.nodes[node].silence.reservedPorts, func(port uint16) string { return strconv.Itoa(int(port)) })
	return s.runAt(ctx, node, func() error { return setSysctl("ipv4/ip_local_reserved_ports", strings.Join(ports, ",")+"\n") })
}

// Reset implements silence.Silencer.
func (s silencer) Reset(ctx context.Context) error {
	n := s.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil
	}
	var errs []error
	for node, at := range n.nodes {
		errs = append(errs, s.unmute(ctx, node))
		if len(at.silence.blackHoles) > 0 {
			at.silence.blackHoles = nil
			at.silence.reservedPorts = nil
			errs = append(errs, s.writeRules(ctx, node), s.reservePorts(ctx, node))
		}
	}
	return errors.Join(errs...)
}

// writeRules replaces the rules of silenceChain at a node in one step.
func (s silencer) writeRules(ctx context.Context, node int) error {
	if err := s.network.openFirewall(); err != nil {
		return err
	}
	state := &s.network.nodes[node].silence
	rules := bytes.NewBufferString(fmt.Sprintf("*%s\n:%s - [0:0]\n", filterTable, silenceChain))
	if !state.hasChain {
		fmt.Fprintf(rules, "-A %s -j %s\n", hook(filterTable), silenceChain)
	}
	for _, peer := range state.mutedPeers {
		fmt.Fprintf(rules, "-A %s -i lo -s %v -j DROP\n", silenceChain, address(peer+1))
	}
	for _, match := range state.blackHoles {
		fmt.Fprintf(rules, "-A %s %s -j DROP\n", silenceChain, match)
	}
	rules.WriteString("COMMIT\n")
	if err := s.runAt(ctx, node, func() error { return s.network.iptables.load(rules) }); err != nil {
		return err
	}
	state.hasChain = true
	return nil
}

func (s silencer) socketsAt(ctx context.Context, node int) (sockets []*netlink.Socket, err error) {
	err = s.runAt(ctx, node, func() (err error) {
		sockets, err = tcpSockets()
		return err
	})
	return sockets, err
}

// runAt ignores the end of ctx, so that the kernel always has the state that the silencer has recorded.
func (s silencer) runAt(ctx context.Context, node int, do func() error) error {
	return s.network.spawner.run(context.WithoutCancel(ctx), s.network.nodes[node].ns, do)
}
