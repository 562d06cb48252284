package links

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"chaosctl/cluster/lab"
)

// Container describes a network namespace that belongs to one node. Addresses identify its peers, so no socket is looked up.
type Container struct {
	Node  int
	Ports []uint16           // on which it listens
	Peers map[netip.Addr]int // the running nodes that have such a namespace too
	Away  []int              // those that are down, and may return with any address
	IsNew bool               // the namespace is younger than the effect
}

// quarantine is how long a cut refuses a new address that may belong to a returning node. The caller names that node meanwhile.
const quarantine = 5 * time.Second

// maxSilence is the time without a response after which a server may be a node behind the cut, such as its Kubernetes service.
const maxSilence = 500 * time.Millisecond

// stranger is an address that belongs to no known node.
type stranger struct {
	trusted   time.Time // the end of its quarantine
	responded time.Time // last on a connection that this node has opened; zero for a client
	hasPassed bool      // with a datagram or a new connection
}

// OpenInContainer is Open for the namespace of the calling thread. All its topologies must have a Container.
func OpenInContainer(node int) (*Filter, error) {
	q, err := openQueue()
	if err != nil {
		return nil, err
	}
	f := &Filter{queue: q, effects: map[int]*activeEffect{}}
	f.running.Go(func() {
		q.serve(func(p packet) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.decide(p, node)
		})
	})
	return f, nil
}

// Update replaces the topology of an effect in a container.
func (f *Filter) Update(number int, t Topology) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.effects[number]; e != nil {
		e.update(t)
	}
}

func (e *activeEffect) update(t Topology) {
	if e.Container != nil && slices.ContainsFunc(t.Container.Away, func(peer int) bool { return !slices.Contains(e.Container.Away, peer) }) {
		maps.DeleteFunc(e.strangers, func(_ netip.Addr, s stranger) bool {
			return !s.responded.IsZero() && time.Since(s.responded) > maxSilence
		})
	}
	e.Topology = t
	for address, peer := range t.Container.Peers {
		if e.strangers[address].hasPassed && e.cutsFrom(peer) {
			e.leak = fmt.Sprintf("node %d has reached node %d from its new address %v before it was recognized", peer, t.Container.Node, address)
		}
		delete(e.strangers, address)
	}
}

func (e Effect) isCut() bool { return e.Loss == 0 && e.Delay == 0 }

func (e *activeEffect) cutsFrom(peer int) bool {
	return e.isCut() && slices.Contains(e.Links, lab.Link{From: peer, To: e.Container.Node})
}

// selectsInContainer acts on the side that has accepted a connection, because the other one may see only the address of a Kubernetes
// service. A cut acts on both sides, so that it holds while one of them is replaced.
func (e *activeEffect) selectsInContainer(p packet) bool {
	c := e.Container
	socket, remote := p.ends()
	isAccepted, port := slices.Contains(c.Ports, socket.LocalPort), remote.Address.Port()
	if p.isUDP {
		isAccepted = !p.isOutgoing
	}
	if isAccepted {
		port = socket.LocalPort
	}
	peer, isPeer := c.Peers[remote.Address.Addr()]
	if !isPeer || !isAccepted && !e.isCut() {
		var isEndpoint bool
		if peer, isEndpoint = e.Endpoints[remote]; isPeer || !isEndpoint || isAccepted {
			return !isPeer && !p.isOutgoing && e.hasPort(int(port)) && e.quarantines(p, time.Now())
		}
	}
	link := lab.Link{From: peer, To: c.Node}
	if p.isOutgoing {
		link = lab.Link{From: c.Node, To: peer}
	}
	isSelected := e.hasPort(int(port)) && slices.Contains(e.Links, link)
	if isSelected && c.IsNew && e.isCut() && p.isOutgoing && p.isEstablished {
		e.leak = fmt.Sprintf("node %d has connected with node %d before its new network had the rules", c.Node, peer)
	}
	return isSelected
}

// quarantines reports whether an incoming packet must be dropped because its sender may be a returning node.
func (e *activeEffect) quarantines(p packet, now time.Time) bool {
	isExpected, begins := slices.ContainsFunc(e.Container.Away, e.cutsFrom), p.isUDP || p.isHandshake
	s, isKnown := e.strangers[p.from.Addr()]
	switch {
	case isKnown:
	case len(e.strangers) >= maxSockets, !begins && !p.isEstablished, isExpected && !begins: // the last packets of a node must not make its address trusted
		return false
	case isExpected:
		s.trusted = now.Add(quarantine)
	}
	if (p.isEstablished || p.isHandshake && !p.opens) && !slices.Contains(e.Container.Ports, p.to.Port()) {
		s.responded = now
	}
	isHeld := isExpected && begins && now.Before(s.trusted)
	s.hasPassed = s.hasPassed || begins && !isHeld
	e.strangers[p.from.Addr()] = s
	return isHeld
}
