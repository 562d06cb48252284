package server_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server"
)

// secureNode returns a node with TLS, not started. It discards the log, because these tests cause many failed
// handshakes.
func secureNode(t *testing.T, a *certAuthority) *node {
	t.Helper()
	n := newNode(t)
	own := a.issue(t, 2*time.Hour)
	n.config.Access.TLSCert, n.config.Access.TLSKey = own.certFile, own.keyFile
	n.config.Logger = slog.New(slog.DiscardHandler)
	n.base = strings.Replace(n.base, "http:", "https:", 1)
	return n
}

// tlsClient returns a client that trusts an authority and presents certificates.
func tlsClient(t *testing.T, a *certAuthority, shown ...tls.Certificate) (*http.Client, *tls.Config) {
	t.Helper()
	config := &tls.Config{RootCAs: a.pool(), Certificates: shown}
	transport := &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: time.Minute}, config
}

const healthy = "/api/v1/health"

func TestTLS(t *testing.T) {
	t.Parallel()
	a := newCertAuthority(t)
	n := secureNode(t, a)
	log := &safeBuffer{}
	n.config.Logger = slog.New(slog.NewTextHandler(log, nil))
	n.start(t)
	for version, want := range map[uint16]bool{tls.VersionTLS10: false, tls.VersionTLS11: false, tls.VersionTLS12: true, tls.VersionTLS13: true} {
		c, config := tlsClient(t, a)
		config.MinVersion, config.MaxVersion = tls.VersionTLS10, version
		answer, err := sendRequest(t.Context(), c, http.MethodGet, n.base+healthy, nil, "")
		if got := err == nil && answer.status == http.StatusOK; got != want {
			t.Errorf("%s: served %v (%v), want %v", tls.VersionName(version), got, err, want)
		}
	}
	c, config := tlsClient(t, a)
	for _, proto := range []string{"HTTP/2.0", "HTTP/1.1"} {
		if proto == "HTTP/1.1" {
			config.NextProtos = []string{"http/1.1"}
			c.Transport.(*http.Transport).CloseIdleConnections()
			c.Transport = &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
		}
		resp, err := c.Get(n.base + healthy)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.Proto != proto || resp.StatusCode != http.StatusOK {
			t.Errorf("%s %d, want %s 200", resp.Proto, resp.StatusCode, proto)
		}
	}
	if answer, err := sendRequest(t.Context(), client, http.MethodGet, strings.Replace(n.base, "https:", "http:", 1)+healthy, nil, ""); err == nil && answer.status != http.StatusBadRequest {
		t.Errorf("plain HTTP on the TLS port: %d, want 400", answer.status)
	}
	if want := "listening on " + n.base; !strings.Contains(log.String(), want) {
		t.Errorf("no %q in\n%s", want, log)
	}
}

// TestTLSShutdown stops a server that has a half-sent request and a connection without a handshake.
func TestTLSShutdown(t *testing.T) {
	t.Parallel()
	a := newCertAuthority(t)
	n := secureNode(t, a)
	n.config.ShutdownGrace = 100 * time.Millisecond
	n.start(t)
	address := strings.TrimPrefix(n.base, "https://")
	conn, err := tls.Dial("tcp", address, &tls.Config{RootCAs: a.pool()})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprint(conn, "POST /api/v1/memories HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{")
	silent, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	c, _ := tlsClient(t, a)
	if _, err := sendRequest(t.Context(), c, http.MethodGet, n.base+healthy, nil, ""); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	n.shutDown(t)
	if took := time.Since(began); took > 2*time.Second {
		t.Errorf("it took %v to stop", took)
	}
}

func allowlistFile(t *testing.T, lines ...string) string {
	t.Helper()
	return writeFileAtomically(t, filepath.Join(t.TempDir(), "allowlist"), strings.Join(lines, "\n"))
}

