package transport_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/replication/transport/transporttest"
)

// TestHighLatency has round trips of 150 ms. A write needs one. Other programs on this machine may delay any write, so only
// the fastest shows the number of round trips.
func TestHighLatency(t *testing.T) {
	t.Parallel()
	nodes := newNodes(t, 2, 2)
	for _, n := range nodes {
		n.options.Peers[0] = "http://" + transporttest.SlowLink(t, strings.TrimPrefix(n.options.Peers[0], "http://"), 75*time.Millisecond)
	}
	startAll(t, nodes)
	var writers sync.WaitGroup
	var fastest [10]time.Duration // by writer
	for w := range fastest {
		fastest[w] = time.Hour
		writers.Go(func() {
			for i := range 5 {
				began := time.Now()
				d := nodes[w%2].create(string(rune('a'+w))+string(rune('a'+i)), "x")
				if d.Status != replication.Acknowledged {
					t.Errorf("create: %+v", d)
				}
				fastest[w] = min(fastest[w], time.Since(began))
			}
		})
	}
	writers.Wait()
	if took := slices.Min(fastest[:]); took >= 300*time.Millisecond {
		t.Errorf("the fastest write took %v, which is more than one round trip", took)
	}
	waitForSameContents(t, 50, nodes...)
}

// TestSlowPeer has a peer that needs longer than the interval of pings, but not longer than the timeout.
func TestSlowPeer(t *testing.T) {
	t.Parallel()
	nodes := newNodes(t, 2, 2)
	nodes[0].options.Timeout = 20 * time.Second
	nodes[1].slow = 2500 * time.Millisecond
	startAll(t, nodes)
	for _, title := range []string{"one", "two"} {
		if d := nodes[0].create(title, "x"); d.Status != replication.Acknowledged {
			t.Errorf("create: %+v", d)
		}
	}
}
