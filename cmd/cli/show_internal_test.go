package cli

import (
	"testing"

	"chaosctl/metrics/history"
)

func TestNodesAreFoundByTheirNames(t *testing.T) {
	h := &history.History{Expectations: history.Expectations{Nodes: 3}, Roles: history.Roles{{Name: "api", Count: 2}, {Name: "db", Count: 1}}}
	for text, isValid := range map[string]bool{"2": true, "node2": true, "db/node2": true, "db": true, "api": false, "api/node2": false, "": false} {
		if node, err := findNode(h, text); (err == nil) != isValid || isValid && node != 2 {
			t.Errorf("%q: got %d, %v", text, node, err)
		}
	}
}
