package aimemory_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster"
	"chaosctl/test/support/freeport"
)

const testTimeout = time.Minute

// write writes once and returns the number of calls of Sent.
func write(t *testing.T, timeout time.Duration, n cluster.NodeConfig) (cluster.WriteResult, int32) {
	t.Helper()
	var sent atomic.Int32
	result := newAdapter(t, timeout).Write(t.Context(), n, cluster.Write{
		Namespace: "chaos-c1", Key: "key-1", Value: "value-1", Sent: func() { sent.Add(1) },
	})
	return result, sent.Load()
}

func TestWriteOutcomes(t *testing.T) {
	refusal := func(code int) cluster.WriteResult {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: code, Body: `{"error":"no"}`}
	}
	unknown := func(code int) cluster.WriteResult { return cluster.WriteResult{Code: code, Body: `{"error":"no"}`} }
	for _, tt := range []struct {
		code int
		body string
		want cluster.WriteResult
	}{
		{201, `{"id":"a","quorum_acks":2}`, cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 201, ID: "a", Acks: 2}},
		{201, `{"id":"a"}`, cluster.WriteResult{Outcome: cluster.Acknowledged, Code: 201, ID: "a"}},
		{400, `{"error":"no"}`, refusal(400)},
		{401, `{"error":"no"}`, refusal(401)},
		{403, `{"error":"no"}`, refusal(403)},
		{409, `{"error":"no"}`, refusal(409)},
		{413, `{"error":"no"}`, refusal(413)},
		{415, `{"error":"no"}`, refusal(415)},
		{422, `{"error":"no"}`, refusal(422)},
		{200, `{"error":"no"}`, unknown(200)},
		{202, `{"error":"no"}`, unknown(202)},
		{302, `{"error":"no"}`, unknown(302)},
		{404, `{"error":"no"}`, unknown(404)},
		{405, `{"error":"no"}`, unknown(405)},
		{429, `{"error":"no"}`, unknown(429)},
		{500, `{"error":"no"}`, unknown(500)},
		{502, `{"error":"no"}`, unknown(502)},
		{503, `{"error":"no"}`, cluster.WriteResult{QuorumNotMet: true, Code: 503, Body: `{"error":"no"}`}},
	} {
		t.Run(http.StatusText(tt.code), func(t *testing.T) {
			requests := 0
			result, sent := write(t, testTimeout, serve(t, func(w http.ResponseWriter, _ *http.Request) {
				requests++
				w.Header().Set("Location", "/elsewhere")
				w.WriteHeader(tt.code)
				io.WriteString(w, tt.body)
			}))
			if diff := cmp.Diff(tt.want, result); diff != "" {
				t.Errorf("result (-want +got):\n%s", diff)
			}
			if sent != 1 || requests != 1 {
				t.Errorf("%d calls of Sent, %d requests, want one of each", sent, requests)
			}
		})
	}
}

func TestUnreadableAcknowledgementIsUnknown(t *testing.T) {
	for name, body := range map[string]string{
		"no id": `{"quorum_acks":2}`, "no JSON": `created`, "truncated": `{"id":"a","quo`, "empty": ``, "id is a number": `{"id":1}`,
	} {
		t.Run(name, func(t *testing.T) {
			result, _ := write(t, testTimeout, serve(t, func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(http.StatusCreated)
				io.WriteString(w, body)
			}))
			if result.Outcome != cluster.Unknown || result.Code != 201 || result.Err == nil {
				t.Errorf("result = %+v, want Unknown with code and error", result)
			}
		})
	}
}

func TestWriteKeepsOneKiBOfTheMessage(t *testing.T) {
	result, _ := write(t, testTimeout, serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		io.WriteString(w, strings.Repeat("x", 3000))
	}))
	if len(result.Body) != 1024 {
		t.Errorf("the message has %d bytes, want 1024", len(result.Body))
	}
}

func TestWriteRequest(t *testing.T) {
	var got map[string]any
	write(t, testTimeout, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || r.URL.Path != "/api/v1/memories" || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("request = %s %s, %v", r.Method, r.URL, r.Header)
		}
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil {
			t.Error(err)
		}
		w.WriteHeader(http.StatusCreated)
	}))
	want := map[string]any{
		"title": "key-1", "content": "value-1", "namespace": "chaos-c1", "source": "chaos", "tier": "long",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("body (-want +got):\n%s", diff)
	}
}

// listen calls handle for each connection, one after the other.
func listen(t *testing.T, handle func(conn *net.TCPConn)) cluster.NodeConfig {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			handle(conn.(*net.TCPConn))
			conn.Close()
		}
	}()
	t.Cleanup(func() {
		listener.Close()
		<-done
	})
	return nodeAt(listener.Addr().String())
}

// readRequest reads until the end of a JSON body. It returns false if the connection ends first.
func readRequest(conn net.Conn) bool {
	var request strings.Builder
	buffer := make([]byte, 64<<10)
	for {
		n, err := conn.Read(buffer)
		request.Write(buffer[:n])
		if strings.HasSuffix(request.String(), "}") {
			return true
		}
		if err != nil {
			return false
		}
	}
}

const acknowledgement = "HTTP/1.1 201 Created\r\nContent-Length: 10\r\n\r\n{\"id\":\"a\"}"

