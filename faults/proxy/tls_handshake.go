package proxy

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"

	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
)

// handshake ends the TLS that a client has begun, or leaves it alone. It runs in the goroutine that reads from the client.
//
// Suppose that a shop sends a ClientHello to a mock. The proxy keeps it, and learns the mock's certificate from a handshake of its own:
// see tlsServer. If the shop may notice a stranger, the ClientHello goes on unchanged, and the connection has only exchanges. Otherwise the
// proxy makes one handshake with the mock and then one with the shop, so both agree on the version of HTTP. From then on, the tracker and
// the stages see plain text. Faults on packets hit both handshakes, but no stage sees them.
type handshake struct {
	*conn
	upgrade  protocol.Upgrade
	received []byte // from the client

	hello       *tls.ClientHelloInfo
	known       *tlsServer
	certificate *tls.Certificate // for the client
}

// run reports whether it has ended TLS. If not, the server must still get h.received.
func (h *handshake) run(ctx context.Context) (isEnded bool, err error) {
	mode := h.proxy.Keyring.Mode(h.link.From, h.link.To)
	isTarget := h.hasRule(func(r *ActiveRule) bool { return protocol.AimsAtTLSHandshake(r.rule.Request) })
	if mode == keyring.Never || isTarget || !h.readHello(ctx) {
		return false, nil
	}
	if !wait.For(ctx, h.connected) {
		return false, errReset
	}
	resume := h.responses.suspend()
	defer resume()
	if err := h.learnServer(ctx); err != nil || h.known == nil {
		return false, err
	}
	obstacle, err := h.chooseCertificate(ctx, mode)
	if err != nil || h.certificate == nil {
		h.tracker.stayEncrypted(obstacle)
		return false, err
	}
	negotiated, err := h.secureServer(ctx)
	if err == nil {
		err = h.secureClient(ctx, negotiated)
	}
	if err == nil {
		h.beginPlainText()
	}
	return true, err
}

// readHello reports whether the client speaks a version of TLS that is still in use.
func (h *handshake) readHello(ctx context.Context) bool {
	config := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		h.hello = hello
		return nil, errors.ErrUnsupported
	}}
	socket := &replayer{Conn: recorder{h.client.TCPConn, &h.received}, unread: h.received[h.upgrade.Offset:]}
	_ = tls.Server(socket, config).HandshakeContext(ctx) // it always fails
	return h.hello != nil && slices.ContainsFunc(h.hello.SupportedVersions, func(v uint16) bool { return v == tls.VersionTLS12 || v == tls.VersionTLS13 })
}

// clientConfig imitates the client. The proxy accepts every server, because it connects only to nodes.
func (h *handshake) clientConfig() *tls.Config {
	config := &tls.Config{
		ServerName: h.hello.ServerName, NextProtos: h.hello.SupportedProtos, DynamicRecordSizingDisabled: true,
		InsecureSkipVerify: true, //nolint:gosec // see above

		CurvePreferences: keyring.FastCurves(),
	}
	if !slices.Contains(h.hello.SupportedVersions, tls.VersionTLS13) {
		config.MaxVersion = tls.VersionTLS12
	}
	return config
}

func (h *handshake) secureServer(ctx context.Context) (tls.ConnectionState, error) {
	if _, err := h.server.Write(h.received[:h.upgrade.Offset]); err != nil {
		return tls.ConnectionState{}, err
	}
	s := &session{config: h.clientConfig(), socket: &replayer{Conn: h.server.TCPConn}}
	s.Conn = tls.Client(s.socket, s.config)
	if err := s.HandshakeContext(ctx); err != nil {
		return tls.ConnectionState{}, err
	}
	h.server.secure.Store(s)
	return s.ConnectionState(), h.followCertificate(s.ConnectionState().PeerCertificates)
}

func (h *handshake) secureClient(ctx context.Context, negotiated tls.ConnectionState) error {
	config := &tls.Config{
		Certificates: []tls.Certificate{*h.certificate}, MaxVersion: negotiated.Version, SessionTicketsDisabled: true,
		DynamicRecordSizingDisabled: true, // small records would split a response where its server has not
		CurvePreferences:            keyring.FastCurves(),
	}
	if negotiated.NegotiatedProtocol != "" {
		config.NextProtos = []string{negotiated.NegotiatedProtocol}
	}
	if h.known.asksForCertificate {
		config.ClientAuth = tls.RequestClientCert
	}
	s := &session{socket: &replayer{Conn: h.client.TCPConn, unread: h.received[h.upgrade.Offset:]}}
	s.Conn = tls.Server(s.socket, config)
	if err := s.HandshakeContext(ctx); err != nil {
		h.judge(err)
		return err
	}
	if len(s.ConnectionState().PeerCertificates) > 0 {
		h.giveUp(protocol.ClientCertificate)
	}
	h.client.secure.Store(s)
	return nil
}

// beginPlainText lets the exchanges of the connection keep the numbers that they have in TLS. Stored schedules aim at them.
func (h *handshake) beginPlainText() {
	t := h.tracker
	t.mu.Lock()
	t.conversation.Decrypt()
	if t.exchanges == nil {
		t.exchanges = newRequestTracker(protocol.NewExchanges())
	}
	var marks []mark
	for _, message := range []string{"ClientHello", "Finished"} {
		marks = append(marks, t.exchangesFromClient(chunk{data: []byte(message)}, false).marks...)
		t.exchangesFromServer([]byte(message))
	}
	t.mu.Unlock()
	h.proxy.mu.Lock()
	defer h.proxy.mu.Unlock()
	for _, m := range marks {
		h.noteHandshake(m.request)
	}
}

func hostOf(address net.Addr) string { return address.(*net.TCPAddr).IP.String() }

func (t *requestTracker) findUpgrade(data []byte) (protocol.Upgrade, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.conversation.FindUpgrade(data)
}

func (t *requestTracker) stayEncrypted(why protocol.Obstacle) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.conversation.StayEncrypted(why)
}

func (t *requestTracker) beforeTickets(data []byte) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.conversation.BeforeTickets(data)
}
