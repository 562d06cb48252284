package server_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"chaosctl/server"
	"chaosctl/server/internal/memory"
)

// legacyServer has only the sync routes of ai-memory 0.6.0. It identifies memories by title and namespace, the
// greater text of updated_at wins, and there are no deletions.
type legacyServer struct {
	t *testing.T

	mu     sync.Mutex
	rows   map[string]memory.Memory // by namespace and title
	since  []string                 // values of the parameter since
	pushed int                      // number of memories received
	refuse string                   // title that it rejects
	limit  int                      // number of memories after which pushes fail; 0 for none
}

func startLegacyServer(t *testing.T) (s *legacyServer, base string) {
	t.Helper()
	s = &legacyServer{t: t, rows: map[string]memory.Memory{}}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /api/v1/sync/since", s.serveSince)
	routes.HandleFunc("POST /api/v1/sync/push", s.servePush)
	server := httptest.NewServer(routes)
	t.Cleanup(server.Close)
	return s, server.URL
}

func (s *legacyServer) serveSince(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	after, limit := r.FormValue("since"), 500
	if n, err := strconv.Atoi(r.FormValue("limit")); err == nil {
		limit = min(n, 10_000)
	}
	s.since = append(s.since, after)
	found := []memory.Memory{}
	for _, m := range s.rows {
		if m.UpdatedAt > after {
			found = append(found, m)
		}
	}
	slices.SortFunc(found, func(a, b memory.Memory) int { return cmp.Compare(a.UpdatedAt, b.UpdatedAt) })
	found = found[:min(limit, len(found))]
	_ = json.NewEncoder(w).Encode(map[string]any{"count": len(found), "limit": limit, "memories": found})
}

func (s *legacyServer) servePush(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var body struct {
		Sender   string          `json:"sender_agent_id"`
		Memories []memory.Memory `json:"memories"`
	}
	switch err := json.NewDecoder(r.Body).Decode(&body); {
	case err != nil || body.Sender == "" || body.Memories == nil:
		s.t.Errorf("invalid push %v: %v", body, err)
		w.WriteHeader(http.StatusUnprocessableEntity)
		return
	case len(body.Memories) > 1000:
		w.WriteHeader(http.StatusBadRequest)
		return
	case s.limit > 0 && s.pushed >= s.limit:
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	skipped := 0
	for _, m := range body.Memories {
		if s.pushed++; m.Title == s.refuse {
			skipped++
			continue
		}
		if here, there := s.rows[m.Namespace+"/"+m.Title]; !there || m.UpdatedAt > here.UpdatedAt {
			s.rows[m.Namespace+"/"+m.Title] = m
		}
	}
	_ = json.NewEncoder(w).Encode(map[string]any{
		"applied": len(body.Memories) - skipped, "noop": 0, "skipped": skipped, "dry_run": false,
		"receiver_agent_id": "anonymous:req-1", "receiver_clock": map[string]any{"entries": map[string]any{}},
	})
}

// put stores a memory like a client of the legacy server.
func (s *legacyServer) put(title, content, at string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rows["n/"+title] = memory.Memory{
		ID: "id-of-" + title, Tier: memory.TierLong, Namespace: "n", Title: title, Content: content, Tags: []string{}, Priority: 5,
		Confidence: 1, Source: "api", CreatedAt: at, UpdatedAt: at, Metadata: json.RawMessage("{}"),
	}
}

// contents returns the contents by title.
func (s *legacyServer) contents() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := map[string]string{}
	for _, m := range s.rows {
		found[m.Title] = m.Content
	}
	return found
}

// resetCounters returns the counters of requests since the last call.
func (s *legacyServer) resetCounters() (since []string, pushed int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	since, pushed = s.since, s.pushed
	s.since, s.pushed = nil, 0
	return since, pushed
}

// runSyncDaemon runs the daemon until it has logged a number of exchanges, and returns the log.
func runSyncDaemon(t *testing.T, db, peer string, page, exchanges int) string {
	t.Helper()
	logged := &safeBuffer{}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	done := make(chan error, 1)
	config := server.Config{DB: db, QuorumWrites: 1, QuorumPeers: &peer, Logger: slog.New(slog.NewTextHandler(logged, nil))}
	go func() { done <- server.RunSyncDaemon(ctx, config, 20*time.Millisecond, page) }()
	waitFor(t, convergenceTimeout, fmt.Sprint(exchanges, " exchanges"), func() bool {
		return strings.Count(logged.String(), "pulled=") >= exchanges || strings.Contains(logged.String(), "failed")
	})
	stop()
	if err := <-done; err != nil {
		t.Errorf("sync daemon: %v", err)
	}
	return logged.String()
}

