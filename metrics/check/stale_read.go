package check

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
)

func staleReadChecker() Checker {
	return Checker{
		Name:       "stale_read",
		Definition: "A read of one key shows no older value than its node has acknowledged or shown before.",
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      indexed(perField(staleRead)),
		Decisive:   Decisive{Rank: 210, Event: AtReadingOfNode, Contradicts: AckedByNode, Note: "the node had acknowledged or shown a newer state before"},
	}
}

// staleRead covers read-your-writes and monotonic reads of all clients that stay on one node. Other nodes may show a write
// later. After a kill, a node may lack values that it has shown; crashDurability checks those that it has
// acknowledged.
func staleRead(n *index.Namespace) metrics.Finding {
	g := n.Expectations.Guarantees
	gating, known := g.Durable && !g.StaleReads, newNodeKnowledge(n)
	reads := 0
	var stale []string
	for i := range n.Operations {
		if op := &n.Operations[i]; op.Kind == history.Read && op.Outcome == history.OK {
			if _, isKnown := n.Source(op.Node); !isKnown { // each read may show another copy
				continue
			}
			reads++
			if known.isStale(op) {
				stale = append(stale, op.Key)
			}
		}
	}
	switch {
	case reads == 0:
		return NotTested("no key was read alone")
	case len(stale) > 0:
		return fail(gating, unique(stale), "%d of %d reads missed what their node had acknowledged or shown before", len(stale), reads)
	}
	return withNumber(pass(gating), "reads", reads)
}

// nodeKnowledge holds the oldest state of each key that each node may show.
type nodeKnowledge struct {
	history *history.History
	ages    map[history.KeyValue]valueAge
	bounds  map[nodeKey][]lowerBound  // ordered by time
	present map[nodeKey]time.Duration // first acknowledgement of a write that no delete may have undone
}

// nodeKey is a key on a node between two kills.
type nodeKey struct {
	node, kills int
	key, id     string // the id only in present: the key may also exist with another one
}

// lowerBound says that from a time on, a node shows no value that is older than a write that began then.
type lowerBound struct{ from, writeBegan time.Duration }

func newNodeKnowledge(n *index.Namespace) *nodeKnowledge {
	k := &nodeKnowledge{n.History, valueAges(n, 1), map[nodeKey][]lowerBound{}, map[nodeKey]time.Duration{}}
	for i := range n.Operations {
		op := &n.Operations[i]
		began := op.Invoked
		if op.Kind == history.Read {
			age, written := k.ages[history.KeyValue{Key: op.Key, Hash: op.Hash}]
			if began = age.ackedWriteBegan; !written {
				continue
			}
		}
		if op.Outcome == history.OK && began != history.Never && !n.IsContended(op) {
			key := k.key(op, op.Invoked)
			k.bounds[key] = append(k.bounds[key], lowerBound{op.Returned, began})
		}
	}
	for _, bounds := range k.bounds {
		slices.SortFunc(bounds, func(a, b lowerBound) int { return cmp.Compare(a.from, b.from) })
		for i := range bounds[1:] {
			bounds[i+1].writeBegan = max(bounds[i].writeBegan, bounds[i+1].writeBegan)
		}
	}
	for _, op := range n.Required {
		key := k.key(op, op.Invoked)
		key.id = op.ID
		if since, ok := k.present[key]; !ok || op.Returned < since {
			k.present[key] = op.Returned
		}
	}
	return k
}

// key takes the earliest time of an operation that sets a bound, and the latest of a read that must keep it. If their keys are
// equal, one process has served both.
func (k *nodeKnowledge) key(op *history.Operation, at time.Duration) nodeKey {
	key := nodeKey{node: op.Node, key: op.Key}
	source, _ := k.history.Source(op.Node)
	for _, w := range k.history.FaultWindows {
		if w.Killed && deadFrom(w) <= at && slices.Contains(w.Nodes, source) {
			key.kills++
		}
		if (w.Restarted || w.Starved) && slices.Contains(w.Nodes, source) {
			for _, e := range k.history.Exits {
				if e.Node == source && e.At <= at {
					key.kills++
				}
			}
		}
	}
	return key
}

func (k *nodeKnowledge) isStale(read *history.Operation) bool {
	key := k.key(read, read.Returned)
	if read.Hash == "" {
		key.id = read.ID
		since, ok := k.present[key]
		return ok && since <= read.Invoked
	}
	bounds := k.bounds[key]
	earlier := sort.Search(len(bounds), func(i int) bool { return bounds[i].from > read.Invoked })
	age, written := k.ages[history.KeyValue{Key: read.Key, Hash: read.Hash}]
	return earlier > 0 && written && age.shownUntil < bounds[earlier-1].writeBegan
}
