package proxy_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/smtp"
	"net/textproto"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/net/http2"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/protocol"
)

// tlsBench has a server with a certificate of another authority behind a proxy.
type tlsBench struct {
	*proxy.Proxy
	dial     proxy.Dial
	config   *tls.Config // of the server
	ours     *tls.Config // trusts the proxy
	theirs   *tls.Config // trusts the server
	keyDir   string
	requests atomic.Int32
}

func newKeyring(t *testing.T) (*keyring.Keyring, *tls.Config) {
	t.Helper()
	keys, err := keyring.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	config := &tls.Config{ServerName: "mock", RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(keys.Authority())
	return keys, config
}

func newTLSBench(t *testing.T, mode keyring.Mode, serve func(*tlsBench, net.Conn)) *tlsBench {
	t.Helper()
	other, theirs := newKeyring(t)
	certificate, err := other.Issue("mock")
	if err != nil {
		t.Fatal(err)
	}
	keys, ours := newKeyring(t)
	b := &tlsBench{
		Proxy: &proxy.Proxy{Keyring: keys}, config: &tls.Config{Certificates: []tls.Certificate{*certificate}}, ours: ours, theirs: theirs,
		keyDir: t.TempDir(),
	}
	keys.Begin(func(int, int) keyring.Mode { return mode }, map[int][]string{link.To: {b.keyDir}})
	server := listen(t, func(c *net.TCPConn) {
		defer c.Close()
		serve(b, c)
	})
	b.dial = listen(t, func(c *net.TCPConn) { b.Relay(c, link, server) })
	t.Cleanup(b.Close)
	return b
}

func (b *tlsBench) serveHTTPS(c net.Conn) {
	secure := tls.Server(c, b.config)
	for reader := bufio.NewReader(secure); ; {
		if _, err := http.ReadRequest(reader); err != nil {
			return
		}
		b.requests.Add(1)
		io.WriteString(secure, "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\npaid")
	}
}

// post returns the status of a request on a new connection, or 0.
func (b *tlsBench) post(t *testing.T, config *tls.Config) int {
	t.Helper()
	transport := &http.Transport{
		TLSClientConfig: config, ForceAttemptHTTP2: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return b.dial(ctx) },
	}
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport}).Post("https://mock/charges", "", nil)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	if _, err := io.ReadAll(response.Body); err != nil {
		return 0
	}
	return response.StatusCode
}

func (b *tlsBench) apply(rule proxy.Rule) *proxy.ActiveRule {
	rule.Links = map[proxy.Link]bool{link: true}
	rule.Count = 1
	return b.Apply(rule)
}

func (b *tlsBench) callerIs(pid int) {
	b.IdentifyCallers(link.From, func(*net.TCPConn) int { return pid })
}

// stranger returns a process that knows no certificate.
func stranger(t *testing.T) int {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sleep", "1000")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	return cmd.Process.Pid
}

func (b *tlsBench) wantObstacle(t *testing.T, want protocol.Obstacle) {
	t.Helper()
	if got := b.Requests()[link].Obstacles; len(got) != 1 || got[want] == 0 {
		t.Errorf("got the obstacles %v, want %v", got, want)
	}
}

func TestOutcomesInsideTLS(t *testing.T) {
	for name, want := range map[string]struct {
		rule   proxy.Rule
		status int
		runs   int32
	}{
		"lost request":  {proxy.Rule{Request: "POST /charges", Outcome: proxy.RequestLost}, 0, 0},
		"lost response": {proxy.Rule{Request: "POST /charges", Outcome: proxy.ResponseLost}, 0, 1},
		"half":          {proxy.Rule{Request: "POST /charges", Outcome: proxy.ResponseHalved}, 0, 1},
		"status":        {proxy.Rule{Request: "POST /charges", Outcome: proxy.RequestFailed, Status: 503}, 503, 0},
		"old name":      {proxy.Rule{Request: "exchange 3", Outcome: proxy.ResponseLost}, 0, 1},
		"handshake":     {proxy.Rule{Request: "exchange 1", Outcome: proxy.ResponseLost}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			b := newTLSBench(t, keyring.IfSafe, (*tlsBench).serveHTTPS)
			b.callerIs(stranger(t))
			rule := b.apply(want.rule)
			if status := b.post(t, b.ours); status != want.status || b.requests.Load() != want.runs || rule.Result().Count != 1 {
				t.Fatalf("got status %d after %d requests and %d hits", status, b.requests.Load(), rule.Result().Count)
			}
			if status := b.post(t, b.ours); status != http.StatusOK {
				t.Errorf("the retry got status %d", status)
			}
		})
	}
}

