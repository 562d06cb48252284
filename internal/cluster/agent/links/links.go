// Package links drops and delays packets between nodes that chaosctl has not started. Such nodes may share an address with each other
// and with their clients, so a firewall rule cannot tell who has opened a connection. Rules therefore send the packets of the nodes'
// ports to a Filter, which looks up the process that owns the socket on this host.
package links

import (
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/nfqueue"
	"chaosctl/internal/sys/procs"
)

// Endpoint is an address and a port on which a node listens.
type Endpoint struct {
	Address netip.AddrPort
	UDP     bool
}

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

// noNode marks a socket whose process belongs to no node.
const noNode = -1

// maxSockets bounds the memory for the owners of sockets.
const maxSockets = 200_000

// Filter applies effects to the packets of the connections that nodes on this host open. Those that other nodes open are for the
// filters on their hosts. It is safe for concurrent use.
type Filter struct {
	queue     *queue
	endpoints map[Endpoint]int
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
	packets uint64
}

type heldPacket struct {
	id     uint32
	due    time.Time
	effect *activeEffect
}

// Open returns a filter without effects, given the node of each endpoint. The function returns the processes of the nodes on this host.
func Open(endpoints map[Endpoint]int, processes func() map[int][]procs.ID) (*Filter, error) {
	q, err := openQueue()
	if err != nil {
		return nil, err
	}
	f := &Filter{
		queue: q, endpoints: endpoints, processes: processes, unknown: make(chan packet, nfqueue.MaxHeld),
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
	if owner, isKnown := f.owners[socket]; isKnown && !p.opens { // another process may get the same port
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
		found := procs.SocketOwners(f.processes())
		f.mu.Lock()
		if len(f.owners) > maxSockets {
			clear(f.owners)
		}
		maps.Copy(f.owners, found)
		for _, p := range waiting {
			socket, _ := p.ends()
			if _, isOwned := found[socket]; !isOwned {
				f.owners[socket] = noNode
			}
			f.decide(p, f.owners[socket])
		}
		f.mu.Unlock()
	}
}

// Refresh finds the owners of all sockets again. Call it when a node has new processes.
func (f *Filter) Refresh() {
	found := procs.SocketOwners(f.processes())
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.Copy(f.owners, found)
}

// decide applies all effects to a packet; mu is held.
func (f *Filter) decide(p packet, owner int) {
	_, endpoint := p.ends()
	peer, isNode := f.endpoints[endpoint]
	link := lab.Link{From: peer, To: owner}
	if p.isOutgoing {
		link = lab.Link{From: owner, To: peer}
	}
	held := heldPacket{id: p.id, due: time.Now()}
	for _, e := range f.effects {
		switch {
		case !isNode || !slices.Contains(e.Links, link) || !e.hasPort(int(endpoint.Address.Port())):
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
func (f *Filter) Add(number int, e Effect) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.effects[number] = &activeEffect{Effect: e}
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

// Remove ends an effect, and lets the packets pass that it delays. It returns their total number, and that of the remaining effects.
func (f *Filter) Remove(number int) (packets uint64, remaining int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.effects[number]; e != nil {
		packets = e.packets
		f.held = slices.DeleteFunc(f.held, func(p heldPacket) bool {
			if p.effect == e {
				f.queue.decide(p.id, true)
			}
			return p.effect == e
		})
	}
	delete(f.effects, number)
	f.releaseDue()
	return packets, len(f.effects)
}

// Close drops the packets that still wait. Rules with --queue-bypass then let all others pass.
func (f *Filter) Close() error {
	err := f.queue.file.Close()
	f.running.Wait()
	return err
}
