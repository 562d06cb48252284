package replication

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/merge"
)

// TestSpares has the peer merge at once that has acknowledged most, and among equal ones the one that answers sooner.
func TestSpares(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		writes  int
		pending [3]int
		longest [3]time.Duration
		joining [4]bool // the peers, then this node
		want    [3]bool
	}{
		"one copy":      {2, [3]int{5, 0, 9}, [3]time.Duration{1, 9, 1}, [4]bool{}, [3]bool{true, false, true}},
		"two copies":    {3, [3]int{5, 0, 9}, [3]time.Duration{1, 9, 1}, [4]bool{}, [3]bool{false, false, true}},
		"all copies":    {4, [3]int{5, 0, 9}, [3]time.Duration{1, 9, 1}, [4]bool{}, [3]bool{}},
		"same progress": {2, [3]int{}, [3]time.Duration{3, 2, 1}, [4]bool{}, [3]bool{true, true, false}},
		"joining peer":  {2, [3]int{5, 0, 9}, [3]time.Duration{}, [4]bool{1: true}, [3]bool{false, true, true}},
		"joining node":  {2, [3]int{5, 0, 9}, [3]time.Duration{}, [4]bool{3: true}, [3]bool{false, false, true}},
	} {
		n := New(Options{Peers: 3, Writes: test.writes}, Start{Epochs: []Epoch{{ID: 1}}, HasJoined: !test.joining[3]})
		for i := range n.peers {
			n.peers[i].sender = &sender{node: n, pending: test.pending[i], isIncomplete: test.joining[i], probe: probe{longest: test.longest[i]}}
		}
		n.chooseSpares()
		var got [3]bool
		for i, p := range n.peers {
			got[i] = p.sender.isSpare
		}
		if got != test.want {
			t.Errorf("%s: spares %v, want %v", name, got, test.want)
		}
	}
}

// TestDeferredMerge sends changes to a receiver at certain times, in milliseconds, and looks when it merges them.
func TestDeferredMerge(t *testing.T) {
	t.Parallel()
	const end = 400
	every := func(pause, upto int) (times []int) {
		for at := 100; at < upto; at += pause {
			times = append(times, at)
		}
		return times
	}
	for name, test := range map[string]struct {
		arrivals []int
		urgent   int // arrival without Defer
		empty    int // arrival without items
		want     []int
	}{
		"single":            {[]int{100}, 0, 0, []int{100}},
		"a few":             {[]int{100, 102, 104}, 0, 0, []int{100, 102, 104}},
		"writes end":        {every(2, 134), 0, 0, append(every(2, 132), 140)},
		"continuous writes": {every(2, 200), 0, 0, append(every(2, 132), 182, 206)},
		"after a pause":     {append(every(2, 132), 200, 202), 0, 0, append(every(2, 132), 200, 202)},
		"only a cursor":     {[]int{100}, 100, 100, []int{150}},
		"cursor and items":  {[]int{100, 103}, 103, 100, []int{103}},
		"urgent":            {every(2, 136), 134, 0, append(every(2, 132), 134)},
	} {
		n := New(Options{Peers: 2, Writes: 2}, Start{Epochs: []Epoch{{ID: 1}}})
		n.Output()
		n.Accepted(Time{}, 1)
		var merged []int
		for ms := range end {
			now := Time{Elapsed: time.Duration(ms) * time.Millisecond}
			for _, at := range test.arrivals {
				if at == ms {
					m := &Changes{Items: []merge.Item{{}}, Defer: ms != test.urgent}
					if ms == test.empty {
						m.Items = nil
					}
					n.Received(now, 1, m)
				}
			}
			n.Tick(now)
			for range n.Output().Tasks {
				merged = append(merged, ms)
				n.incoming[0].merging = nil // as if the transaction had ended
			}
		}
		if diff := cmp.Diff(test.want, merged); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
