// Package forward gives a node a loopback address that stays the same while the node moves. A port there is open only while the node
// listens, so that clients can tell a refused request from one with an unknown outcome. It admits only this user and root.
package forward

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"time"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/internal/network/owner"
	"chaosctl/internal/stdlib/wait"
)

const (
	minInterval  = 10 * time.Millisecond
	maxInterval  = 250 * time.Millisecond
	bindAttempts = 20
)

// Route relays one connection to a port of a node. It returns an error if it cannot connect.
type Route func(ctx context.Context, conn *net.TCPConn) error

// Forwarder serves the ports of one node. It is safe for concurrent use.
type Forwarder struct {
	host     netip.Addr
	distance int
	ports    []int
	find     func(context.Context) map[int]Route
	hurry    chan struct{}
	stop     context.CancelFunc
	running  sync.WaitGroup

	mu   sync.Mutex // guards open
	open map[int]*net.TCPListener
}

// Start forwards some ports. The function returns the routes to those on which the node listens now.
func Start(ports []int, find func(context.Context) map[int]Route) (*Forwarder, error) {
	f := &Forwarder{ports: ports, find: find, hurry: make(chan struct{}, 1), open: map[int]*net.TCPListener{}}
	f.host = netip.AddrFrom4([4]byte{127, 2 + rand.N[byte](250), rand.N[byte](255), 1 + rand.N[byte](254)})
	if err := f.chooseDistance(); err != nil {
		return nil, fmt.Errorf("forward its ports from %v: %w", f.host, err)
	}
	ctx, stop := context.WithCancel(context.Background())
	f.stop = stop
	f.reopen(ctx)
	f.running.Go(func() {
		for interval := minInterval; ctx.Err() == nil; interval = min(interval*11/10, maxInterval) {
			select {
			case <-f.hurry:
				interval = minInterval
			case <-time.After(interval):
			case <-ctx.Done():
			}
			f.reopen(ctx)
		}
		f.Reset()
	})
	return f, nil
}

// chooseDistance never keeps the numbers of the ports: Docker could not publish one of them again after a restart.
func (f *Forwarder) chooseDistance() (err error) {
	const firstPort, choices = 12000, 17000 // below the node ports of Kubernetes and the ephemeral ones
	for range bindAttempts {
		f.distance, err = firstPort+rand.N(choices)-f.ports[0], nil
		for _, port := range f.ports {
			listener, failure := f.listen(port)
			if err = errors.Join(err, failure); failure == nil {
				_ = listener.Close()
			}
		}
		if err == nil && f.distance != 0 {
			break
		}
	}
	return err
}

// Address returns the address that leads to a port of the node.
func (f *Forwarder) Address(port int) netip.AddrPort {
	return netip.AddrPortFrom(f.host, uint16(attach.ShiftPort(port, f.distance)))
}

func (f *Forwarder) listen(port int) (*net.TCPListener, error) {
	return net.ListenTCP("tcp", net.TCPAddrFromAddrPort(f.Address(port)))
}

func (f *Forwarder) reopen(ctx context.Context) {
	f.mu.Lock()
	isComplete := len(f.open) == len(f.ports)
	if f.mu.Unlock(); isComplete || ctx.Err() != nil {
		return
	}
	routes := f.find(ctx)
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, port := range f.ports {
		if routes[port] == nil || f.open[port] != nil {
			continue
		}
		if listener, err := f.listen(port); err == nil { // otherwise the next call tries again
			f.open[port] = listener
			f.running.Go(func() { f.serve(ctx, port, listener, routes[port]) })
		}
	}
}

func (f *Forwarder) serve(ctx context.Context, port int, listener *net.TCPListener, route Route) {
	for conn, err := listener.AcceptTCP(); err == nil; conn, err = listener.AcceptTCP() {
		f.running.Go(func() {
			defer func() { _ = conn.Close() }()
			if !owner.Admits(conn) {
				_ = conn.SetLinger(0)
				return
			}
			if route(ctx, conn) != nil {
				_, _ = listener.Close(), conn.SetLinger(0)
			}
		})
	}
	_ = listener.Close()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.open[port] == listener {
		delete(f.open, port)
	}
}

// Hurry looks for open ports more often for a while. Call it when the node has started.
func (f *Forwarder) Hurry() {
	wait.Notify(f.hurry)
}

// Reset closes all ports until they are found again. Call it when the node has ended.
func (f *Forwarder) Reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, listener := range f.open {
		_ = listener.Close()
	}
	clear(f.open)
}

// Close also ends all connections.
func (f *Forwarder) Close() {
	f.stop()
	f.running.Wait()
}