// TestMTLS checks that only the fingerprint of a client certificate counts.
func TestMTLS(t *testing.T) {
	t.Parallel()
	a, stranger := newCertAuthority(t), newCertAuthority(t)
	good, expired, foreign := a.issue(t, 2*time.Hour), a.issue(t, time.Minute), stranger.issue(t, 2*time.Hour)
	unlisted := a.issue(t, 2*time.Hour)
	chain := tls.Certificate{
		Certificate: slices.Concat(unlisted.certificate.Certificate, good.certificate.Certificate), PrivateKey: unlisted.certificate.PrivateKey,
	}
	n := secureNode(t, a)
	n.config.Access.MTLSAllowlist = allowlistFile(t,
		"# nodes", "sha256:"+good.fingerprint, strings.ToUpper(expired.fingerprint)+" # comment", colons(foreign.fingerprint))
	n.start(t)
	for name, test := range map[string]struct {
		shown []tls.Certificate
		want  bool
	}{
		"on the list":                          {[]tls.Certificate{good.certificate}, true},
		"on the list, expired":                 {[]tls.Certificate{expired.certificate}, true},
		"on the list, unknown authority":       {[]tls.Certificate{foreign.certificate}, true},
		"not on the list":                      {[]tls.Certificate{unlisted.certificate}, false},
		"no certificate":                       {nil, false},
		"listed certificate only in the chain": {[]tls.Certificate{chain}, false},
	} {
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			t.Run(name+", "+tls.VersionName(version), func(t *testing.T) {
				t.Parallel()
				c, config := tlsClient(t, a, test.shown...)
				config.MinVersion, config.MaxVersion = version, version
				answer, err := sendRequest(t.Context(), c, http.MethodGet, n.base+healthy, nil, "")
				switch {
				case test.want && (err != nil || answer.status != http.StatusOK):
					t.Errorf("%d, %v, want 200", answer.status, err)
				case !test.want && err == nil:
					t.Errorf("response %d, want a failed handshake", answer.status)
				case !test.want && version == tls.VersionTLS12 && !strings.Contains(err.Error(), "tls:"):
					t.Errorf("error %v, want a TLS error", err) // TLS 1.3 clients notice only after the handshake
				}
			})
		}
	}
}

func colons(fingerprint string) string {
	var pairs []string
	for i := 0; i < len(fingerprint); i += 2 {
		pairs = append(pairs, fingerprint[i:i+2])
	}
	return strings.Join(pairs, ":")
}

// TestMTLSRevoked removes a certificate from the allowlist while the server runs. Neither a resumed session nor an
// open connection may keep access.
func TestMTLSRevoked(t *testing.T) {
	t.Parallel()
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		t.Run(tls.VersionName(version), func(t *testing.T) {
			t.Parallel()
			a := newCertAuthority(t)
			kept, revoked := a.issue(t, 2*time.Hour), a.issue(t, 2*time.Hour)
			n := secureNode(t, a)
			path := allowlistFile(t, kept.fingerprint, revoked.fingerprint)
			reread := make(chan os.Signal)
			n.config.Access.MTLSAllowlist, n.config.ReloadSignals = path, reread
			n.start(t)
			resuming := func(i issuedCert) func() (bool, error) {
				sessions := tls.NewLRUClientSessionCache(4)
				return func() (resumed bool, err error) {
					conn, err := tls.Dial("tcp", strings.TrimPrefix(n.base, "https://"), &tls.Config{
						RootCAs: a.pool(), Certificates: []tls.Certificate{i.certificate}, ClientSessionCache: sessions,
						MinVersion: version, MaxVersion: version,
					})
					if err != nil {
						return false, err
					}
					defer conn.Close()
					fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", healthy)
					_, err = io.ReadAll(conn) // fails for a rejected TLS 1.3 client
					return conn.ConnectionState().DidResume, err
				}
			}
			one, other := resuming(kept), resuming(revoked)
			for _, connect := range []func() (bool, error){one, other} {
				if _, err := connect(); err != nil {
					t.Fatal(err)
				}
				if resumed, err := connect(); err != nil || !resumed {
					t.Fatalf("resumed %v, %v, want a resumed session", resumed, err)
				}
			}
			standing, config := tlsClient(t, a, revoked.certificate)
			config.MinVersion, config.MaxVersion = version, version
			if before, err := sendRequest(t.Context(), standing, http.MethodGet, n.base+healthy, nil, ""); err != nil || before.status != http.StatusOK {
				t.Fatal(before.status, err)
			}
			writeFileAtomically(t, path, kept.fingerprint)
			for range 2 { // the server takes the second signal after it handled the first
				reread <- syscall.SIGHUP
			}
			if after, err := sendRequest(t.Context(), standing, http.MethodGet, n.base+healthy, nil, ""); err != nil || after.status != http.StatusForbidden {
				t.Errorf("over an open connection: %d, %v, want 403", after.status, err)
			}
			if _, err := one(); err != nil {
				t.Errorf("listed certificate: %v", err)
			}
			if _, err := other(); err == nil {
				t.Error("a removed certificate still has access")
			}
		})
	}
}

