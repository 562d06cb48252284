package server_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/postgres"
)

// TestPostgresNode replicates between two nodes with files and one with a PostgreSQL database. Each of them misses writes and
// deletions while it is stopped.
func TestPostgresNode(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const password = "s3cret" // which the server does not check
	url := postgres.Start(t).NewDatabase(t, "node")
	nodes := newCluster(t, 3, 2, patientTimeout)
	nodes[1].config.DB = strings.Replace(url, "postgres@", "postgres:"+password+"@", 1)
	var log bytes.Buffer
	nodes[1].config.Logger = slog.New(slog.NewTextHandler(&log, nil))
	startAll(t, nodes)
	want := 0
	create := func(n *node, title string) string {
		t.Helper()
		a := n.create(t, title)
		if a.status != http.StatusCreated {
			t.Fatalf("create: %d %s", a.status, a.body)
		}
		want++
		return a.decode(t)["id"].(string)
	}
	remove := func(n *node, id string) {
		t.Helper()
		if a := n.call(t, http.MethodDelete, "/api/v1/memories/"+id, "", nil, nil); a.status != http.StatusOK {
			t.Fatalf("delete: %d %s", a.status, a.body)
		}
		want--
	}
	for i, stopped := range nodes {
		others := append(append([]*node{}, nodes[:i]...), nodes[i+1:]...)
		var ids []string
		for j := range 9 {
			ids = append(ids, create(nodes[j%3], fmt.Sprintf("round %d, before %d", i, j)))
		}
		waitForMemories(t, convergenceTimeout, want, nodes...)
		stopped.shutDown(t)
		for j, id := range ids {
			if j%2 == 0 {
				remove(others[j/2%2], id)
			}
			create(others[j%2], fmt.Sprintf("round %d, during %d", i, j))
		}
		stopped.start(t)
		waitForMemories(t, convergenceTimeout, want, nodes...)
	}
	nodes[1].shutDown(t)
	if text := log.String(); !strings.Contains(text, "database: postgres://postgres@127.0.0.1") || strings.Contains(text, password) {
		t.Errorf("the log lacks the URL or contains the password:\n%s", text)
	}
}
