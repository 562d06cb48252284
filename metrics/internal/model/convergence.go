package model

import (
	"slices"

	"chaosctl/metrics/internal/index"
)

// Convergence compares the nodes that were alive at the first settling with the acknowledged writes.
type Convergence struct {
	Acked   int              // acknowledged writes that no delete may have undone
	Nodes   []int            // alive, in order
	Unread  []int            // of those, not read in full
	Missing map[int][]string // by node that was read: the acknowledged keys it lacked
}

// Convergence measures the convergence over all namespaces. With onlyOwed, it leaves out the writes that nodes need not show.
func (m *Model) Convergence(at Checkpoint, onlyOwed bool) Convergence {
	c := Convergence{Missing: map[int][]string{}}
	for _, n := range m.Namespaces() {
		required, settled := n.Required, m.Comparable(at.Readings(n.History))
		if onlyOwed || !m.HasFullCopies() { // the keys of a shard that is down do not belong on the live nodes
			required = n.Expected(at, settled)
		} else if len(settled) > 0 {
			required = n.RequiredAt(settled[0])
		}
		c.Acked += len(required)
		for _, o := range settled {
			c.Nodes = append(c.Nodes, o.Node)
			if !o.Readable() {
				c.Unread = append(c.Unread, o.Node)
				continue
			}
			missing, held := c.Missing[o.Node], n.Held(o)
			for _, op := range required {
				if !held.Has(n.KeyNumber(op.Key)) {
					missing = append(missing, m.Qualified(n.Namespace, op.Key))
				}
			}
			c.Missing[o.Node] = missing
		}
	}
	for _, nodes := range []*[]int{&c.Nodes, &c.Unread} {
		slices.Sort(*nodes)
		*nodes = slices.Compact(*nodes)
	}
	for _, node := range c.Unread { // it may have been read in another namespace
		delete(c.Missing, node)
	}
	return c
}

// Bound returns the convergence bound: the least fraction of the acknowledged writes that a live node
// holds. It is nil when nothing was acknowledged, no node was alive, or a live node could not be read.
func (c Convergence) Bound() *float64 {
	if len(c.Unread) > 0 {
		return nil
	}
	return c.UpperBound()
}

// UpperBound returns the bound over the nodes that could be read: the true bound is at most this.
// It is nil when nothing was acknowledged or no node was read.
func (c Convergence) UpperBound() *float64 {
	if c.Acked == 0 || len(c.Missing) == 0 {
		return nil
	}
	most := 0
	for _, missing := range c.Missing {
		most = max(most, len(missing))
	}
	return new(float64(c.Acked-most) / float64(c.Acked))
}

// MissingKeys returns the acknowledged keys that at least one node lacked, each once.
func (c Convergence) MissingKeys() []string {
	var keys []string
	for _, node := range c.Nodes {
		keys = append(keys, c.Missing[node]...)
	}
	slices.SortFunc(keys, index.CompareKeys)
	return slices.Compact(keys)
}
