package plainlab

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"chaosctl/cluster"
	"chaosctl/internal/network/mysqllogin"
	"chaosctl/internal/network/relay"
	"chaosctl/internal/stdlib/each"
)

// privateServer is a node that other users cannot reach by itself: see endpoint.isPrivate. The lab listens at its address in its place.
type privateServer struct {
	endpoint
	admits  func(net.Conn) bool
	logins  mysqllogin.Bridge
	serving sync.WaitGroup

	mu       sync.Mutex         // guards the fields below
	ports    map[int]relay.Port // empty until the node first listens
	backends map[int]backend    // by port
	isOpen   bool
}

// prepareFolder precedes each start. It removes the sockets of a killed server, and keeps other users from the new ones and from the
// data, whatever the umask is. A server that runs as another user has got the folder, and does both itself.
func (p *privateServer) prepareFolder(dir string) error {
	for _, socket := range slices.AppendSeq([]string{p.Socket}, maps.Values(p.OtherSockets)) {
		if socket != "" {
			_ = os.Remove(filepath.Join(dir, socket)) // the server reports one that is in its way
		}
	}
	if err := os.Chmod(dir, 0o700); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}

// open waits until a node that has just been started listens at all its backends.
func (p *privateServer) open(ctx context.Context, n cluster.NodeConfig, backends map[int]backend) error {
	p.refuse()
	for _, b := range backends {
		if err := cluster.AwaitOutput(ctx, n, pollInterval, b.probe); err != nil {
			return err
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.backends = backends
	p.isOpen = true
	for number := range backends {
		if err := p.openPort(ctx, number); err != nil {
			return err
		}
	}
	return nil
}

// openPort needs mu.
func (p *privateServer) openPort(ctx context.Context, number int) error {
	if port, exists := p.ports[number]; exists {
		return port.SetOpen(true)
	}
	port, err := relay.Listen(ctx, p.at(number))
	if err != nil {
		return err
	}
	p.ports[number] = port
	p.serving.Go(func() { port.Serve(func(conn *net.TCPConn) { p.serve(conn, number) }) })
	return nil
}

func (p *privateServer) refuse() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isOpen {
		return
	}
	for _, port := range p.ports {
		_ = port.SetOpen(false) // else serve resets the connections
	}
	p.isOpen = false
}

// listening returns the addresses that accept connections now.
func (p *privateServer) listening() []netip.AddrPort {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isOpen {
		return nil
	}
	return each.Map(slices.Collect(maps.Keys(p.ports)), p.at)
}

func (p *privateServer) serve(conn *net.TCPConn, port int) {
	if !p.admits(conn) {
		relay.Reset(conn)
		return
	}
	p.mu.Lock()
	b := p.backends[port]
	p.mu.Unlock()
	server, err := b.connect(conn)
	if err != nil {
		relay.Reset(conn)
		return
	}
	if p.IsMySQL {
		p.logins.Join(conn, server)
		return
	}
	relay.Join(conn, server)
}

func (p *privateServer) close() {
	p.mu.Lock()
	for _, port := range p.ports {
		_ = port.Close()
	}
	p.mu.Unlock()
	p.serving.Wait()
}
