package aimemory_test

import (
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster"
)

// serveMemory serves one memory as ai-memory does. It answers in another JSON style than the one of the requests.
func serveMemory(t *testing.T) cluster.NodeConfig {
	t.Helper()
	m := memory{}
	merge := func(r *http.Request) {
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
	}
	answer := func(w http.ResponseWriter, status int, body any) {
		w.WriteHeader(status)
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		encoder.Encode(body)
	}
	return serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch route := r.Method + " " + strings.TrimPrefix(r.URL.Path, "/api/v1/memories"); route {
		case "POST ":
			merge(r)
			m["id"] = "a b"
			answer(w, http.StatusCreated, m)
		case "PUT /a b":
			merge(r)
			answer(w, http.StatusOK, m)
		case "GET ":
			answer(w, http.StatusOK, map[string]any{"memories": []memory{m}})
		case "GET /a b":
			answer(w, http.StatusOK, map[string]any{"memory": m})
		case "GET /old", "PUT /old":
			answer(w, http.StatusNotFound, map[string]string{"error": "not found"})
		default:
			http.Error(w, "404 page not found", http.StatusNotFound)
		}
	})
}

func TestFields(t *testing.T) {
	a, node, random := newAdapter(t, 0), serveMemory(t), rand.New(rand.NewPCG(1, 2))
	want := cluster.Row{Key: "k", ID: "a b", Value: "v", Fields: map[string]string{}}
	for _, f := range a.Fields() {
		want.Fields[f.Name] = f.Create(random)
	}
	check := func() {
		t.Helper()
		row, found, err := a.Read(t.Context(), node, "a b")
		if diff := cmp.Diff(want, row); diff != "" || !found || err != nil {
			t.Errorf("found %v, %v; row (-want +got):\n%s", found, err, diff)
		}
		all, err := a.ReadAllFields(t.Context(), node, "ns")
		if diff := cmp.Diff([]cluster.Row{want}, all.Rows); diff != "" || err != nil {
			t.Errorf("%v; rows (-want +got):\n%s", err, diff)
		}
	}
	if r := a.Write(t.Context(), node, cluster.Write{Namespace: "ns", Key: "k", Value: "v", Fields: want.Fields}); r.Outcome != cluster.Acknowledged {
		t.Fatalf("write: %+v", r)
	}
	check()
	update := func(field, value string) {
		if r := a.Update(t.Context(), node, cluster.Update{ID: "a b", Field: field, Value: value}); r.Outcome != cluster.Acknowledged || r.ID != "a b" {
			t.Errorf("update %s: %+v", field, r)
		}
	}
	for _, f := range a.Fields() {
		if f.Update != nil {
			want.Fields[f.Name] = f.Update(random)
			update(f.Name, want.Fields[f.Name])
		}
	}
	want.Value = "line 1\n\"line 2\""
	update(cluster.ValueField, want.Value)
	check()
}

// A missing row must not be confused with a server that cannot update or read single rows.
func TestMissingRow(t *testing.T) {
	a, node := newAdapter(t, 0), serveMemory(t)
	for id, exists := range map[string]bool{"old": true, "no/route": false} {
		r := a.Update(t.Context(), node, cluster.Update{ID: id, Field: "priority", Value: "1"})
		if r.Outcome != cluster.Refused || r.NotFound != exists {
			t.Errorf("update %s: %+v", id, r)
		}
		if _, found, err := a.Read(t.Context(), node, id); found || (err == nil) != exists {
			t.Errorf("read %s: found %v, %v", id, found, err)
		}
	}
}
