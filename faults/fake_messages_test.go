package faults_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"
)

type interceptFunc = func(conn *net.TCPConn, to int, dial func(context.Context) (*net.TCPConn, error))

// fakeMessages sends messages between the nodes of a fake cluster. All intercepted connections lead to one HTTP server,
// which records the requests.
type fakeMessages struct {
	server   *httptest.Server
	handlers map[int]interceptFunc // by node

	mu       sync.Mutex // guards the fields below
	received []string
	sent     int
}

func newFakeMessages() *fakeMessages {
	m := &fakeMessages{handlers: map[int]interceptFunc{}}
	m.server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		m.mu.Lock()
		defer m.mu.Unlock()
		m.received = append(m.received, string(body))
	}))
	return m
}

func (m *fakeMessages) intercept(node int, handle interceptFunc) (stop func(context.Context) error, err error) {
	m.handlers[node] = handle
	return func(context.Context) error {
		delete(m.handlers, node)
		if len(m.handlers) == 0 {
			m.server.Close()
		}
		return nil
	}, nil
}

// These are less than the time by which delay_requests and reorder hold a message, and more than a busy machine needs.
const (
	maxMessageTime = 190 * time.Millisecond
	maxArrivalTime = 150 * time.Millisecond
)

// probe sends two requests over each link, the second one a little later. It returns an error unless each of them is
// answered in time and arrives once and in order.
func (m *fakeMessages) probe(ctx context.Context, nodes int) error {
	var links sync.WaitGroup
	errs := make([]error, nodes*nodes)
	for from := range m.handlers {
		for to := range nodes {
			if from != to {
				links.Go(func() { errs[from*nodes+to] = m.probeLink(ctx, from, to) })
			}
		}
	}
	links.Wait()
	return errors.Join(errs...)
}

func (m *fakeMessages) probeLink(ctx context.Context, from, to int) error {
	var requests sync.WaitGroup
	var errs [2]error
	var late error // the second message may overtake a late one on any link
	var want []string
	for i := range errs {
		message := m.newMessage()
		want = append(want, message)
		requests.Go(func() { errs[i] = m.send(ctx, from, to, message) })
		for deadline := time.Now().Add(maxArrivalTime); !m.hasReceived(message) && time.Now().Before(deadline); {
			time.Sleep(time.Millisecond)
		}
		if !m.hasReceived(message) {
			late = context.DeadlineExceeded
		}
	}
	requests.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	var received []string
	for _, message := range m.received {
		if slices.Contains(want, message) {
			received = append(received, message)
		}
	}
	if !slices.Equal(received, want) {
		errs[0] = errors.Join(errs[0], late, fmt.Errorf("node %d received %q from node %d, want %q", to, received, from, want))
	}
	return errors.Join(errs[:]...)
}

func (m *fakeMessages) newMessage() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sent++
	return fmt.Sprint("message ", m.sent)
}

func (m *fakeMessages) hasReceived(message string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(m.received, message)
}

func (m *fakeMessages) send(ctx context.Context, from, to int, message string) error {
	ctx, cancel := context.WithTimeout(ctx, maxMessageTime)
	defer cancel()
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return m.connect(ctx, from, to)
	}}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, m.server.URL, strings.NewReader(message))
	if err != nil {
		return err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		err = errors.New(response.Status)
	}
	return errors.Join(err, response.Body.Close())
}

// connect returns a connection whose other end is with the handler of the node.
func (m *fakeMessages) connect(ctx context.Context, from, to int) (net.Conn, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
	if err != nil {
		return nil, err
	}
	accepted, err := listener.Accept()
	if err != nil {
		return nil, err
	}
	go m.handlers[from](accepted.(*net.TCPConn), to, func(ctx context.Context) (*net.TCPConn, error) {
		server, err := new(net.Dialer).DialContext(ctx, "tcp", m.server.Listener.Addr().String())
		if err != nil {
			return nil, err
		}
		return server.(*net.TCPConn), nil
	})
	return conn, nil
}
