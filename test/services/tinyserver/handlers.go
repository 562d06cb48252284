package main

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// timeFormat has a fixed width, so that timestamps sort as strings.
const timeFormat = "2006-01-02T15:04:05.000000000-07:00"

const (
	defaultListLimit = 20
	maxListLimit     = 200
	maxSinceLimit    = 10_000
	maxBodyBytes     = 2 << 20
)

func validSources() []string {
	return []string{"user", "claude", "hook", "api", "cli", "import", "consolidation", "system", "chaos"}
}

func (n *node) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/health", n.health)
	mux.HandleFunc("POST /api/v1/memories", n.create)
	mux.HandleFunc("GET /api/v1/memories", n.list)
	mux.HandleFunc("POST /api/v1/sync/push", n.push)
	mux.HandleFunc("GET /api/v1/sync/since", n.since)
	return http.MaxBytesHandler(mux, maxBodyBytes)
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client disconnected
}

func writeError(w http.ResponseWriter, status int, err error) {
	writeJSON(w, status, map[string]string{"error": err.Error()})
}

// health succeeds only if the store can write, as in ai-memory 0.6.0.
func (n *node) health(w http.ResponseWriter, _ *http.Request) {
	if err := n.rows.put(); err != nil {
		writeJSON(w, http.StatusServiceUnavailable, map[string]string{"status": "error", "service": "ai-memory"})
		return
	}
	writeJSON(w, http.StatusOK, map[string]string{"status": "ok", "service": "ai-memory"})
}

func (n *node) create(w http.ResponseWriter, r *http.Request) {
	now := time.Now().UTC().Format(timeFormat)
	m := row{
		ID: newID(), Tier: "mid", Namespace: "global", Tags: []string{}, Priority: 5, Confidence: 1,
		Source: "api", Metadata: map[string]any{},
	}
	if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}
	m.CreatedAt, m.UpdatedAt = now, now
	if err := n.validate(m); err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}
	if id, ok := n.rows.id(m.key()); ok {
		m.ID = id
	}
	if n.defect == neverAck {
		n.quorumNotMet(w, 1)
		return
	}
	localOnly := n.defect == ackBeforePeers && isAffected(m)
	if err := n.rows.put(n.newEntry(m, localOnly)); err != nil {
		writeError(w, http.StatusInternalServerError, err)
		return
	}
	copies := n.quorum
	if !localOnly {
		copies = n.replicate(r.Context(), m)
	}
	if n.defect == ackInPartition {
		copies = max(copies, n.quorum)
	}
	if copies < n.quorum {
		n.quorumNotMet(w, copies)
		return
	}
	writeJSON(w, http.StatusCreated, map[string]any{
		"id": m.ID, "tier": m.Tier, "namespace": m.Namespace, "title": m.Title, "agent_id": "anonymous",
		"quorum_acks": copies,
	})
}

func (n *node) quorumNotMet(w http.ResponseWriter, copies int) {
	w.Header().Set("Retry-After", "2")
	writeJSON(w, http.StatusServiceUnavailable, map[string]any{
		"error": "quorum_not_met", "got": copies, "needed": n.quorum, "reason": "timeout",
	})
}

func (n *node) validate(m row) error {
	valid := validSources()
	if n.defect == refuseChaos {
		valid = slices.DeleteFunc(valid, func(s string) bool { return s == "chaos" })
	}
	switch {
	case strings.TrimSpace(m.Title) == "":
		return errors.New("title cannot be empty")
	case strings.TrimSpace(m.Content) == "":
		return errors.New("content cannot be empty")
	case !slices.Contains(valid, m.Source):
		return fmt.Errorf("invalid source '%s' — must be one of: %s", m.Source, strings.Join(valid, ", "))
	}
	return nil
}

// newEntry returns the entry to store for a row.
func (n *node) newEntry(m row, localOnly bool) entry {
	if n.defect == truncate && n.port%10 == 8 && isAffected(m) {
		m.Content = m.Content[:len(m.Content)/2]
	}
	return entry{Row: m, LocalOnly: localOnly}
}

// isAffected reports whether a defect affects a row. Only its title decides, so that the order of requests does not matter.
func isAffected(m row) bool {
	return !strings.HasPrefix(m.Title, "warmup") && strings.TrimRight(m.Title, "258") != m.Title
}

func (n *node) list(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	limit, limitErr := parseCount(query.Get("limit"), defaultListLimit)
	offset, offsetErr := parseCount(query.Get("offset"), 0)
	if err := errors.Join(limitErr, offsetErr); err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}
	rows := n.rows.list(func(e entry) bool {
		return !query.Has("namespace") || e.Row.Namespace == query.Get("namespace")
	})
	if n.defect == list20 {
		rows = rows[:min(20, len(rows))]
	}
	rows = rows[min(offset, len(rows)):]
	rows = rows[:min(limit, maxListLimit, len(rows))]
	writeJSON(w, http.StatusOK, map[string]any{"memories": rows, "count": len(rows)})
}

func (n *node) push(w http.ResponseWriter, r *http.Request) {
	var body pushBody
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		writeError(w, http.StatusUnprocessableEntity, err)
		return
	}
	if err := n.merge(body.Memories); err != nil {
		writeError(w, http.StatusInternalServerError, err)
		return
	}
	writeJSON(w, http.StatusOK, map[string]any{
		"applied": len(body.Memories), "noop": 0, "skipped": 0, "dry_run": false,
		"receiver_agent_id": "anonymous", "receiver_clock": map[string]any{"entries": map[string]string{}},
	})
}

func (n *node) since(w http.ResponseWriter, r *http.Request) {
	after := r.URL.Query().Get("since")
	limit, err := parseCount(r.URL.Query().Get("limit"), 500)
	if err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}
	rows := n.rows.list(func(e entry) bool { return !e.LocalOnly && e.Row.UpdatedAt > after })
	if r.URL.Query().Get("unless") == n.rows.digest() { // the peer has them all
		rows = rows[:0]
	}
	slices.Reverse(rows)
	rows = rows[:min(limit, maxSinceLimit, len(rows))]
	writeJSON(w, http.StatusOK, map[string]any{"count": len(rows), "limit": limit, "memories": rows})
}

func parseCount(text string, defaultValue int) (int, error) {
	if text == "" {
		return defaultValue, nil
	}
	n, err := strconv.ParseUint(text, 10, 31)
	return int(n), err
}

// newID returns a version 4 UUID (RFC 9562, section 5.4).
func newID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
