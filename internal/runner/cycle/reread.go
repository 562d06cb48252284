package cycle

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/sys/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Each cycle reads the namespaces that have waited longest. The last one of a cluster takes more time for that.
const (
	rereadTime     = 30 * time.Millisecond
	lastRereadTime = 3 * time.Second
	maxKeptRows    = 100_000 // of a cluster
)

// settledRows are the rows of a namespace on which the nodes agreed at the end of its cycle.
type settledRows struct {
	namespace string
	hashes    map[string]string // by key
	uncertain map[string]bool   // keys with a change that may still take effect
	read      readFunc          // of the workload that wrote them
}

// keepRows remembers the rows of a cycle that has passed. If its faults may have removed earlier ones, it forgets those.
func (c *cycle) keepRows(record metrics.Record) {
	d := c.deployment
	if !slices.ContainsFunc(record.Findings, func(f metrics.Finding) bool { return f.Checker == metrics.EarlierKeysCheck && f.Gating }) {
		d.settled, d.keptRows = nil, 0
	}
	if !c.history.HasRows() || !c.isSound(record) || d.keptRows > maxKeptRows {
		return
	}
	for _, h := range c.history.ByNamespace() {
		final := h.Comparable(h.LastObservationsAt(history.AtFinal))
		if len(final) == 0 {
			continue
		}
		s := settledRows{h.Namespace, hashesOf(final[0]), map[string]bool{}, c.workload.Read}
		for i := range h.Operations {
			if op := &h.Operations[i]; op.Kind != history.Read && op.Outcome == history.Unknown {
				s.uncertain[op.Key] = true
			}
		}
		d.settled, d.keptRows = append(d.settled, s), d.keptRows+len(s.hashes)
	}
}

func hashesOf(o history.Observation) map[string]string {
	hashes := make(map[string]string, len(o.Rows))
	for _, row := range o.Rows {
		hashes[row.Key] = row.Hash
	}
	return hashes
}

// rereadEarlier compares namespaces of earlier cycles. A node gets the settle limit for them, because it may catch up in any order.
func (c *cycle) rereadEarlier(ctx context.Context) error {
	d, began, limit := c.deployment, c.elapsed(), rereadTime
	if len(d.settled) == 0 || len(c.allNodes()) == 0 {
		return nil
	}
	if !c.hasSuccessor() || len(c.downNodes()) > 0 {
		limit = lastRereadTime
	}
	for range d.settled {
		var r history.Reread
		for first, isOver := c.elapsed(), false; !isOver; {
			isLast := c.elapsed()-first >= c.Settings.SettleTimeout || !c.hasAgreed
			r = c.reread(ctx, d.settled[0])
			if err := c.checkExits(); err != nil {
				return err
			}
			r.Began = first
			isOver = isLast || len(r.Nodes) == 0 && r.Error == "" || metrics.MayLoseEarlierKeys(&c.history) || !wait.Sleep(ctx, maxPollInterval)
		}
		if ctx.Err() != nil || !c.hasAgreed && r.Lost == 0 { // other checkers explain nodes that differ
			return context.Cause(ctx)
		}
		c.history.Rereads, d.settled = append(c.history.Rereads, r), append(d.settled[1:], d.settled[0])
		if len(r.Nodes) > 0 || c.elapsed()-began > limit {
			break
		}
	}
	return nil
}

// placedKeys returns the keys of a sharded service that have their copies, so that other nodes need none. A node that was not read
// may have one.
func (c *cycle) placedKeys(s settledRows, readings []history.Observation) map[string]bool {
	if !c.Sharded {
		return nil
	}
	var read []int
	copies, isPlaced := map[string]int{}, map[string]bool{}
	for _, o := range readings {
		if o.Readable() {
			read = append(read, o.Node)
		}
		for _, row := range o.Rows {
			if row.Hash == s.hashes[row.Key] {
				copies[row.Key]++
			}
		}
	}
	needed := min(c.Settings.Quorum, len(c.history.Holding())) - len(c.history.Holding(read...))
	if len(read) == len(readings) {
		needed = max(needed, 1)
	}
	for key := range s.hashes {
		isPlaced[key] = copies[key] >= needed
	}
	return isPlaced
}

func (c *cycle) reread(ctx context.Context, s settledRows) history.Reread {
	nodes := c.allNodes()
	readings := make([]history.Observation, len(nodes))
	var readers sync.WaitGroup
	for i, node := range nodes {
		readers.Go(func() { readings[i] = c.readNodeWith(ctx, s.read, history.DuringPoll, node, s.namespace) })
	}
	readers.Wait()
	r, differing := history.Reread{Namespace: s.namespace, Rows: len(s.hashes), Ended: c.elapsed()}, map[string]int{}
	isElsewhere := c.placedKeys(s, readings)
	for _, o := range readings {
		if r.Error = cmp.Or(r.Error, o.Error); !o.Readable() {
			continue
		}
		shown := hashesOf(o)
		keys := maps.Clone(shown)
		maps.Copy(keys, s.hashes)
		maps.DeleteFunc(keys, func(key, _ string) bool {
			return shown[key] == s.hashes[key] || s.uncertain[key] || shown[key] == "" && isElsewhere[key]
		})
		for key := range keys {
			differing[key]++
		}
		if len(keys) > 0 {
			r.Nodes = append(r.Nodes, o.Node)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(differing)) {
		if len(r.Differ) < metrics.MaxKeys {
			r.Differ = append(r.Differ, key)
		}
		if r.Most = max(r.Most, differing[key]); differing[key] == len(nodes) && s.hashes[key] != "" {
			r.Lost++
		}
	}
	return r
}
