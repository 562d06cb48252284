package cycle

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Each cycle rereads the earlier namespaces that have gone unread for longest, until its time for that is over. The last cycle on a cluster
// gets more time.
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

// earlierRows is the part of a rereader that outlives a cycle.
type earlierRows struct {
	settled  []settledRows // the first one is read next
	keptRows int           // in all of them
}

// rereader checks that a cluster still has the rows of its earlier cycles.
type rereader struct {
	scope
	observer *observer

	*earlierRows
}

// keepRows remembers the rows of a cycle that has passed. If its faults may have removed earlier ones, it forgets those.
// The liveness check has changed the keys of the retried operations since the final read.
func (re *rereader) keepRows(record metrics.Record, read readFunc, retried []history.Operation) {
	mustKeepEarlier := slices.ContainsFunc(record.Findings, func(f metrics.Finding) bool {
		return f.Checker == metrics.EarlierKeysCheck && f.Gating
	})
	if !mustKeepEarlier {
		*re.earlierRows = earlierRows{}
	}
	if !re.rec.history.HasRows() || !re.plan.isSound(record) || re.keptRows > maxKeptRows {
		return
	}
	for _, h := range re.rec.history.ByNamespace() {
		final := h.Comparable(h.LastObservationsAt(history.AtFinal))
		if len(final) == 0 {
			continue
		}
		s := settledRows{namespace: h.Namespace, hashes: hashesOf(final[0]), uncertain: map[string]bool{}, read: read}
		for i := range h.Operations {
			if op := &h.Operations[i]; op.Kind != history.Read && op.Outcome == history.Unknown {
				s.uncertain[op.Key] = true
			}
		}
		for _, op := range retried {
			if op.Kind != history.Read {
				s.uncertain[op.Key] = true
			}
		}
		re.settled = append(re.settled, s)
		re.keptRows += len(s.hashes)
	}
}

func hashesOf(o history.Observation) map[string]string {
	hashes := make(map[string]string, len(o.Rows))
	for _, row := range o.Rows {
		hashes[row.Key] = row.Hash
	}
	return hashes
}

// run compares namespaces of earlier cycles. hasAgreed says whether the nodes agree on those of this cycle.
func (re *rereader) run(ctx context.Context, hasAgreed bool) error {
	began := re.rec.elapsed()
	if len(re.settled) == 0 || len(re.nodes.readable()) == 0 {
		return nil
	}
	limit := rereadTime
	if !re.plan.hasSuccessor() || len(re.nodes.down()) > 0 {
		limit = lastRereadTime
	}
	for range re.settled {
		r, err := re.awaitRows(ctx, re.settled[0], hasAgreed)
		if err != nil {
			return err
		}
		onlyDiffers := !hasAgreed && r.Lost == 0 // other checkers explain nodes that differ
		if ctx.Err() != nil || onlyDiffers {
			return context.Cause(ctx)
		}
		re.rec.history.Rereads = append(re.rec.history.Rereads, r)
		re.settled = append(re.settled[1:], re.settled[0])
		if len(r.Nodes) > 0 || re.rec.elapsed()-began > limit {
			break
		}
	}
	return nil
}

// awaitRows reads a namespace until it is intact. A node gets the settle limit for that, because it may catch up in any order.
func (re *rereader) awaitRows(ctx context.Context, s settledRows, hasAgreed bool) (history.Reread, error) {
	began := re.rec.elapsed()
	for {
		isLast := re.rec.elapsed()-began >= re.plan.Settings.SettleTimeout || !hasAgreed
		r := re.reread(ctx, s)
		if err := re.nodes.checkExits(); err != nil {
			return r, err
		}
		r.Began = began
		isIntact := len(r.Nodes) == 0 && r.Error == ""
		if isLast || isIntact || metrics.MayLoseEarlierKeys(&re.rec.history) {
			return r, nil
		}
		if !wait.Sleep(ctx, wait.MaxPollInterval) {
			return r, nil
		}
	}
}

// placedKeys returns the keys of a sharded service that have enough copies, so that the other nodes may lack them. It assumes that a node
// which could not be read has a copy.
func (re *rereader) placedKeys(s settledRows, readings []history.Observation) map[string]bool {
	if !re.plan.System.Traits().Sharded {
		return nil
	}
	var read []int
	copies := map[string]int{}
	isPlaced := map[string]bool{}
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
	needed := min(re.plan.Settings.Quorum, len(re.rec.history.Holding())) - len(re.rec.history.Holding(read...))
	if len(read) == len(readings) {
		needed = max(needed, 1)
	}
	for key := range s.hashes {
		isPlaced[key] = copies[key] >= needed
	}
	return isPlaced
}

func (re *rereader) reread(ctx context.Context, s settledRows) history.Reread {
	nodes := re.nodes.readable()
	readings := make([]history.Observation, len(nodes))
	var readers sync.WaitGroup
	for i, node := range nodes {
		readers.Go(func() { readings[i] = re.observer.readNodeWith(ctx, s.read, history.DuringPoll, node, s.namespace) })
	}
	readers.Wait()
	r := history.Reread{Namespace: s.namespace, Rows: len(s.hashes), Ended: re.rec.elapsed()}
	differing := map[string]int{} // by key: the number of nodes
	isElsewhere := re.placedKeys(s, readings)
	for _, o := range readings {
		r.Error = cmp.Or(r.Error, o.Error)
		if !o.Readable() {
			continue
		}
		shown := hashesOf(o)
		keys := maps.Clone(shown)
		maps.Copy(keys, s.hashes)
		maps.DeleteFunc(keys, func(key, _ string) bool {
			isOnOtherNode := shown[key] == "" && isElsewhere[key]
			return shown[key] == s.hashes[key] || s.uncertain[key] || isOnOtherNode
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
		r.Most = max(r.Most, differing[key])
		if differing[key] == len(nodes) && s.hashes[key] != "" {
			r.Lost++
		}
	}
	return r
}
