package model

import (
	"slices"

	"chaosctl/metrics/history"
)

// MayEvict reports whether a key may vanish from all nodes at any time, as in a cache that is full or whose keys expire. That is so
// without the guarantee durable, once the service has shown that it stores anything at all.
//
// An eviction only removes. It explains neither a deleted key that returns, nor a key that some nodes have and others lack.
func MayEvict(m *Model) bool {
	hasRows := func(o history.Observation) bool { return len(o.Rows) > 0 }
	return !m.promised.Durable && (m.ShowedWarmUp || slices.ContainsFunc(m.Observations, hasRows))
}

// MustKeep reports whether the key of each acknowledged write must be on some node at a checkpoint.
func MustKeep(m *Model, c Checkpoint) bool { return m.MustShow(c) && !MayEvict(m) }
