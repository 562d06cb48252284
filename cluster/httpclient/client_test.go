// A race in this package would corrupt a history or a fault.
//ci:race always

package httpclient_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/httpclient"
	"chaosctl/test/support/freeport"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestMessage(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]string{
		" plain text\n": "plain text",
		"a < b":         "a < b",
		"<html><head><title>Error</title></head>\n<body> <h1>Not   here</h1></body></html>": "Error Not here",
		"\xff": "\uFFFD",
	} {
		if got := httpclient.Message([]byte(content)); got != want {
			t.Errorf("Message(%q) = %q, want %q", content, got, want)
		}
	}
}

// TestUnseen sends a request to a server, to one that ends without an answer, and to none.
func TestUnseen(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/drop" {
			panic(http.ErrAbortHandler)
		}
	}))
	defer server.Close()
	client := httpclient.New()
	defer client.CloseIdle()
	for name, test := range map[string]struct {
		url    string
		code   int
		unseen bool
	}{
		"answer":    {server.URL, http.StatusOK, false},
		"no answer": {server.URL + "/drop", 0, false},
		"no server": {fmt.Sprintf("http://127.0.0.1:%d", freeport.New(t)), 0, true},
	} {
		sent := 0
		answer, err := client.Do(t.Context(), httpclient.Request{Method: http.MethodPost, URL: test.url, Body: []byte("x"), Sent: func() { sent++ }})
		if answer.Code != test.code || answer.Unseen != test.unseen || (err != nil) != (test.code == 0) {
			t.Errorf("%s: answer %+v, error %v", name, answer, err)
		}
		if sent == 0 != test.unseen {
			t.Errorf("%s: %d calls of Sent", name, sent)
		}
	}
}

// TestConnections sends requests that leave their connection open, closed or interrupted.
func TestConnections(t *testing.T) {
	t.Parallel()
	var opened atomic.Int64
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/early" {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		switch r.URL.Path {
		case "/hang":
			<-r.Context().Done()
		case "/close":
			w.Header().Set("Connection", "close")
		}
		_, _ = io.WriteString(w, strings.Repeat("answer ", 1000))
	}))
	server.Config.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateNew {
			opened.Add(1)
		}
	}
	server.Start()
	defer server.Close()
	client := httpclient.New()
	defer client.CloseIdle()
	do := func(path string, size int, maxAnswer int64) (httpclient.Answer, error) {
		timeout := time.Minute
		if path == "/hang" {
			timeout = time.Second
		}
		ctx, cancel := context.WithTimeoutCause(t.Context(), timeout, errors.New("too slow"))
		defer cancel()
		return client.Do(ctx, httpclient.Request{Method: http.MethodPost, URL: server.URL + path, Body: make([]byte, size), MaxAnswer: maxAnswer})
	}
	for _, test := range []struct {
		name, path string
		size       int
		maxAnswer  int64
		code       int
		wantNew    int64 // connections
	}{
		{"first request", "/", 1, 1 << 20, http.StatusOK, 1},
		{"after a complete answer", "/", 1, 1 << 20, http.StatusOK, 0},
		{"after another one", "/", 1, 10, http.StatusOK, 0},
		{"after an answer that was read in part", "/close", 1, 1 << 20, http.StatusOK, 1},
		{"after the server closed the connection", "/hang", 1, 1 << 20, 0, 1},
		{"after an interrupted request", "/", 1, 1 << 20, http.StatusOK, 1},
		{"answered before it was read", "/early", 1 << 20, 1 << 20, http.StatusRequestEntityTooLarge, 0},
	} {
		before := opened.Load()
		answer, err := do(test.path, test.size, test.maxAnswer)
		if answer.Code != test.code || answer.Unseen || (err != nil) != (test.code == 0) || opened.Load()-before != test.wantNew {
			t.Errorf("%s: status %d, %d bytes, unseen: %v, error %v, %d new connections", test.name, answer.Code, len(answer.Body), answer.Unseen, err, opened.Load()-before)
		}
		if test.code == 0 && !strings.Contains(err.Error(), "too slow") {
			t.Errorf("%s: the error %q does not say why", test.name, err)
		}
		if test.code == http.StatusOK && int64(len(answer.Body)) != min(test.maxAnswer, 7000) {
			t.Errorf("%s: %d bytes", test.name, len(answer.Body))
		}
	}
}

// TestEndlessAnswer reads the beginning of an answer that never ends.
func TestEndlessAnswer(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for _, err := io.WriteString(w, "more"); err == nil; {
			_, err = io.WriteString(w, "more")
		}
	}))
	defer server.Close()
	client := httpclient.New()
	defer client.CloseIdle()
	answer, err := client.Do(t.Context(), httpclient.Request{Method: http.MethodGet, URL: server.URL, MaxAnswer: 10})
	if string(answer.Body) != "moremoremo" || err != nil {
		t.Errorf("answer %+v, error %v", answer, err)
	}
}

// TestLargeAnswers reads more of them at once than the client has room for. It runs alone: with the race detector on a busy machine, it
// would hold up the other tests for longer than they wait for a connection.
func TestLargeAnswers(t *testing.T) {
	text := strings.Repeat("0123456", 5<<20/7)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) }))
	defer server.Close()
	client := httpclient.New()
	defer client.CloseIdle()
	var readers sync.WaitGroup
	for _, limit := range []int{4 << 20, 4<<20 + 1, 4<<20 + 2, len(text), 64 << 20, 64 << 20} {
		readers.Go(func() {
			answer, err := client.Do(t.Context(), httpclient.Request{Method: http.MethodGet, URL: server.URL, MaxAnswer: int64(limit)})
			if string(answer.Body) != text[:min(limit, len(text))] || err != nil {
				t.Errorf("limit %d: %d bytes, error %v", limit, len(answer.Body), err)
			}
		})
	}
	readers.Wait()
}

// TestClosingServer reads from a server that closes each connection after its answer without saying so.
func TestClosingServer(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := http.NewResponseController(w).Hijack()
		if err == nil {
			_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
			conn.Close()
		}
	}))
	defer server.Close()
	client := httpclient.New()
	defer client.CloseIdle()
	for range 1000 {
		if answer, err := client.Do(t.Context(), httpclient.Request{Method: http.MethodGet, URL: server.URL, IsRead: true}); answer.Code != http.StatusOK {
			t.Fatal(err)
		}
	}
}

// TestIdleConnectionEnds restarts the server between two requests.
func TestIdleConnectionEnds(t *testing.T) {
	t.Parallel()
	client := httpclient.New()
	defer client.CloseIdle()
	address := fmt.Sprintf("127.0.0.1:%d", freeport.New(t))
	for range 3 {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		server.Listener.Close()
		server.Listener = listener
		server.Start()
		answer, err := client.Do(t.Context(), httpclient.Request{Method: http.MethodGet, URL: "http://" + address})
		if answer.Code != http.StatusOK || err != nil {
			t.Errorf("answer %+v, error %v", answer, err)
		}
		server.CloseClientConnections()
		server.Close()
	}
}
