package queue

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

type logDrainer struct {
	*logWorkload
	do          func(load.Request) history.Operation
	partitionOf map[string]int    // of the markers of this drain
	marked      []marking         // by partition
	reached     map[*group][]bool // by partition: the group has consumed a marker
	progressed  time.Time
}

// marking counts the acknowledged markers of a partition.
type marking struct {
	count int
	last  time.Time
}

// drain appends a marker to each partition, and polls until every group has reached them all. Empty polls prove nothing.
func (w *logWorkload) drain(ctx context.Context, do func(load.Request) history.Operation) error {
	d := logDrainer{
		logWorkload: w, do: do, partitionOf: map[string]int{}, marked: make([]marking, w.Partitions),
		reached: map[*group][]bool{}, progressed: time.Now(),
	}
	for _, g := range w.groups {
		d.reached[g] = make([]bool, w.Partitions)
	}
	defer func() {
		for _, m := range w.idle {
			m.close()
		}
	}()
	nodes, ticks := w.Remaining(), time.Tick(w.pollInterval())
	for len(nodes) > 0 && ctx.Err() == nil && time.Since(d.progressed) < drainLimit(w.Env, w.Redelivery) {
		before := d.progressed
		d.mark(ctx, nodes)
		for _, m := range w.idle {
			if d.empty(ctx, m, nodes) {
				return nil
			}
		}
		if d.progressed.Equal(before) {
			wait.For(ctx, ticks)
		}
	}
	return nil
}

// mark doubles the markers of a partition after each timeout in which a group got none. The log may have lost them, or it was
// truncated and the group waits beyond its end.
func (d *logDrainer) mark(ctx context.Context, nodes []cluster.NodeConfig) {
	for partition, before := range d.marked {
		isAwaited := slices.ContainsFunc(d.groups, func(g *group) bool { return !d.reached[g][partition] })
		if !isAwaited || before.count > 0 && min(time.Since(before.last), time.Since(d.progressed)) < d.Redelivery {
			continue
		}
		for range min(max(before.count, 1), markersAtOnce) {
			message, op := d.markers.send(d.Env, d.do, func(message string) load.Request { return d.produce(partition, message, true) })
			if d.partitionOf[message] = partition; op.Outcome != history.OK {
				d.log.DeclareLog(ctx, nodes[d.markers.failed%len(nodes)], d.Namespace) // a fault may have removed the whole log
				break
			}
			d.marked[partition] = marking{d.marked[partition].count + 1, time.Now()}
		}
	}
}

// empty polls a member while it gets records, but not for so long that the sessions of the others expire. It reports whether the
// drain is complete.
func (d *logDrainer) empty(ctx context.Context, m *member, nodes []cluster.NodeConfig) (isComplete bool) {
	const maxPolls = 20 // a log may repeat a record forever
	began, hasMore := time.Now(), true
	for i := 0; i < maxPolls && hasMore && !isComplete && ctx.Err() == nil; i++ {
		r := m.request(nodes)
		r.Send = func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
			polled := d.poll(ctx, n, m, false)
			event, result := polled.event, polled.fetch
			d.record(m.group, event)
			event.Drained = d.drained(m.group)
			hasMore = event.Type == history.Consumed && time.Since(began) < d.pollInterval()/time.Duration(len(d.idle))
			isComplete = !slices.ContainsFunc(d.groups, func(g *group) bool { return len(d.drained(g)) < d.Partitions })
			if isComplete = isComplete && result.Outcome == cluster.Acknowledged; isComplete {
				result.ID = history.FinalRead
			}
			return load.Result{WriteResult: result, Data: event.String()}
		}
		d.do(r)
	}
	return isComplete
}

func (d *logDrainer) record(g *group, poll history.LogEvent) {
	if g.record(poll) {
		d.progressed = time.Now()
	}
	for _, r := range poll.Records {
		if partition, isMarker := d.partitionOf[r.Message]; isMarker && g.consumed[r.Message] && !d.reached[g][partition] {
			d.reached[g][partition], d.progressed = true, time.Now()
		}
	}
}

// drained returns the partitions that a group has read to their end. A missing record gets one more timeout, so that a late one
// counts as reordered and not as lost.
func (d *logDrainer) drained(g *group) (partitions []int) {
	for partition, isReached := range d.reached[g] {
		if isReached && (len(g.missing[partition]) == 0 || time.Since(d.progressed) >= d.Redelivery) {
			partitions = append(partitions, partition)
		}
	}
	return partitions
}
