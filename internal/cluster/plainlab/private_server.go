package plainlab

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/internal/sys/owner"
	"chaosctl/internal/sys/relay"
)

// privateServer is a node with a system.Binding.Socket. The lab listens at its address in its place, and admits only this user.
type privateServer struct {
	endpoint
	serving sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	port   relay.Port // empty until the node first listens
	path   string     // of the socket
	isOpen bool
}

// open waits until a node that has just been started listens on its socket.
func (p *privateServer) open(ctx context.Context, n cluster.NodeConfig) error {
	path := filepath.Join(n.Dir, p.Socket)
	p.refuse()
	err := cluster.AwaitOutput(ctx, n, pollInterval, func(ctx context.Context) error {
		conn, err := dialSocket(ctx, path)
		if err != nil {
			return fmt.Errorf("the node does not listen on %s: %w", p.Socket, err)
		}
		return conn.Close()
	})
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.path = path
	if p.port.TCPListener == nil {
		p.port, err = relay.Listen(ctx, p.at(p.endpoint.port()))
		if err != nil {
			return err
		}
		port := p.port
		p.serving.Go(func() { port.Serve(p.serve) })
	}
	err = p.port.SetOpen(true)
	p.isOpen = err == nil
	return err
}

func (p *privateServer) refuse() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isOpen {
		_ = p.port.SetOpen(false) // else serve resets the connections
		p.isOpen = false
	}
}

func (p *privateServer) accepts() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isOpen
}

func (p *privateServer) serve(conn *net.TCPConn) {
	if !owner.Admits(conn) {
		relay.Reset(conn)
		return
	}
	p.mu.Lock()
	path := p.path
	p.mu.Unlock()
	server, err := dialSocket(context.Background(), path)
	if err != nil {
		relay.Reset(conn)
		return
	}
	relay.Join(conn, server)
}

// dialSocket goes through a descriptor of the folder, because the path of a Unix socket has at most 107 bytes.
func dialSocket(ctx context.Context, path string) (*net.UnixConn, error) {
	dir, err := os.OpenFile(filepath.Dir(path), unix.O_PATH, 0)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	short := fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path))
	return new(net.Dialer).DialUnix(ctx, "unix", nil, &net.UnixAddr{Name: short, Net: "unix"})
}

func (p *privateServer) close() {
	p.mu.Lock()
	if p.port.TCPListener != nil {
		_ = p.port.Close()
	}
	p.mu.Unlock()
	p.serving.Wait()
}
