// A race in this package would corrupt a history or a fault.
//ci:race always

package proxy_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/faults/proxy"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var link = proxy.Link{From: 0, To: 1}

// listen serves each connection with a function until the test ends.
func listen(t *testing.T, serve func(*net.TCPConn)) (dial proxy.Dial) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var connections sync.WaitGroup
	connections.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			connections.Go(func() { serve(conn.(*net.TCPConn)) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		connections.Wait()
	})
	return func(ctx context.Context) (*net.TCPConn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
		if err != nil {
			return nil, err
		}
		return conn.(*net.TCPConn), nil
	}
}

// relay returns a proxy and connects through it.
func relay(t *testing.T, server proxy.Dial) (*proxy.Proxy, proxy.Dial) {
	t.Helper()
	p := &proxy.Proxy{}
	dial := listen(t, func(c *net.TCPConn) { p.Relay(c, link, server) })
	t.Cleanup(p.Close)
	return p, dial
}

func connect(t *testing.T, dial proxy.Dial) *net.TCPConn {
	t.Helper()
	conn, err := dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func inject(t *testing.T, p *proxy.Proxy, kind proxy.Kind, delay time.Duration) *proxy.Fault {
	t.Helper()
	return p.Inject(proxy.Settings{Kind: kind, Links: map[proxy.Link]bool{link: true}, Delay: delay, Rand: rand.New(rand.NewPCG(1, 2))})
}

func heal(t *testing.T, f *proxy.Fault) map[string]int64 {
	t.Helper()
	if err := f.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	return f.Facts()
}

// streamServer answers each line with "ok LINE", and records it.
type streamServer struct {
	mu    sync.Mutex
	lines []string
}

func (s *streamServer) serve(c *net.TCPConn) {
	defer c.Close()
	for lines := bufio.NewReader(c); ; {
		line, err := lines.ReadString('\n')
		if err != nil {
			return
		}
		s.mu.Lock()
		s.lines = append(s.lines, strings.TrimSpace(line))
		s.mu.Unlock()
		if _, err := io.WriteString(c, "ok "+line); err != nil {
			return
		}
	}
}

func (s *streamServer) received() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.lines)
}

// ask sends a line and returns the answer.
func ask(c *net.TCPConn, line string) (string, error) {
	if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		return "", err
	}
	if _, err := io.WriteString(c, line+"\n"); err != nil {
		return "", err
	}
	answer, err := bufio.NewReader(c).ReadString('\n')
	return strings.TrimSpace(answer), err
}

func wantAnswer(t *testing.T, c *net.TCPConn, line string) {
	t.Helper()
	if answer, err := ask(c, line); err != nil || answer != "ok "+line {
		t.Errorf("%s: answer %q, %v", line, answer, err)
	}
}

func TestRelayWithoutFault(t *testing.T) {
	var large = bytes.Repeat([]byte("0123456789abcdef"), 1<<18)
	server := listen(t, func(c *net.TCPConn) { // returns everything after the client has sent all
		defer c.Close()
		data, err := io.ReadAll(c)
		if err == nil {
			_, _ = c.Write(data)
		}
	})
	_, dial := relay(t, server)
	c := connect(t, dial)
	go func() {
		_, _ = c.Write(large)
		_ = c.CloseWrite()
	}()
	if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, large) {
		t.Errorf("got %d of %d bytes back: %v", len(got), len(large), err)
	}
}

func TestResetIsRelayed(t *testing.T) {
	received, ended := make(chan struct{}), make(chan error, 1)
	server := listen(t, func(c *net.TCPConn) {
		defer c.Close()
		_, _ = c.Read(make([]byte, 1))
		close(received)
		_, err := c.Read(make([]byte, 1))
		ended <- err
	})
	_, dial := relay(t, server)
	c := connect(t, dial)
	if _, err := c.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	<-received
	_ = c.SetLinger(0)
	c.Close()
	if err := <-ended; err == nil || errors.Is(err, io.EOF) {
		t.Errorf("the server read %v after a reset", err)
	}
}

func TestUnreachableServer(t *testing.T) {
	refused := func(context.Context) (*net.TCPConn, error) { return nil, errors.New("refused") }
	_, dial := relay(t, refused)
	if c, err := dial(t.Context()); err == nil { // otherwise the reset came at once
		if answer, err := ask(c, "a"); err == nil {
			t.Errorf("got %q without a server", answer)
		}
		c.Close()
	}
	hanging := func(ctx context.Context) (*net.TCPConn, error) { <-ctx.Done(); return nil, ctx.Err() }
	_, dial = relay(t, hanging) // the cleanup ends it
	connect(t, dial)
}

func TestDropAcksOnStream(t *testing.T) {
	server := &streamServer{}
	p, dial := relay(t, listen(t, server.serve))
	c := connect(t, dial)
	wantAnswer(t, c, "before")
	f := inject(t, p, proxy.DropAcks, 0)
	go func() {
		for f.Facts()[proxy.AnswersDropped] == 0 {
			time.Sleep(time.Millisecond)
		}
		_ = f.Heal(t.Context())
	}()
	if answer, err := ask(c, "during"); err == nil {
		t.Errorf("got the answer %q", answer)
	}
	facts := heal(t, f)
	if got, want := server.received(), []string{"before", "during"}; !slices.Equal(got, want) {
		t.Errorf("the server received %v, want %v", got, want)
	}
	if facts[proxy.AnswersDropped] != int64(len("ok during\n")) || facts[proxy.ConnectionsReset] != 1 {
		t.Errorf("facts: %v", facts)
	}
	wantAnswer(t, connect(t, dial), "after")
}

