package httpclient

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/url"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/network/portguard"
)

// maxIdleConnections is the number of connections kept open to each node.
const maxIdleConnections = 256

// conn is a connection that carries one request at a time.
type conn struct {
	net.Conn
	raw     syscall.RawConn
	limited *io.LimitedReader // between the connection and reader
	reader  *bufio.Reader
	wasIdle bool

	stopInterrupt func() bool
}

// tlsConn closes without announcing the end of TLS, which could block.
type tlsConn struct{ *tls.Conn }

func (c tlsConn) Close() error { return c.NetConn().Close() }

// interruptWith makes reads and writes fail when ctx ends, until release is called.
func (c *conn) interruptWith(ctx context.Context) {
	c.stopInterrupt = context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
}

// release reports whether the connection was not interrupted.
func (c *conn) release() bool { return c.stopInterrupt() }

// isOpen reports whether the server has neither closed the idle connection nor sent anything on it.
func (c *conn) isOpen() bool {
	if c.reader.Buffered() > 0 {
		return false
	}
	var peeked error
	err := c.raw.Read(func(fd uintptr) bool {
		_, _, peeked = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT)
		return true
	})
	return err == nil && errors.Is(peeked, unix.EAGAIN)
}

// pool holds idle connections.
type pool struct {
	mu    sync.Mutex
	conns map[string][]*conn // by host and port, the last used at the end
}

// get returns an idle connection to the host of a URL, or opens one.
func (p *pool) get(ctx context.Context, u *url.URL, config func() (*tls.Config, error)) (*conn, error) {
	for c := p.take(u.Host); c != nil; c = p.take(u.Host) {
		if c.isOpen() {
			c.wasIdle = true
			return c, nil
		}
		c.Close()
	}
	dialer := net.Dialer{Timeout: connectTimeout, KeepAlive: -1} // requests have their own time limits
	opened, err := portguard.Dial(ctx, &dialer, net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), u.Scheme)))
	if err != nil {
		return nil, err
	}
	raw, err := opened.(*net.TCPConn).SyscallConn()
	if err != nil {
		return nil, errors.Join(err, opened.Close())
	}
	c := &conn{Conn: opened, raw: raw}
	if u.Scheme == "https" {
		if c.Conn, err = handshake(ctx, opened, config); err != nil {
			_ = opened.Close() // an interrupted handshake has closed it
			return nil, err
		}
	}
	c.limited = &io.LimitedReader{R: c.Conn}
	c.reader = bufio.NewReader(c.limited)
	return c, nil
}

func handshake(ctx context.Context, opened net.Conn, config func() (*tls.Config, error)) (net.Conn, error) {
	settings, err := config()
	if err != nil {
		return nil, err
	}
	secure := tls.Client(opened, settings)
	err = secure.HandshakeContext(ctx)
	return tlsConn{secure}, err
}

func (p *pool) take(host string) *conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	conns := p.conns[host]
	if len(conns) == 0 {
		return nil
	}
	last := len(conns) - 1
	p.conns[host] = conns[:last]
	return conns[last]
}

func (p *pool) put(host string, c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.conns[host]) >= maxIdleConnections {
		c.Close()
		return
	}
	if p.conns == nil {
		p.conns = map[string][]*conn{}
	}
	p.conns[host] = append(p.conns[host], c)
}

func (p *pool) closeAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conns := range p.conns {
		for _, c := range conns {
			c.Close()
		}
	}
	p.conns = nil
}

// CloseIdleTo closes the connections to a host and port that are not in use.
func (c *Client) CloseIdleTo(address string) {
	for idle := c.idle.take(address); idle != nil; idle = c.idle.take(address) {
		idle.Close()
	}
}
