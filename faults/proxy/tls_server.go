package proxy

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"slices"
	"syscall"

	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/protocol"
)

const maxTLSRoutes = 1024

type tlsRoute struct {
	Link
	address, name string
}

// tlsServer is a server as a trial handshake has shown it to the proxy.
type tlsServer struct {
	chain              []*x509.Certificate // empty if the proxy cannot speak with it
	asksForCertificate bool
	clientIssuers      [][]byte         // that it accepts
	isStandIn          bool             // it has a certificate of the test authority already
	own                *tls.Certificate // of a database, with its key; may be nil

	// Guarded by Proxy.mu:
	wasAccepted bool              // a caller has sent data to the proxy in its place
	obstacle    protocol.Obstacle // that a caller has shown too late
}

func (h *handshake) route() tlsRoute {
	return tlsRoute{h.link, h.server.RemoteAddr().String(), h.hello.ServerName}
}

func (h *handshake) isDatabase() bool {
	return h.upgrade.Protocol == protocol.PostgreSQL || h.upgrade.Protocol == protocol.MySQL || slices.Contains(h.hello.SupportedProtos, "postgresql")
}

// learnServer sets h.known, unless the trial has lost its connection. The client's own connection must stay unused, because it may have
// to carry the client's own handshake. But a server may serve one connection at a time, so the trial takes the first one if it can.
func (h *handshake) learnServer(ctx context.Context) (err error) {
	p := h.proxy
	route := h.route()
	p.mu.Lock()
	h.known = p.tlsServers[route]
	p.mu.Unlock()
	if h.known != nil {
		return nil
	}
	socket := h.server.TCPConn
	if !h.upgrade.IsImmediate() {
		if socket, err = h.dial(ctx); err != nil {
			return nil //nolint:nilerr // the client's connection may still work
		}
	}
	if h.known = h.try(ctx, socket); h.known != nil {
		p.mu.Lock()
		if len(p.tlsServers) == maxTLSRoutes {
			clear(p.tlsServers)
		}
		p.tlsServers[route] = h.known
		p.mu.Unlock()
	}
	if h.upgrade.IsImmediate() {
		if socket, err = h.dial(ctx); err == nil {
			h.setServer(socket)
		}
	}
	return err
}

// try closes the socket.
func (h *handshake) try(ctx context.Context, socket *net.TCPConn) *tlsServer {
	defer context.AfterFunc(ctx, func() { reset(socket) })()
	s := &tlsServer{}
	config := h.clientConfig()
	config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		s.asksForCertificate = true
		s.clientIssuers = request.AcceptableCAs
		return &tls.Certificate{}, nil
	}
	trial := tls.Client(socket, config)
	defer func() { _ = trial.Close() }()
	err := h.upgrade.Repeat(socket)
	if err == nil {
		err = trial.HandshakeContext(ctx)
	}
	switch {
	case err == nil:
		s.chain = trial.ConnectionState().PeerCertificates
		s.isStandIn = h.proxy.Keyring.HasIssued(s.chain[0])
	case !s.asksForCertificate && (isDisconnect(err) || ctx.Err() != nil):
		return nil
	}
	if s.chain != nil && h.isDatabase() {
		s.own = h.proxy.Keyring.KeyOf(h.link.To, s.chain)
	}
	return s
}

func isDisconnect(err error) bool {
	causes := []error{io.EOF, io.ErrUnexpectedEOF, net.ErrClosed, context.Canceled, syscall.ECONNRESET, syscall.EPIPE, syscall.ETIMEDOUT}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// chooseCertificate sets h.certificate to one that the client will accept, or says why there is none.
//
// A database keeps its own certificate. By default, PostgreSQL's clients bind their login to it, and MariaDB's check it with the password.
func (h *handshake) chooseCertificate(ctx context.Context, mode keyring.Mode) (obstacle protocol.Obstacle, err error) {
	s := h.known
	if mode != keyring.Always {
		obstacle = h.findObstacle(ctx)
	}
	switch {
	case obstacle != 0 || s.chain == nil:
	case s.own != nil:
		h.certificate = s.own
	default:
		leaf := s.chain[0]
		names := append([]string{h.hello.ServerName, hostOf(h.server.RemoteAddr()), hostOf(h.client.LocalAddr())}, leaf.DNSNames...)
		for _, address := range leaf.IPAddresses {
			names = append(names, address.String())
		}
		h.certificate, err = h.proxy.Keyring.Issue(names...)
	}
	return obstacle, err
}

func (h *handshake) findObstacle(ctx context.Context) protocol.Obstacle {
	s := h.known
	h.proxy.mu.Lock()
	learned := s.obstacle
	h.proxy.mu.Unlock()
	switch {
	case learned != 0:
		return learned
	case s.asksForCertificate && (s.chain == nil || !h.isDatabase()):
		return protocol.ClientCertificate
	case s.chain == nil:
		return 0
	case h.isDatabase() && s.own == nil:
		return protocol.UnknownKey
	case s.asksForCertificate: // MySQL always asks. A caller that has one knows its issuer.
		if knows, _ := h.callerKnows(ctx); knows {
			return protocol.ClientCertificate
		}
		return 0
	case s.own != nil, s.isStandIn:
		return 0
	}
	switch knows, err := h.callerKnows(ctx); {
	case err != nil:
		return protocol.UnknownCaller
	case knows:
		return protocol.Pinned
	}
	return 0
}

func (h *handshake) callerKnows(ctx context.Context) (bool, error) {
	p := h.proxy
	p.mu.Lock()
	pid := h.caller
	p.mu.Unlock()
	if pid == 0 {
		pid = p.Keyring.CallerOf(h.client.TCPConn)
	}
	return p.Keyring.Knows(ctx, pid, h.known.chain, h.known.clientIssuers)
}

// followCertificate notices a server that has come back with another certificate.
func (h *handshake) followCertificate(chain []*x509.Certificate) error {
	if chain[0].Equal(h.known.chain[0]) {
		return nil
	}
	h.proxy.mu.Lock()
	delete(h.proxy.tlsServers, h.route())
	h.proxy.mu.Unlock()
	if h.known.own == nil {
		return nil
	}
	if h.certificate = h.proxy.Keyring.KeyOf(h.link.To, chain); h.certificate == nil {
		return errReset
	}
	return nil
}

// judge takes the client's reaction to the certificate, and corrects a wrong choice for later connections. Some clients reject a
// certificate without an alert. So a mere disconnect counts too, until one caller has accepted it.
func (h *handshake) judge(err error) {
	s := h.known
	h.proxy.mu.Lock()
	s.wasAccepted = s.wasAccepted || err == nil
	isRejected := err != nil && !h.isReset && (!isDisconnect(err) || !s.wasAccepted)
	h.proxy.mu.Unlock()
	if isRejected && s.own == nil && !s.isStandIn {
		h.giveUp(protocol.Pinned)
	}
}

func (h *handshake) giveUp(why protocol.Obstacle) {
	h.proxy.mu.Lock()
	defer h.proxy.mu.Unlock()
	h.known.obstacle = why
}