// TestReloadCertificate replaces the server certificate while the server runs.
func TestReloadCertificate(t *testing.T) {
	t.Parallel()
	a, next := newCertAuthority(t), newCertAuthority(t)
	n := secureNode(t, a)
	reread := make(chan os.Signal)
	n.config.ReloadSignals = reread
	n.start(t)
	renewed := next.issue(t, 2*time.Hour)
	for from, to := range map[string]string{renewed.keyFile: n.config.Access.TLSKey, renewed.certFile: n.config.Access.TLSCert} {
		text, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		writeFileAtomically(t, to, string(text))
	}
	for range 2 {
		reread <- syscall.SIGHUP
	}
	c, _ := tlsClient(t, next)
	if _, err := sendRequest(t.Context(), c, http.MethodGet, n.base+healthy, nil, ""); err != nil {
		t.Errorf("with the new authority: %v", err)
	}
}

// TestKeyEncodings starts a server with each encoding of a private key.
func TestKeyEncodings(t *testing.T) {
	t.Parallel()
	a := newCertAuthority(t)
	key := newKey(t)
	sec1, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	big, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	for kind, test := range map[string]struct {
		public any
		der    []byte
	}{
		"EC PRIVATE KEY":  {&key.PublicKey, sec1},
		"RSA PRIVATE KEY": {&big.PublicKey, x509.MarshalPKCS1PrivateKey(big)},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			n := secureNode(t, a)
			template := a.issue(t, 2*time.Hour).certificate.Leaf
			cert, err := x509.CreateCertificate(rand.Reader, template, a.cert, test.public, a.key)
			if err != nil {
				t.Fatal(err)
			}
			writePEM(t, n.config.Access.TLSCert, "CERTIFICATE", cert)
			writePEM(t, n.config.Access.TLSKey, kind, test.der)
			n.start(t)
			c, _ := tlsClient(t, a)
			if _, err := sendRequest(t.Context(), c, http.MethodGet, n.base+healthy, nil, ""); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestInvalidTLSConfig has one error per case.
func TestInvalidTLSConfig(t *testing.T) {
	t.Parallel()
	a := newCertAuthority(t)
	other := a.issue(t, 2*time.Hour)
	missing := filepath.Join(t.TempDir(), "missing")
	for name, test := range map[string]struct {
		change func(*server.Config)
		want   string
		usage  bool // also reported by Validate
	}{
		"certificate alone":          {func(c *server.Config) { c.Access.TLSKey = "" }, "tls-cert and tls-key", true},
		"key alone":                  {func(c *server.Config) { c.Access.TLSCert = "" }, "tls-cert and tls-key", true},
		"allowlist without TLS":      {func(c *server.Config) { c.Access.TLSCert, c.Access.TLSKey, c.Access.MTLSAllowlist = "", "", "x" }, "mtls-allowlist needs", true},
		"client certificate alone":   {func(c *server.Config) { c.Access.ClientCert = other.certFile }, "quorum-client-cert and", true},
		"client key alone":           {func(c *server.Config) { c.Access.ClientKey = other.keyFile }, "quorum-client-cert and", true},
		"host name with TLS":         {func(c *server.Config) { c.Host = "localhost" }, `with TLS the host must be an IP address, not "localhost"`, false},
		"no such certificate":        {func(c *server.Config) { c.Access.TLSCert = missing }, "failed to load the TLS certificate " + missing, false},
		"key of another certificate": {func(c *server.Config) { c.Access.TLSKey = other.keyFile }, "failed to load the TLS certificate", false},
		"no such allowlist":          {func(c *server.Config) { c.Access.MTLSAllowlist = missing }, "failed to read mTLS allowlist from " + missing, false},
		"empty allowlist":            {func(c *server.Config) { c.Access.MTLSAllowlist = allowlistFile(t, "# empty", "") }, "is empty", false},
		"bad allowlist":              {func(c *server.Config) { c.Access.MTLSAllowlist = allowlistFile(t, "abc") }, "mTLS allowlist line 1: expected 64 hex chars", false},
		"missing client certificate": {func(c *server.Config) { c.Access.ClientCert, c.Access.ClientKey = missing, missing }, "failed to load the quorum client certificate " + missing, false},
		"no such authority":          {func(c *server.Config) { c.Access.PeerCA = missing }, "failed to read the peer CA", false},
		"authority without PEM":      {func(c *server.Config) { c.Access.PeerCA = allowlistFile(t, "abc") }, "holds no PEM certificate", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := secureNode(t, a)
			test.change(&n.config)
			err := server.Serve(t.Context(), n.config, func(net.Addr) { t.Error("the server starts") })
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v, want one with %q", err, test.want)
			}
			if got := n.config.Validate() != nil; got != test.usage {
				t.Errorf("rejected by Validate: %v, want %v", got, test.usage)
			}
		})
	}
}

