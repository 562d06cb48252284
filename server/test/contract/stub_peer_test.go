//go:build integration

package contract

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"
)

// stubPeer is a peer that records pushes and has a configurable response.
type stubPeer struct {
	*httptest.Server

	mu       sync.Mutex
	received []pushRequest
	handler  http.HandlerFunc
	replaced chan struct{} // closed when another handler replaces this one
}

type pushRequest struct {
	header http.Header
	path   string
	body   map[string]any
}

// newStubPeer returns a peer that acknowledges every push.
func newStubPeer(t *testing.T) *stubPeer {
	t.Helper()
	s := &stubPeer{handler: acknowledge, replaced: make(chan struct{})}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/sync/push" { // 0.6.0 lacks the other replication routes
			w.WriteHeader(http.StatusNotFound)
			return
		}
		text, _ := io.ReadAll(r.Body)
		var body map[string]any
		_ = json.Unmarshal(text, &body)
		s.mu.Lock()
		s.received = append(s.received, pushRequest{r.Header.Clone(), r.URL.Path, body})
		handler := s.handler
		s.mu.Unlock()
		r.Body = io.NopCloser(bytes.NewReader(text))
		handler(w, r)
	}))
	t.Cleanup(s.Close)
	t.Cleanup(func() { s.setHandler(acknowledge) }) // ends hanging requests
	return s
}

func (s *stubPeer) setHandler(handler http.HandlerFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handler = handler
	close(s.replaced)
	s.replaced = make(chan struct{})
}

// acknowledge responds as 0.6.0 does: with counts, but without ids.
func acknowledge(w http.ResponseWriter, r *http.Request) {
	var body struct{ Memories []any }
	_ = json.NewDecoder(r.Body).Decode(&body)
	writeJSON(w, map[string]any{
		"applied": len(body.Memories), "noop": 0, "skipped": 0, "dry_run": false,
		"receiver_agent_id": "anonymous:req-00000000", "receiver_clock": map[string]any{"entries": map[string]any{}},
	})
}

func respondPlainText(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok") }

func respondError(w http.ResponseWriter, _ *http.Request) {
	w.WriteHeader(http.StatusInternalServerError)
}

func acknowledgeAfter(delay time.Duration) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(delay):
			acknowledge(w, r)
		case <-r.Context().Done():
		}
	}
}

// hang does not respond until another handler replaces it.
func (s *stubPeer) hang(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	replaced := s.replaced
	s.mu.Unlock()
	select {
	case <-replaced:
	case <-r.Context().Done():
		return
	}
	s.mu.Lock()
	handler := s.handler
	s.mu.Unlock()
	handler(w, r)
}

func (s *stubPeer) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received = nil
}

func (s *stubPeer) requestCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.received)
}

// lastPush returns the latest request. Its body has only the fields that 0.6.0 reads.
func (s *stubPeer) lastPush(t *testing.T) map[string]any {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.received) == 0 {
		t.Fatal("the peer received no push")
	}
	last := s.received[len(s.received)-1]
	body := map[string]any{}
	for _, key := range []string{"dry_run", "memories", "sender_agent_id"} {
		body[key] = last.body[key]
	}
	return map[string]any{
		"body": body, "content-type": last.header.Get("Content-Type"), "method": http.MethodPost, "path": last.path,
	}
}

// lastSenderHeaders returns the headers of the latest request that identify its sender. Missing ones are nil.
func (s *stubPeer) lastSenderHeaders() map[string]any {
	s.mu.Lock()
	defer s.mu.Unlock()
	headers := map[string]any{"idempotency-key": nil, "x-agent-id": nil, "x-api-key": nil}
	for name := range headers {
		if value := s.received[len(s.received)-1].header.Get(name); value != "" {
			headers[name] = value
		}
	}
	return headers
}

// receivedTitles returns the titles of all received rows without duplicates.
func (s *stubPeer) receivedTitles() []any {
	s.mu.Lock()
	defer s.mu.Unlock()
	titles := []any{}
	for _, push := range s.received {
		rows, _ := push.body["memories"].([]any)
		for _, row := range rows {
			if title := row.(map[string]any)["title"]; !slices.Contains(titles, title) {
				titles = append(titles, title)
			}
		}
	}
	return titles
}