func TestStatusInHTTP2(t *testing.T) {
	for outcome, runs := range map[proxy.Outcome]int32{proxy.RequestFailed: 0, proxy.ResponseFailed: 1} {
		b := newTLSBench(t, keyring.Always, func(b *tlsBench, c net.Conn) {
			config := b.config.Clone()
			config.NextProtos = []string{"h2"}
			if secure := tls.Server(c, config); secure.HandshakeContext(t.Context()) == nil {
				count := func(http.ResponseWriter, *http.Request) { b.requests.Add(1) }
				//nolint:staticcheck // http.Server cannot take one connection
				new(http2.Server).ServeConn(secure, &http2.ServeConnOpts{Handler: http.HandlerFunc(count)})
			}
		})
		b.apply(proxy.Rule{Request: "POST /charges", Outcome: outcome, Status: 503})
		if status := b.post(t, b.ours); status != 503 || b.requests.Load() != runs {
			t.Errorf("%s: got status %d after %d requests", outcome, status, b.requests.Load())
		}
	}
}

func TestDuplicateInsideTLS(t *testing.T) {
	b := newTLSBench(t, keyring.Always, (*tlsBench).serveHTTPS)
	f := inject(t, b.Proxy, proxy.DuplicateRequests, 0)
	status := b.post(t, b.ours)
	if facts := heal(t, f); status != http.StatusOK || facts[proxy.RequestsDuplicated] != 1 || b.requests.Load() != 2 {
		t.Errorf("got status %d after %d requests, and the facts %v", status, b.requests.Load(), facts)
	}
}

func TestCallerThatWouldNoticeKeepsItsTLS(t *testing.T) {
	for want, prepare := range map[protocol.Obstacle]func(*tlsBench){
		protocol.Pinned:        func(b *tlsBench) { b.callerIs(os.Getpid()) },
		protocol.UnknownCaller: func(*tlsBench) {},
		protocol.ClientCertificate: func(b *tlsBench) {
			b.callerIs(stranger(t))
			b.config.ClientAuth = tls.RequireAnyClientCert
			b.theirs.Certificates = b.config.Certificates
		},
	} {
		b := newTLSBench(t, keyring.IfSafe, func(b *tlsBench, c net.Conn) {
			b.Requests() // its lock orders the changes of the test before this read
			b.serveHTTPS(c)
		})
		prepare(b)
		b.Requests()
		if status := b.post(t, b.theirs); status != http.StatusOK {
			t.Errorf("%v: the first request got status %d", want, status)
		}
		b.wantObstacle(t, want)
	}
}

func TestRejectedCertificateIsNotOfferedAgain(t *testing.T) {
	ended := make(chan struct{}, 3)
	b := newTLSBench(t, keyring.IfSafe, func(b *tlsBench, c net.Conn) {
		b.serveHTTPS(c)
		ended <- struct{}{}
	})
	b.callerIs(stranger(t))
	if status := b.post(t, b.theirs); status != 0 {
		t.Fatalf("the caller has accepted a stranger, and got status %d", status)
	}
	<-ended // the trial
	<-ended
	if status := b.post(t, b.theirs); status != http.StatusOK {
		t.Errorf("the second request got status %d", status)
	}
	b.wantObstacle(t, protocol.Pinned)
}

