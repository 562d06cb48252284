// Package links drops and delays packets between nodes that chaosctl has not started. Such nodes may share an address with each other
// and with their clients, so a firewall rule cannot tell who has opened a connection. Rules therefore send the packets of the nodes'
// ports to a Filter, which looks up the process that owns the socket on this host.
package links

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/nfqueue"
)

// Effect says what happens to the packets of some links. By default, all are dropped.
type Effect struct {
	Links         []lab.Link
	Ports         []lab.PortRange // of endpoints; nil for all
	Loss          float64         // above 0: the probability with which a packet is dropped
	Delay, Jitter time.Duration   // above 0: packets are delayed instead
}

func (e Effect) hasPort(port int) bool {
	return len(e.Ports) == 0 || slices.ContainsFunc(e.Ports, func(r lab.PortRange) bool { return r.First <= port && port <= r.Last })
}

// maxSockets bounds the memory for the owners of sockets.
const maxSockets = 200_000

// Filter applies effects to the packets of the connections that nodes on this host open. Those that other nodes open are for the
// filters on their hosts. It is safe for concurrent use.
type Filter struct {
	queue     *queue
	processes func() map[int][]procs.ID
	unknown   chan packet // whose socket has no known owner
	running   sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	owners  map[procs.Socket]int
	effects map[int]*activeEffect
	timer   *time.Timer // for the first one that is held
	held    []heldPacket
}

type activeEffect struct {
	Effect
	Topology
	packets   uint64
	passed    map[procs.Socket]packet // one of each socket that seemed to belong to no node
	strangers map[netip.Addr]stranger // in a container
	leak      string
}

type heldPacket struct {
	id     uint32
	due    time.Time
	effect *activeEffect
}

// Open returns a filter without effects. The function returns the processes of the nodes on this host.
func Open(processes func() map[int][]procs.ID) (*Filter, error) {
	q, err := openQueue()
	if err != nil {
		return nil, err
	}
	f := &Filter{
		queue: q, processes: processes, unknown: make(chan packet, nfqueue.MaxHeld),
		owners: procs.SocketOwners(processes()), effects: map[int]*activeEffect{}, // now, because a closed socket has no owner but still sends
	}
	f.running.Go(func() {
		defer close(f.unknown)
		q.serve(f.receive)
	})
	f.running.Go(f.lookUp)
	return f, nil
}

// Queue returns the number of the netfilter queue to which rules must send the packets.
func (f *Filter) Queue() uint16 { return f.queue.Number }

// ends returns the socket of a packet on this host, and the endpoint at its other end.
func (p packet) ends() (procs.Socket, Endpoint) {
	local, remote := p.to, p.from
	if p.isOutgoing {
		local, remote = remote, local
	}
	if p.isUDP {
		return procs.Socket{UDP: true, LocalPort: local.Port()}, Endpoint{remote, true}
	}
	return procs.Socket{LocalPort: local.Port(), Remote: remote}, Endpoint{remote, false}
}

func (f *Filter) receive(p packet) {
	socket, _ := p.ends()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, e := range f.effects {
		if p.opens {
			delete(e.passed, socket)
		}
	}
	if owner, isKnown := f.owners[socket]; p.isBroadcast() || isKnown && !p.opens && (!p.isUDP || owner != procs.NoOwner) { // another process may get the same port
		f.decide(p, owner)
		return
	}
	select {
	case f.unknown <- p:
	default:
		f.queue.decide(p.id, false)
	}
}

// lookUp finds the owners of new sockets. That takes milliseconds, in which the packets of others go on.
func (f *Filter) lookUp() {
	for first := range f.unknown {
		waiting := []packet{first}
		for range len(f.unknown) {
			waiting = append(waiting, <-f.unknown)
		}
		nodes := f.processes()
		found := procs.SocketOwners(nodes)
		f.mu.Lock()
		if len(f.owners) > maxSockets {
			clear(f.owners)
		}
		f.learn(found)
		for _, p := range waiting {
			socket, _ := p.ends()
			switch owner, isFound := found[socket]; {
			case isFound:
				f.decide(p, owner)
			case p.isUDP: // its socket is closed already
				f.decide(p, slices.Collect(maps.Keys(nodes))...)
			default:
				f.owners[socket] = procs.NoOwner
				f.decide(p, procs.NoOwner)
			}
		}
		f.mu.Unlock()
	}
}

