package sandboxlab

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/relay"
)

// standIn lets a mock take the place of a public server, whether or not its cluster has a proxy.
//
// Suppose that a mock with the public name api.stripe.com speaks plain HTTP on port 8080. The name resolves to its node. There, the lab
// listens on port 443 with a certificate of the test authority, and passes the plain text on to port 8080. To the proxy of the faults, this
// is an ordinary server with TLS.
type standIn struct {
	cluster.StandIn
	address   string // of the mock
	keyring   *keyring.Keyring
	isPlain   atomic.Bool // the mock has responded to a handshake without TLS
	speaksTLS atomic.Bool // it has completed one
}

// serveStandIns opens the public ports of all nodes.
func (l sandboxLab) serveStandIns(all map[int]cluster.StandIn) (stop func(), _ error) {
	ctx, cancel := context.WithCancel(context.Background())
	stops := []func(){cancel}
	stop = func() {
		for _, step := range stops {
			step()
		}
	}
	for node, described := range all {
		s := &standIn{StandIn: described, address: net.JoinHostPort(l.Address(node), strconv.Itoa(described.Port)), keyring: l.keyring}
		closePorts, err := l.network.ServePorts(ctx, node, s.PublicPorts, func(conn *net.TCPConn, port int) { s.serve(ctx, conn, port) })
		if err != nil {
			stop()
			return nil, err
		}
		stops = append(stops, closePorts)
	}
	return stop, nil
}

func (s *standIn) serve(ctx context.Context, socket *net.TCPConn, port int) {
	defer context.AfterFunc(ctx, func() { relay.Reset(socket) })()
	client := relay.Stream(socket)
	var server relay.Stream
	var err error
	if slices.Contains([]int{443, 465, 8443}, port) {
		secure := tls.Server(socket, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (config *tls.Config, err error) {
			server, config, err = s.connect(ctx, hello)
			return config, err
		}})
		client = secure
		err = secure.HandshakeContext(ctx)
	} else {
		server, err = s.dial(ctx)
	}
	if err == nil {
		relay.Join(client, server)
		return
	}
	relay.Reset(socket)
	if server != nil {
		relay.Reset(server)
	}
}

func (s *standIn) dial(ctx context.Context) (relay.Stream, error) {
	conn, err := (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp4", s.address)
	stream, _ := conn.(relay.Stream)
	return stream, err
}

// connect returns a connection to the mock, and the settings for its client. That gets HTTP/1.1 if it can, which every mock speaks.
func (s *standIn) connect(ctx context.Context, hello *tls.ClientHelloInfo) (relay.Stream, *tls.Config, error) {
	certificate, err := s.keyring.Issue(append([]string{hello.ServerName, hello.Conn.LocalAddr().(*net.TCPAddr).IP.String()}, s.Names...)...)
	if err != nil {
		return nil, nil, err
	}
	config := &tls.Config{
		Certificates: []tls.Certificate{*certificate}, NextProtos: hello.SupportedProtos, SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
		CurvePreferences: keyring.FastCurves(),
	}
	if slices.Contains(config.NextProtos, "http/1.1") {
		config.NextProtos = []string{"http/1.1"}
	} else if slices.Contains(config.NextProtos, "h2") {
		config.NextProtos = []string{"h2"}
	}
	server, err := s.dial(ctx)
	if err != nil || s.isPlain.Load() {
		return server, config, err
	}
	offered := config.NextProtos
	if len(offered) == 0 {
		offered = []string{"http/1.1"}
	}
	if !s.speaksTLS.Load() { // a plain server may wait for the end of a line, so the first handshake has one
		offered = append(slices.Clip(offered), "\r\n\r\n")
	}
	secure := tls.Client(server, &tls.Config{ServerName: hello.ServerName, NextProtos: offered, InsecureSkipVerify: true}) //nolint:gosec // a node
	err = secure.HandshakeContext(ctx)
	if err == nil || s.speaksTLS.Load() {
		s.speaksTLS.Store(true)
		return secure, config, err
	}
	relay.Reset(server)
	if _, isOtherProtocol := errors.AsType[tls.RecordHeaderError](err); isOtherProtocol {
		s.isPlain.Store(true)
	}
	server, err = s.dial(ctx)
	return server, config, err
}
