package sandbox

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"

	"chaosctl/internal/network/nfqueue"
	"chaosctl/internal/stdlib/wait"
)

const (
	firstGateQueue = 65000 // above the queues of impairments
	refusedMark    = 1 << 16
	ownPortMark    = 1 << 17 // no rule redirects it
	closedPort     = 1
	synHeaders     = 64 // bytes up to the ports, with all options of IP

	maxAttempts = 1024 // at a time; further SYNs are lost, as at a full backlog
	// connectTimeout ends an attempt. If the node still waits, its next SYN begins another one.
	connectTimeout = 10 * time.Second
	// claimTimeout ends a connection whose node has given up meanwhile.
	claimTimeout = time.Second
)

// errOwnPort from the dial of a gate lets a SYN go on to the address that it names.
var errOwnPort = errors.New("a process listens on the port itself")

// synGate lets a node connect to an interception only if it could connect to the real server. A listener alone would accept everything.
//
// Suppose that a worker connects to port 5432 of a database. Its SYN waits in a netfilter queue, while the gate connects to that port
// itself. If that works, the SYN goes on to the interception, which takes over the gate's connection. If the database is dead, the SYN gets
// a mark that redirects it to a closed port, and the worker sees "connection refused". In a partition, both keep waiting.
type synGate struct {
	queue  nfqueue.Socket
	file   *os.File // of the queue
	dial   func(context.Context, netip.AddrPort) (*net.TCPConn, error)
	cancel func()
	tasks  sync.WaitGroup

	mu       sync.Mutex // guards attempts and their connections
	attempts map[flow]*attempt
}

// flow identifies a connection of one node.
type flow struct {
	port uint16
	to   netip.AddrPort
}

type attempt struct {
	server  *net.TCPConn // nil until it is connected
	claimed chan struct{}
}

// openSynGate runs in the namespace of the node.
func openSynGate(number uint16, dial func(context.Context, netip.AddrPort) (*net.TCPConn, error)) (*synGate, error) {
	queue, err := nfqueue.Bind(number, nfqueue.Options{Copied: synHeaders, FailOpen: true})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	g := &synGate{queue: queue, file: os.NewFile(uintptr(queue.FD), "SYN queue"), dial: dial, cancel: cancel, attempts: map[flow]*attempt{}}
	g.tasks.Go(func() { g.serve(ctx) })
	return g, nil
}

func (g *synGate) serve(ctx context.Context) {
	buffer := make([]byte, os.Getpagesize())
	for ctx.Err() == nil {
		size, err := g.file.Read(buffer)
		if err != nil { // the gate closes, or the kernel has passed packets for which the queue had no room
			continue
		}
		packets, _ := nfqueue.Packets(buffer, size) // the node repeats a SYN that gets no verdict
		for _, p := range packets {
			g.begin(ctx, p)
		}
	}
}

func flowOf(packet []byte) (f flow, ok bool) {
	const portsSize = 4
	var to net.IP
	var headerSize int
	if header, err := ipv6.ParseHeader(packet); err == nil && header.Version == ipv6.Version {
		to, headerSize = header.Dst, ipv6.HeaderLen
	} else if header, err := ipv4.ParseHeader(packet); err == nil {
		to, headerSize = header.Dst.To4(), header.Len
	}
	destination, ok := netip.AddrFromSlice(to)
	if !ok || len(packet) < headerSize+portsSize {
		return flow{}, false
	}
	ports := packet[headerSize:]
	return flow{binary.BigEndian.Uint16(ports), netip.AddrPortFrom(destination, binary.BigEndian.Uint16(ports[2:]))}, true
}

func (g *synGate) begin(ctx context.Context, syn nfqueue.Packet) {
	f, isValid := flowOf(syn.Content)
	g.mu.Lock()
	defer g.mu.Unlock()
	switch earlier := g.attempts[f]; {
	case !isValid:
		_ = g.queue.Decide(syn.ID, true)
	case earlier != nil:
		_ = g.queue.Decide(syn.ID, earlier.server != nil)
	case len(g.attempts) == maxAttempts:
		_ = g.queue.Decide(syn.ID, false)
	default:
		a := &attempt{claimed: make(chan struct{})}
		g.attempts[f] = a
		g.tasks.Go(func() { g.connect(ctx, syn.ID, f, a) })
	}
}

func (g *synGate) connect(ctx context.Context, syn uint32, f flow, a *attempt) {
	dialing, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	server, err := g.dial(dialing, f.to)
	if err != nil {
		g.abandon(f, a)
		switch {
		case errors.Is(err, errOwnPort):
			_ = g.queue.PassMarked(syn, ownPortMark)
		case errors.Is(err, unix.ECONNREFUSED):
			_ = g.queue.PassMarked(syn, refusedMark)
		default:
			_ = g.queue.Decide(syn, errors.Is(err, unix.ECONNRESET)) // such a server has accepted the connection
		}
		return
	}
	g.mu.Lock()
	a.server = server
	g.mu.Unlock()
	_ = g.queue.Decide(syn, true)
	waiting, stop := context.WithTimeout(ctx, claimTimeout)
	defer stop()
	wait.For(waiting, a.claimed)
	g.abandon(f, a)
}

// abandon ends an attempt, unless its connection was claimed.
func (g *synGate) abandon(f flow, a *attempt) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.attempts[f] != a {
		return
	}
	delete(g.attempts, f)
	if a.server != nil {
		_ = a.server.Close()
	}
}

// claim returns the connection that the gate has opened for a flow, or nil. The gate may be nil.
func (g *synGate) claim(f flow) *net.TCPConn {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	a := g.attempts[f]
	if a == nil || a.server == nil {
		return nil
	}
	delete(g.attempts, f)
	close(a.claimed)
	return a.server
}

// close lets later packets pass. The gate may be nil.
func (g *synGate) close() {
	if g == nil {
		return
	}
	g.cancel()
	_ = g.file.SetReadDeadline(time.Now())
	g.tasks.Wait()
	_ = g.file.Close()
}