// Refresh finds the owners of all sockets again. Call it when a node has new processes.
func (f *Filter) Refresh() {
	found := procs.SocketOwners(f.processes())
	f.mu.Lock()
	defer f.mu.Unlock()
	f.learn(found)
}

// learn adds the translated forms of sockets, and notices sockets of nodes that were taken for those of others; mu is held.
func (f *Filter) learn(found map[procs.Socket]int) {
	defer maps.Copy(f.owners, found)
	for _, e := range f.effects {
		for socket, owner := range found {
			if reached, ok := e.Translated[Endpoint{Address: socket.Remote}]; ok {
				found[procs.Socket{LocalPort: socket.LocalPort, Remote: reached}] = owner
			}
			if p, hasPassed := e.passed[socket]; hasPassed && e.selects(p, []int{owner}) {
				e.leak = fmt.Sprintf("a new process of node %d has reached %v before it was recognized", owner, socket.Remote)
			}
		}
	}
}

// decide applies all effects to a packet; mu is held.
func (f *Filter) decide(p packet, owners ...int) {
	held := heldPacket{id: p.id, due: time.Now()}
	for _, e := range f.effects {
		switch {
		case !e.selects(p, owners):
			if socket, _ := p.ends(); p.opens && owners[0] == procs.NoOwner && len(e.passed) < maxSockets {
				e.passed[socket] = p
			}
		case len(owners) > 1 && slices.ContainsFunc(owners, func(owner int) bool { return !e.selects(p, []int{owner}) }):
			e.leak = fmt.Sprintf("a datagram to %v came from a socket that was closed at once, so its sender is unknown", p.to)
		case e.Delay > 0:
			e.packets++
			held.due, held.effect = held.due.Add(e.Delay-e.Jitter+rand.N(2*e.Jitter+1)), e
		case e.Loss == 0 || rand.Float64() < e.Loss:
			e.packets++
			f.queue.decide(p.id, false)
			return
		}
	}
	if held.effect == nil {
		f.queue.decide(p.id, true)
		return
	}
	at := len(f.held)
	for at > 0 && f.held[at-1].due.After(held.due) {
		at--
	}
	if f.held = slices.Insert(f.held, at, held); at == 0 {
		f.releaseDue()
	}
}

// releaseDue lets the packets pass that are due, and waits for the next one; mu is held.
func (f *Filter) releaseDue() {
	for len(f.held) > 0 && !f.held[0].due.After(time.Now()) {
		f.queue.decide(f.held[0].id, true)
		f.held = f.held[1:]
	}
	if f.timer != nil {
		f.timer.Stop()
	}
	if len(f.held) > 0 {
		f.timer = time.AfterFunc(time.Until(f.held[0].due), func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.releaseDue()
		})
	}
}

// Add makes an effect active, for all its links at the same instant.
func (f *Filter) Add(number int, e Effect, t Topology) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.effects[number] = &activeEffect{Effect: e, Topology: t, passed: map[procs.Socket]packet{}, strangers: map[netip.Addr]stranger{}}
}

// Packets returns the number of packets that an active effect has dropped or delayed.
func (f *Filter) Packets(number int) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.effects[number]; e != nil {
		return e.packets
	}
	return 0
}

// Remove ends an effect, and lets the packets pass that it delays. It returns their total number, how others have
// escaped if any did, and the number of remaining effects.
func (f *Filter) Remove(number int) (packets uint64, leak string, remaining int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.effects[number]; e != nil {
		packets, leak = e.packets, e.leak
		f.held = slices.DeleteFunc(f.held, func(p heldPacket) bool {
			if p.effect == e {
				f.queue.decide(p.id, true)
			}
			return p.effect == e
		})
	}
	delete(f.effects, number)
	f.releaseDue()
	return packets, leak, len(f.effects)
}

// Close drops the packets that still wait. Rules with --queue-bypass then let all others pass.
func (f *Filter) Close() error {
	err := f.queue.file.Close()
	f.running.Wait()
	return err
}
