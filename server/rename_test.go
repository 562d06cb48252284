package server_test

import (
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/test/support/needs"
	"chaosctl/test/support/postgres"
)

// TestUpdateMeetsRename has two nodes that need one copy change memories while the other one is down. One of them renames the memories.
func TestUpdateMeetsRename(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	database := postgres.Start(t)
	for _, name := range []string{"sqlite", "postgres"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := newCluster(t, 2, 1, 2*time.Second)
			if name == "postgres" {
				nodes[0].config.DB, nodes[1].config.DB = database.NewDatabase(t, "renaming"), database.NewDatabase(t, "updating")
			}
			updateAndRename(t, startAll(t, nodes))
		})
	}
}

func updateAndRename(t *testing.T, nodes []*node) {
	t.Helper()
	type fields = map[string]any
	tests := map[string]struct {
		before  fields   // an update on the second node
		renames []fields // on the first node
		after   fields   // an update on the second node
	}{
		"earlier content": {before: fields{"content": "changed"}, renames: []fields{{"title": "1"}}},
		"later content":   {renames: []fields{{"title": "2"}}, after: fields{"content": "changed"}},
		"other fields": {
			before:  fields{"tags": []any{"changed"}, "priority": 1.0, "confidence": 0.5},
			renames: []fields{{"title": "3", "content": "renamed"}},
			after:   fields{"tier": "long", "metadata": fields{"agent_id": "x", "is": "changed"}},
		},
		"same field":    {before: fields{"content": "lost"}, renames: []fields{{"title": "4", "content": "later"}}},
		"namespace":     {before: fields{"content": "changed"}, renames: []fields{{"namespace": "m"}}},
		"renamed twice": {before: fields{"content": "changed"}, renames: []fields{{"title": "5"}, {"title": "6"}}},
		"renamed back":  {before: fields{"content": "changed"}, renames: []fields{{"title": "7"}, {"title": "renamed back"}}},
		"two renames":   {before: fields{"title": "8", "content": "changed"}, renames: []fields{{"title": "9", "priority": 9.0}}},
	}
	ids, want := map[string]string{}, map[string]fields{}
	for name := range tests {
		ids[name], want[name] = nodes[0].create(t, name).id(t), fields{}
	}
	waitForMemories(t, convergenceTimeout, len(tests), nodes...)
	update := func(n *node, name string, patch fields) {
		t.Helper()
		if patch != nil {
			n.put(t, ids[name], patch).want(t, name, http.StatusOK, nil)
			maps.Copy(want[name], patch)
		}
	}
	nodes[0].shutDown(t)
	for name, test := range tests {
		update(nodes[1], name, test.before)
	}
	nodes[1].shutDown(t)
	nodes[0].start(t)
	for name, test := range tests {
		for _, patch := range test.renames {
			update(nodes[0], name, patch)
		}
	}
	nodes[0].shutDown(t)
	nodes[1].start(t)
	for name, test := range tests {
		update(nodes[1], name, test.after)
	}
	nodes[0].start(t)

	diff := ""
	defer func() {
		if diff != "" {
			t.Errorf("memories (-want +got):\n%s", diff)
		}
	}()
	for _, n := range nodes {
		waitFor(t, convergenceTimeout, "all updates", func() bool {
			got := map[string]fields{}
			for name, id := range ids {
				m, _ := n.get(t, "/api/v1/memories/"+id).decode(t)["memory"].(fields)
				maps.DeleteFunc(m, func(field string, _ any) bool { return want[name][field] == nil })
				got[name] = m
			}
			diff = cmp.Diff(want, got)
			return diff == ""
		})
	}
	waitForMemories(t, convergenceTimeout, len(tests)-1, nodes...) // one is in another namespace
}