func TestBrokenConnections(t *testing.T) {
	release := make(chan struct{})
	cases := map[string]struct {
		node cluster.NodeConfig
		want cluster.Outcome
		sent int32
	}{
		"no listener": {nodeAt(fmt.Sprint("127.0.0.1:", freeport.New(t))), cluster.Refused, 0},
		"end of file after sending": {listen(t, func(conn *net.TCPConn) {
			readRequest(conn)
		}), cluster.Unknown, 1},
		"reset after sending": {listen(t, func(conn *net.TCPConn) {
			readRequest(conn)
			conn.SetLinger(0)
		}), cluster.Unknown, 1},
		"truncated answer": {listen(t, func(conn *net.TCPConn) {
			readRequest(conn)
			io.WriteString(conn, acknowledgement[:len(acknowledgement)-4])
		}), cluster.Unknown, 1},
		"no HTTP": {listen(t, func(conn *net.TCPConn) {
			readRequest(conn)
			io.WriteString(conn, "220 mail\r\n")
		}), cluster.Unknown, 1},
		"no response": {listen(t, func(conn *net.TCPConn) {
			readRequest(conn)
			<-release
		}), cluster.Unknown, 1},
	}
	t.Cleanup(func() { close(release) }) // before listen waits for its handlers
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			timeout := testTimeout
			if name == "no response" {
				timeout = 2 * time.Second
			}
			result, sent := write(t, timeout, tt.node)
			if result.Outcome != tt.want || result.Err == nil {
				t.Errorf("result = %+v, want %v with an error", result, tt.want)
			}
			if sent != tt.sent {
				t.Errorf("%d calls of Sent, want %d", sent, tt.sent)
			}
		})
	}
}

// TestWriteIsNotRepeated closes a reused connection right after the second request: net/http must not
// send it again.
func TestWriteIsNotRepeated(t *testing.T) {
	var requests atomic.Int32
	node := listen(t, func(conn *net.TCPConn) {
		if readRequest(conn) {
			requests.Add(1)
			io.WriteString(conn, acknowledgement)
		}
		if readRequest(conn) {
			requests.Add(1)
		}
	})
	a := newAdapter(t, testTimeout)
	first := a.Write(t.Context(), node, cluster.Write{Key: "1", Value: "v"})
	second := a.Write(t.Context(), node, cluster.Write{Key: "2", Value: "v"})
	if first.Outcome != cluster.Acknowledged || second.Outcome != cluster.Unknown {
		t.Errorf("replies = %+v, %+v, want Acknowledged and Unknown", first, second)
	}
	if requests.Load() != 2 {
		t.Errorf("the server received %d requests, want 2", requests.Load())
	}
}

// TestSentFollowsTheLastByte uses a body that no buffer of the kernel can hold, so that a part of it is still with the client when
// the server has the header.
func TestSentFollowsTheLastByte(t *testing.T) {
	var sent, early atomic.Int32
	node := listen(t, func(conn *net.TCPConn) {
		request, err := http.ReadRequest(bufio.NewReader(conn))
		if err != nil {
			return
		}
		early.Store(sent.Load())
		if _, err := io.Copy(io.Discard, request.Body); err == nil {
			io.WriteString(conn, acknowledgement)
		}
	})
	result := newAdapter(t, testTimeout).Write(t.Context(), node, cluster.Write{
		Key: "large", Value: strings.Repeat("x", 32<<20), Sent: func() { sent.Add(1) },
	})
	if result.Outcome != cluster.Acknowledged {
		t.Fatalf("result = %+v", result)
	}
	if early.Load() != 0 || sent.Load() != 1 {
		t.Errorf("%d calls of Sent before the server read, %d in total, want 0 and 1", early.Load(), sent.Load())
	}
}

func TestCancelledWriteIsRefused(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	result := newAdapter(t, testTimeout).Write(ctx, serve(t, func(http.ResponseWriter, *http.Request) {
		t.Error("the server received a request")
	}), cluster.Write{Key: "k", Value: "v"})
	if result.Outcome != cluster.Refused || result.Err == nil {
		t.Errorf("result = %+v, want Refused with an error", result)
	}
}

// TestRefusedWritesNeverArrive cancels writes after 0 to 400 µs.
func TestRefusedWritesNeverArrive(t *testing.T) {
	arrived := make(chan string, 10_000)
	node := serve(t, func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Title string }
		if json.NewDecoder(r.Body).Decode(&body) == nil {
			arrived <- body.Title
		}
		w.WriteHeader(http.StatusCreated)
		io.WriteString(w, `{"id":"a"}`)
	})
	a := newAdapter(t, testTimeout)
	refused, outcomes := make(map[string]bool), make(map[cluster.Outcome]int)
	for i := range 2000 {
		key := time.Duration(i).String()
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i%400)*time.Microsecond)
		result := a.Write(ctx, node, cluster.Write{Key: key, Value: "v"})
		cancel()
		outcomes[result.Outcome]++
		refused[key] = result.Outcome == cluster.Refused
	}
	a.CloseIdle()
	// When this write is acknowledged, all earlier ones have arrived.
	if result := a.Write(t.Context(), node, cluster.Write{Key: "last", Value: "v"}); result.Outcome != cluster.Acknowledged {
		t.Fatalf("result = %+v", result)
	}
	for len(arrived) > 0 {
		if key := <-arrived; refused[key] {
			t.Errorf("write %s was refused and arrived", key)
		}
	}
	if outcomes[cluster.Refused] == 0 || outcomes[cluster.Acknowledged] == 0 {
		t.Errorf("outcomes = %v, want some of each", outcomes)
	}
	t.Logf("outcomes: %v", outcomes)
}