func TestDelayRequests(t *testing.T) {
	server := &streamServer{}
	p, dial := relay(t, listen(t, server.serve))
	c := connect(t, dial)
	const delay = 50 * time.Millisecond
	f := inject(t, p, proxy.DelayRequests, delay)
	for range 3 {
		started := time.Now()
		wantAnswer(t, c, "during")
		if took := time.Since(started); took < delay {
			t.Errorf("answered after %v", took)
		}
	}
	if facts := heal(t, f); facts[proxy.MessagesDelayed] != 3 {
		t.Errorf("facts: %v", facts)
	}
	f = inject(t, p, proxy.DelayRequests, time.Hour)
	time.AfterFunc(10*time.Millisecond, func() { _ = f.Heal(t.Context()) })
	wantAnswer(t, c, "released")
}

// TestDuplicateOnStream plays a client that repeats each message until it is acknowledged.
func TestDuplicateOnStream(t *testing.T) {
	server := &streamServer{}
	p, dial := relay(t, listen(t, server.serve))
	c := connect(t, dial)
	time.Sleep(110 * time.Millisecond) // a new stream is not reset
	f := inject(t, p, proxy.DuplicateRequests, 0)
	if answer, err := ask(c, "a"); err == nil {
		t.Errorf("got the answer %q", answer)
	}
	wantAnswer(t, connect(t, dial), "a")
	if got, want := server.received(), []string{"a", "a"}; !slices.Equal(got, want) {
		t.Errorf("the server received %v, want %v", got, want)
	}
	if facts := heal(t, f); facts[proxy.ConnectionsReset] != 1 || facts[proxy.AnswersDropped] == 0 {
		t.Errorf("facts: %v", facts)
	}
}

func TestReorderOnStream(t *testing.T) {
	server := &streamServer{}
	p, dial := relay(t, listen(t, server.serve))
	c := connect(t, dial)
	time.Sleep(110 * time.Millisecond) // a new stream is not reset
	f := inject(t, p, proxy.Reorder, 0)
	if answer, err := ask(c, "a"); err == nil {
		t.Errorf("got the answer %q", answer)
	}
	wantAnswer(t, connect(t, dial), "b")
	for f.Facts()[proxy.MessagesReordered] == 0 {
		time.Sleep(time.Millisecond)
	}
	if got, want := server.received(), []string{"b", "a"}; !slices.Equal(got, want) {
		t.Errorf("the server received %v, want %v", got, want)
	}
	heal(t, f)
}

// httpServer records the bodies of the requests that change something.
func httpServer(t *testing.T) (*streamServer, proxy.Dial) {
	t.Helper()
	record := &streamServer{}
	server := http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		record.mu.Lock()
		record.lines = append(record.lines, r.Method+" "+string(body))
		record.mu.Unlock()
	})}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return record, func(ctx context.Context) (*net.TCPConn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
		if err != nil {
			return nil, err
		}
		return conn.(*net.TCPConn), nil
	}
}

func client(t *testing.T, dial proxy.Dial) *http.Client {
	t.Helper()
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: time.Minute}
}

func send(t *testing.T, c *http.Client, method, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, "http://node/", strings.NewReader(body))
	if err != nil {
		t.Error(err)
		return
	}
	response, err := c.Do(request)
	if err != nil {
		t.Error(err)
		return
	}
	response.Body.Close()
}

func TestDuplicateHTTPRequests(t *testing.T) {
	record, server := httpServer(t)
	p, dial := relay(t, server)
	c := client(t, dial)
	f := inject(t, p, proxy.DuplicateRequests, 0)
	large := strings.Repeat("x", 1<<20) // arrives in many parts
	send(t, c, http.MethodPost, large)
	send(t, c, http.MethodGet, "")
	facts := heal(t, f)
	got := record.received()
	slices.Sort(got)
	if want := []string{"GET ", "POST " + large, "POST " + large}; !slices.Equal(got, want) {
		t.Errorf("the server received %d requests, want %d", len(got), len(want))
	}
	if facts[proxy.RequestsDuplicated] != 1 {
		t.Errorf("facts: %v", facts)
	}
	send(t, c, http.MethodPut, "after")
	if got := record.received(); len(got) != 4 {
		t.Errorf("the server received %d requests, want 4", len(got))
	}
}

func TestReorderHTTPRequests(t *testing.T) {
	record, server := httpServer(t)
	p, dial := relay(t, server)
	c := client(t, dial)
	f := inject(t, p, proxy.Reorder, 0)
	var requests sync.WaitGroup
	requests.Go(func() { send(t, c, http.MethodPost, "first") })
	for !f.IsHolding() && len(record.received()) == 0 {
		time.Sleep(time.Millisecond)
	}
	requests.Go(func() { send(t, c, http.MethodPost, "second") })
	requests.Wait()
	if got, want := record.received(), []string{"POST second", "POST first"}; !slices.Equal(got, want) {
		t.Errorf("the server received %v, want %v", got, want)
	}
	if facts := heal(t, f); facts[proxy.MessagesReordered] != 1 {
		t.Errorf("facts: %v", facts)
	}
}
