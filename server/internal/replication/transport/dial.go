package transport

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// PathPrefix is that of the routes that Driver.Handler serves.
const PathPrefix = "/api/v1/cluster/"

const (
	streamPath   = PathPrefix + "stream"
	confirmPath  = PathPrefix + "confirm"
	protocolName = "ai-memory-cluster"
)

// Values of the header that says who gets changes on a stream.
const (
	directionHeader = "Ai-Memory-Changes"
	toPeer          = "to-peer"  // the node that is called
	toGuest         = "to-guest" // the node that calls
)

const (
	// The time between two attempts to connect while none is answered grows by a quarter each time, from the first to the
	// last of these. The kernel repeats a lost packet only after a second.
	firstAttemptInterval = 5 * time.Millisecond
	lastAttemptInterval  = 20 * time.Millisecond
	// All but the first few attempts end early, so that there are never many at a time.
	patientAttempts = 8
	attemptTimeout  = time.Second
	minDialTimeout  = 5 * time.Second
)

func (d *Driver) dialTimeout() time.Duration { return max(d.options.Timeout, minDialTimeout) }

// dial opens a stream to a peer and authenticates both sides. Only a standalone server gets the API key, when it asks for it.
func (d *Driver) dial(ctx context.Context, p *peer, to string) (*conn, error) {
	c, err := d.dialWithKey(ctx, p, to, "")
	if errors.Is(err, errUnauthorized) && d.options.APIKey != nil {
		if key := d.options.APIKey(); key != "" {
			return d.dialWithKey(ctx, p, to, key)
		}
	}
	return c, err
}

func (d *Driver) dialWithKey(ctx context.Context, p *peer, to, key string) (*conn, error) {
	u, err := url.Parse(p.url)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, d.dialTimeout())
	defer cancel()
	c, err := p.dial(ctx, u, p.wake)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { c.Close() })
	stream, err := d.upgrade(ctx, p, c, u, to, key)
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		c.Close()
		if ctx.Err() != nil {
			err = ctx.Err()
		}
		return nil, err
	}
	return stream, nil
}

func address(u *url.URL) string {
	port := u.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443"}[u.Scheme]
	}
	return net.JoinHostPort(u.Hostname(), port)
}

// dial opens a TCP connection to the peer. Its attempts are half a round trip apart, because more of them would congest a slow link.
func (p *peer) dial(ctx context.Context, u *url.URL, retry <-chan struct{}) (net.Conn, error) {
	c, err := dialFirst(ctx, address(u), min(time.Duration(p.roundTrip.Load())/2, attemptTimeout), retry)
	if tcp, ok := c.(*net.TCPConn); ok {
		p.roundTrip.Store(int64(readProgress(tcp).roundTrip))
	}
	return c, err
}

// dialFirst returns the first connection that succeeds of several attempts, which overlap and are at least minInterval apart.
// Each value from retry starts one at once.
func dialFirst(ctx context.Context, address string, minInterval time.Duration, retry <-chan struct{}) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		conn net.Conn
		err  error
	}
	results := make(chan result)
	attempt := func(timeout time.Duration) { // 0 for none
		dialer := net.Dialer{Timeout: timeout, KeepAlive: -1} // pings find dead connections
		c, err := dialer.DialContext(ctx, "tcp", address)
		if timeout > 0 && !isRefused(err) {
			return // others go on
		}
		select {
		case results <- result{c, err}:
		case <-ctx.Done():
			if err == nil {
				c.Close()
			}
		}
	}
	interval := firstAttemptInterval
	next := time.NewTimer(max(interval, minInterval))
	defer next.Stop()
	go attempt(0)
	for attempts := 1; ; {
		select {
		case r := <-results:
			return r.conn, r.err
		case <-retry:
			go attempt(attemptTimeout)
		case <-next.C:
			interval = min(interval*5/4, lastAttemptInterval)
			next.Reset(max(interval, minInterval))
			if attempts++; attempts <= patientAttempts {
				go attempt(0)
			} else {
				go attempt(attemptTimeout)
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// secure starts TLS on a new connection if the URL asks for it.
func (d *Driver) secure(ctx context.Context, c net.Conn, u *url.URL) (net.Conn, error) {
	if u.Scheme != "https" {
		return c, nil
	}
	config := d.options.TLS.Clone()
	if config == nil {
		config = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	if config.ServerName == "" {
		config.ServerName = u.Hostname()
	}
	config.NextProtos = nil // HTTP/2 has no upgrade
	secure := tls.Client(c, config)
	err := secure.HandshakeContext(ctx)
	return secure, err
}

// upgrade turns a new connection into a stream.
func (d *Driver) upgrade(ctx context.Context, p *peer, c net.Conn, u *url.URL, to, key string) (*conn, error) {
	c, err := d.secure(ctx, c, u)
	if err != nil {
		return nil, err
	}
	nonce := newNonce()
	defer d.invitations.add(nonce)()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.JoinPath(streamPath).String(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Connection", "Upgrade")
	request.Header.Set("Upgrade", protocolName)
	request.Header.Set(nonceHeader, nonce)
	request.Header.Set(directionHeader, to)
	if key != "" {
		request.Header.Set("X-API-Key", key)
	}
	if known := p.opened.Swap(nil); known != nil {
		request.Header.Set(knownHeader, *known)
	}
	if err := request.Write(c); err != nil {
		return nil, err
	}
	reader := bufio.NewReaderSize(c, readBufferSize)
	response, err := http.ReadResponse(reader, request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close() //nolint:errcheck // it has no more than a short text
	switch {
	case response.StatusCode == http.StatusSwitchingProtocols && response.Header.Get("Upgrade") == protocolName:
	case response.Header.Get("Upgrade") == protocolName:
		reason, _ := io.ReadAll(io.LimitReader(response.Body, 1024))
		if err = errRejected; response.StatusCode == http.StatusUnauthorized {
			err = errUnauthorized
		}
		return nil, fmt.Errorf("%w: %s", err, strings.TrimSpace(string(reason)))
	default:
		return nil, whyNoStream(response.StatusCode)
	}
	proof, err := d.verifyServer(nonce, response.Header)
	if err != nil {
		return nil, err
	}
	if _, err := io.WriteString(c, proof); err != nil {
		return nil, err
	}
	return newConn(c, reader), nil
}
