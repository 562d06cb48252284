//go:build integration

package simulation

import (
	"strings"
	"testing"
	"time"
)

// TestNewClusterCountsAllCopies has new clusters in which some nodes have caught up with all peers, and others cannot.
func TestNewClusterCountsAllCopies(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		nodes, writes int
		steps         string
	}{
		"a node stops that only one peer has reached": {3, 2, `
			@0ms 1 deafen 2
			@10ms 0 create a
			@200ms 2 crash 900
			0 tags a
			1 content a`},
		"a node stops before its peers have its log": {3, 2, `
			@0ms 0 create a
			@3ms 2 crash 900
			@20ms 0 tags a
			1 content a`},
		"only one node reaches the others": {5, 3, `
			@0ms 3 isolate
			@0ms 4 isolate
			@0ms 1 deafen 2
			@10ms 0 create a
			0 tags a`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			steps, err := ParseHistory(test.steps)
			if err != nil {
				t.Fatal(err)
			}
			for seed := range uint64(100) {
				runDefect(t, Config{Seed: seed, Nodes: test.nodes, Writes: test.writes, KeepDeleted: time.Hour}, steps)
			}
		})
	}
}

// TestCheckerRejectsNeedlessRefusal has a new node that takes the cluster for an old one, because a peer seems to have joined before.
func TestCheckerRejectsNeedlessRefusal(t *testing.T) {
	t.Parallel()
	steps, err := ParseHistory(`
		@0ms 1 isolate
		@10ms 0 create a
		0 tags a`)
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(Config{Seed: 1, Nodes: 3, Writes: 2, KeepDeleted: time.Hour}, nil)
	c.events, c.nodes[0].disk.image.hasJoined = nil, true
	for _, n := range c.nodes { // a first start again, now with that disk
		n.run = 0
		n.start()
	}
	if err := c.run(steps, tracer{}); err == nil || !strings.Contains(err.Error(), "no disk was lost") {
		t.Errorf("error = %v, want a needless refusal", err)
	}
}
