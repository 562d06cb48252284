//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"chaosctl/server/internal/merge"
)

// checkIDs checks that the id of each acknowledged create leads to its memory, unless a request may have removed that.
func (c *cluster) checkIDs() error {
	for _, r := range c.requests {
		if r.Verb == Create && r.outcome == acknowledged && !c.hasID(r) && !c.mayBeRemoved(r) {
			return fmt.Errorf("%v %s was acknowledged with %s, which does not lead to the memory:\n%s", r.Step, r.value, r.id, c.dump())
		}
	}
	return nil
}

func (c *cluster) hasID(create *request) bool {
	final := &c.nodes[0].disk.image
	at := final.find(keyOf(create.Argument))
	return at >= 0 && merge.HasIDs(final.items[at].Item, merge.Item{ID: create.id})
}

// mayBeRemoved reports whether a request may have deleted the memory of a create, or moved another id to or from its title.
func (c *cluster) mayBeRemoved(create *request) bool {
	return slices.ContainsFunc(c.requests, func(r *request) bool {
		switch r.Verb {
		case Create, Content, Tags:
			return false
		case Rename:
			if r.id == create.id { // if both titles have the id, the old title gets a new one
				return true
			}
		}
		return r.mayTakeEffect() && (r.changes(keyOf(create.Argument)) || r.id == create.id) && (r.outcome != acknowledged || !c.precedes(r, create))
	})
}

func TestAcknowledgedIDStays(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		steps  string
		create string // value of the request whose id must stay
	}{
		"create and upsert on another node": {"@5ms 2 pause 40\n@10ms 2 create a\n@20ms 2 create a\n@30ms 0 create a", "v4"},
		"create after a refused deletion":   {"1 create a\n@10ms 2 deafen 0\n@10ms 2 deafen 1\n@11ms 2 delete a\n@200ms 1 create a", "v1"},
		"unknown rename to the title":       {"1 create d\n@9ms 1 pause 45\n@10ms 2 rename d\n@15ms 1 create a", "v4"},
		"unknown rename from the title":     {"0 create a\n@9ms 1 deafen 0\n@10ms 0 rename a\n@15ms 1 create a", "v4"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			steps, err := ParseHistory(test.steps)
			if err != nil {
				t.Fatal(err)
			}
			for seed := range uint64(20) {
				c := newCluster(Config{Seed: seed, Nodes: 3, Writes: 2, KeepDeleted: time.Hour}, nil)
				if err := c.run(steps, tracer{}); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				r := c.requests[slices.IndexFunc(c.requests, func(r *request) bool { return r.value == test.create })]
				if r.outcome != acknowledged || !c.hasID(r) {
					t.Fatalf("seed %d: %s does not lead to the memory:\n%s", seed, r.id, c.dump())
				}
			}
		})
	}
}
