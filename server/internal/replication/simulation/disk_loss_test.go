//go:build integration

package simulation

import (
	"slices"

	"chaosctl/server/internal/merge"
)

// noteDiskLoss is called after the disk of a node has lost synced changes. If no disk knows of a refusal any more, no protocol can tell
// the write from an acknowledged one.
func (n *node) noteDiskLoss() {
	c := n.cluster
	c.losses, n.lostAt = append(c.losses, c.now), c.now
	// Nodes notice a new disk, unless they may take the cluster for a new one.
	if n.disk.image.hasJoined || slices.ContainsFunc(c.nodes, (*node).mayFoundCluster) {
		c.unnoticed = append(c.unnoticed, c.now)
	}
	for _, r := range c.requests {
		knowsRefusal := func(other *node) bool { return other.disk.hasWithdrawn(r) }
		if r.outcome == refused && c.nodes[r.Node%c.Nodes].lostAt > r.start && !slices.ContainsFunc(c.nodes, knowsRefusal) {
			r.isRefusalLost = true
		}
	}
}

// mayFoundCluster reports whether the node has its first disk and has not caught up with all peers yet.
func (n *node) mayFoundCluster() bool {
	return n.lostAt == 0 && (!n.disk.hasJoined() || n.core != nil && n.core.Status(n.time()).IsJoining)
}

// noteRefusal checks that all copies count in a new cluster, whichever nodes are missing. Only a node that starts again while
// others join can be taken for one with a replaced disk.
func (n *node) noteRefusal(r *request) {
	c := n.cluster
	hasRestarted := slices.ContainsFunc(c.nodes, func(other *node) bool { return other.run > 1 })
	if n.core.Status(n.time()).Uncounted > 0 && !hasRestarted && !c.failed {
		c.needless = append(c.needless, r)
	}
}

// hasJoined reports whether it is durable that the node has joined.
func (d *disk) hasJoined() bool {
	if len(d.unsynced) > 0 {
		return d.unsynced[0].hasJoined
	}
	return d.image.hasJoined
}

// hasWithdrawn reports whether the withdrawals of all changes of a request are durable.
func (d *disk) hasWithdrawn(r *request) bool {
	return !slices.ContainsFunc(r.made, func(made change) bool {
		at := d.image.find(made.Key)
		if at < 0 {
			return true
		}
		details := d.committed(d.image.items[at]).Details
		return details == nil || slices.ContainsFunc(merge.Times(made.Before, made.Item), func(at int64) bool { return !slices.Contains(details.Withdrawn, at) })
	})
}