// TestSyncDaemonWithLegacyServer syncs more memories of the same instant than fit into a page, changes on both
// sides, and a deletion. A second run continues where the first stopped.
func TestSyncDaemonWithLegacyServer(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	legacy, base := startLegacyServer(t)
	for i := range 25 {
		legacy.put(fmt.Sprint("moment-", i), "theirs", "2024-05-01T00:00:00+00:00")
	}
	for i := range 12 {
		legacy.put(fmt.Sprint("later-", i), "theirs", fmt.Sprintf("2024-05-02T00:00:%02d.5+00:00", i))
		n.create(t, fmt.Sprint("mine-", i))
	}
	log := runSyncDaemon(t, n.config.DB, base, 7, 3)
	if strings.Contains(log, "failed") || !strings.Contains(log, "pulled=37") || !strings.Contains(log, "pulled=0 pushed=0") {
		t.Errorf("logged:\n%s", log)
	}
	if got := n.call(t, http.MethodGet, "/api/v1/stats", "", nil, nil).decode(t)["total"]; got != 49.0 || len(legacy.contents()) != 49 {
		t.Fatalf("%v local memories, %d remote, want 49", got, len(legacy.contents()))
	}

	legacy.resetCounters()
	log = runSyncDaemon(t, n.config.DB, base, 7, 2)
	if since, pushed := legacy.resetCounters(); pushed != 0 || slices.Contains(since, "") || strings.Contains(log, "failed") {
		t.Errorf("the second run since for memories since %q and sent %d again\n%s", since, pushed, log)
	}

	if got := n.call(t, http.MethodDelete, "/api/v1/memories/id-of-later-4", "", nil, nil); got.status != http.StatusOK {
		t.Fatalf("delete: %d %s", got.status, got.body)
	}
	legacy.put("later-3", "changed there", "2100-06-01T00:00:00+00:00")
	legacy.put("later-4", "changed there", "2100-06-01T00:00:01+00:00")
	n.create(t, "mine-12")
	log = runSyncDaemon(t, n.config.DB, base, 7, 2)
	if got := legacy.contents(); got["mine-12"] == "" || !strings.Contains(log, "pulled=1") || strings.Contains(log, "rejected") {
		t.Errorf("the legacy server has %q\n%s", got, log)
	}
	here := fmt.Sprint(n.memories(t))
	if strings.Contains(here, "later-4|") || !strings.Contains(here, "later-3|changed there") {
		t.Errorf("a deleted memory is back, or a remote change is missing: %s", here)
	}
}

// TestSyncDaemonWithRejectedMemories has one invalid memory on each side. The daemon logs them and syncs the rest.
func TestSyncDaemonWithRejectedMemories(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	legacy, base := startLegacyServer(t)
	legacy.refuse = "unwanted"
	legacy.put("", "no title", "2024-05-01T00:00:00+00:00")
	legacy.put("fine", "theirs", "2024-05-01T00:00:01+00:00")
	n.create(t, "unwanted")
	n.create(t, "wanted")
	log := runSyncDaemon(t, n.config.DB, base, 500, 2)
	for _, want := range []string{"pulled=1 ", "rejected 1 memories; this node rejected 1 of the peer", "pulled=0 pushed=0"} {
		if !strings.Contains(log, want) {
			t.Errorf("the log lacks %q:\n%s", want, log)
		}
	}
	if got := legacy.contents(); len(got) != 3 || got["wanted"] == "" {
		t.Errorf("the legacy server has %q", got)
	}
}

// TestSyncDaemonAfterFailedPush checks that the next run sends only the pages that are missing.
func TestSyncDaemonAfterFailedPush(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	legacy, base := startLegacyServer(t)
	for i := range 30 {
		n.create(t, fmt.Sprint("mine-", i))
	}
	legacy.limit = 14
	if log := runSyncDaemon(t, n.config.DB, base, 7, 1); !strings.Contains(log, "cycle failed: push to "+base+": http status 500") {
		t.Errorf("the log lacks the failed push:\n%s", log)
	}
	legacy.limit = 0
	legacy.resetCounters()
	runSyncDaemon(t, n.config.DB, base, 7, 1)
	if _, pushed := legacy.resetCounters(); pushed != 16 || len(legacy.contents()) != 30 {
		t.Errorf("the second run sent %d memories and the server has %d, want 16 and 30", pushed, len(legacy.contents()))
	}
}