func TestSessionTicketIsNoResponse(t *testing.T) {
	record := func(kind byte) string { return string([]byte{kind, 3, 3, 0, 1, 0}) }
	hello, encrypted := record(22), record(23)
	var hasRun atomic.Bool
	p, dial := relay(t, listen(t, func(c *net.TCPConn) {
		defer c.Close()
		for _, response := range []string{hello, encrypted + encrypted, encrypted} { // to the hello, the Finished and the request
			if _, err := io.ReadFull(c, make([]byte, len(hello))); err != nil {
				return
			}
			hasRun.Store(response == encrypted)
			io.WriteString(c, response)
		}
	}))
	p.Apply(proxy.Rule{Links: map[proxy.Link]bool{link: true}, Request: "exchange 3", Outcome: proxy.ResponseLost})
	client := connect(t, dial)
	io.WriteString(client, hello)
	io.ReadFull(client, make([]byte, len(hello)))
	io.WriteString(client, encrypted+encrypted)
	if got, _ := io.ReadAll(client); string(got) != encrypted+encrypted || !hasRun.Load() {
		t.Errorf("the client got %q, and the server has run the request: %v", got, hasRun.Load())
	}
}

func TestDatabaseKeepsItsCertificate(t *testing.T) {
	const sslRequest, startup = "\x00\x00\x00\x08\x04\xd2\x16\x2f", "\x00\x00\x00\x10\x00\x03\x00\x00user\x00a\x00\x00"
	for _, hasKey := range []bool{true, false} {
		b := newTLSBench(t, keyring.IfSafe, func(b *tlsBench, c net.Conn) {
			io.ReadFull(c, make([]byte, len(sslRequest)))
			io.WriteString(c, "S")
			secure := tls.Server(c, b.config)
			io.ReadFull(secure, make([]byte, len(startup)))
			io.WriteString(secure, "Z\x00\x00\x00\x05I")
		})
		key, err := x509.MarshalPKCS8PrivateKey(b.config.Certificates[0].PrivateKey)
		if hasKey && err == nil {
			err = os.WriteFile(filepath.Join(b.keyDir, "server.key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600)
		}
		client := connect(t, b.dial)
		io.WriteString(client, sslRequest)
		client.Read(make([]byte, 1))
		secure := tls.Client(client, b.theirs)
		_, writeErr := io.WriteString(secure, startup)
		_, readErr := secure.Read(make([]byte, 1))
		if err := errors.Join(err, writeErr, readErr); err != nil {
			t.Fatal(err)
		}
		if !hasKey {
			b.wantObstacle(t, protocol.UnknownKey)
		} else if got := b.Requests()[link]; len(got.Obstacles) > 0 || got.Entries[len(got.Entries)-1].Name != "startup" {
			t.Errorf("got %+v", got)
		}
	}
}

func TestMailAfterSTARTTLS(t *testing.T) {
	b := newTLSBench(t, keyring.Always, func(b *tlsBench, c net.Conn) {
		text := textproto.NewConn(c)
		text.PrintfLine("220 ready")
		for line, err := text.ReadLine(); err == nil; line, err = text.ReadLine() {
			switch {
			case line == "STARTTLS":
				text.PrintfLine("220 go on")
				text = textproto.NewConn(tls.Server(c, b.config))
			case strings.HasPrefix(line, "EHLO"):
				text.PrintfLine("250-mock")
				text.PrintfLine("250 STARTTLS")
			default:
				text.PrintfLine("250 OK")
			}
		}
	})
	rule := b.apply(proxy.Rule{Request: "RCPT TO", Outcome: proxy.ResponseLost})
	client, err := smtp.NewClient(connect(t, b.dial), "mock")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(client.StartTLS(b.ours), client.Mail("a@example.com")); err != nil {
		t.Fatal(err)
	}
	if err := client.Rcpt("b@example.com"); err == nil || rule.Result().Count != 1 {
		t.Errorf("got %v after %d hits", err, rule.Result().Count)
	}
}