// TestReplicationOverTLS replicates between three nodes with an API key, mTLS and a private authority. A node rejects
// peers whose certificate has another authority or address.
func TestReplicationOverTLS(t *testing.T) {
	t.Parallel()
	a, stranger := newCertAuthority(t), newCertAuthority(t)
	const key = "k3y"
	for name, test := range map[string]struct {
		primary issuedCert // server certificate of the first node
		peers   *certAuthority
		status  int
	}{
		"same authority":  {a.issue(t, 2*time.Hour), a, http.StatusCreated},
		"other authority": {a.issue(t, 2*time.Hour), stranger, http.StatusServiceUnavailable},
		"other address":   {a.issue(t, 2*time.Hour), nil, http.StatusServiceUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes, shown := make([]*node, 3), make([]issuedCert, 3)
			var list []string
			for i := range nodes {
				nodes[i] = secureNode(t, a)
				shown[i] = a.issue(t, 2*time.Hour)
				list = append(list, shown[i].fingerprint)
				if i == 0 {
					continue
				}
				own := a.issue(t, 2*time.Hour, net.IPv4(127, 0, 0, 9))
				if test.peers != nil {
					own = test.peers.issue(t, 2*time.Hour)
				}
				nodes[i].config.Access.TLSCert, nodes[i].config.Access.TLSKey = own.certFile, own.keyFile
			}
			allowed := allowlistFile(t, list...)
			for i, n := range nodes {
				var peers []string
				for j, other := range nodes {
					if i != j {
						peers = append(peers, other.base)
					}
				}
				n.setPeers(2, patientTimeout, peers...)
				n.config.Access.APIKeys = []string{key}
				n.config.Access.MTLSAllowlist, n.config.Access.PeerCA = allowed, a.file
				n.config.Access.ClientCert, n.config.Access.ClientKey = shown[i].certFile, shown[i].keyFile
				n.start(t)
			}
			c, config := tlsClient(t, a, shown[0].certificate)
			config.InsecureSkipVerify = true // the test must reach all nodes
			headers := map[string]string{"X-API-Key": key, "Content-Type": "application/json"}
			created, err := sendRequest(t.Context(), c, http.MethodPost, nodes[0].base+"/api/v1/memories", headers, `{"title":"t","content":"c"}`)
			if err != nil || created.status != test.status {
				t.Fatalf("create: %d %s %v, want %d", created.status, created.body, err, test.status)
			}
			if test.status != http.StatusCreated {
				if reason := created.decode(t)["reason"]; reason != "unreachable" {
					t.Errorf("reason %v, want unreachable", reason)
				}
				return
			}
			if acks := created.decode(t)["quorum_acks"]; acks != 2.0 {
				t.Errorf("quorum_acks %v, want 2", acks)
			}
			for i, n := range nodes {
				path := n.base + "/api/v1/memories/" + created.id(t)
				waitFor(t, convergenceTimeout, fmt.Sprintf("node %d has the memory", i), func() bool {
					got, err := sendRequest(t.Context(), c, http.MethodGet, path, headers, "")
					return err == nil && got.status == http.StatusOK
				})
			}
			if got, err := sendRequest(t.Context(), c, http.MethodGet, nodes[1].base+"/api/v1/stats", nil, ""); err != nil || got.status != http.StatusUnauthorized {
				t.Errorf("with a certificate but no key: %d %v, want 401", got.status, err)
			}
		})
	}
}

func TestPeerNeedsClientCertificate(t *testing.T) {
	t.Parallel()
	a := newCertAuthority(t)
	peer := secureNode(t, a)
	peer.config.Access.MTLSAllowlist = allowlistFile(t, a.issue(t, 2*time.Hour).fingerprint)
	peer.start(t)
	n := newNode(t)
	n.config.Logger = slog.New(slog.DiscardHandler)
	n.config.Access.PeerCA = a.file
	n.setPeers(2, patientTimeout, peer.base)
	n.start(t)
	got := n.create(t, "t")
	if diff := cmp.Diff(http.StatusServiceUnavailable, got.status); diff != "" {
		t.Errorf("create without a client certificate: %s (-want +got):\n%s", got.body, diff)
	}
}
