package queue

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/clip"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// membersPerGroup is the least number with which partitions move between live members.
const membersPerGroup = 2

// logWorkload is the workload for a log. Clients borrow a fixed set of members, because a member that no client polls would keep
// its partitions. Only Begin, Done and the drain use the shared state, and they never overlap.
type logWorkload struct {
	load.Env
	cluster.LogSettings
	plan
	log      cluster.Log
	groups   []*group
	idle     []*member // the one that has waited longest comes first
	serving  []cluster.NodeConfig
	markers  markerSender
	isWarmed atomic.Bool // a consumer has worked
}

type group struct {
	name     string
	consumed map[string]bool   // or perhaps consumed
	missing  []map[string]bool // by partition: acknowledged, and not consumed
	commits  []int             // by partition: records with a confirmed commit
}

type member struct {
	group    *group
	consumer cluster.Consumer // nil until its next poll
	turn     int              // selects its node
}

func newLogWorkload(env load.Env, log cluster.Log) load.Workload {
	w := &logWorkload{Env: env, LogSettings: log.LogSettings(), plan: plan(env.Rand.Uint64()), log: log}
	w.Redelivery = max(w.Redelivery, time.Millisecond)
	w.serving = load.Env{Nodes: env.Nodes, Serving: env.Serving}.Remaining()
	for i := range max(w.Groups, 1) {
		g := &group{name: fmt.Sprintf("%s-g%d", env.Namespace, i), consumed: map[string]bool{}, commits: make([]int, w.Partitions)}
		for range w.Partitions {
			g.missing = append(g.missing, map[string]bool{})
		}
		w.groups = append(w.groups, g)
	}
	for i := range membersPerGroup * len(w.groups) {
		w.idle = append(w.idle, &member{group: w.groups[i%len(w.groups)], turn: i})
	}
	return load.Workload{
		Begin: w.begin, Probe: w.enqueue, IsRead: w.isDequeue, WarmUp: w.warmUp, Finish: w.drain, Digest: w.digest(),
		Liveness: func(check load.Check) load.Checklist { return logChecklist(w, check) },
	}
}

// begin enqueues in place of a poll while all members are busy, so that a consumer that hangs does not block the producers.
func (w *logWorkload) begin(call load.Call) load.Request {
	if !w.isDequeue(call.Index) || len(w.idle) == 0 {
		return w.enqueue(call)
	}
	return w.borrow(w.idle[0], w.abandons(call.Index), func(batch) {})
}

// borrow returns a poll of an idle member.
func (w *logWorkload) borrow(m *member, abandons bool, done func(batch)) load.Request {
	w.idle = slices.DeleteFunc(w.idle, func(other *member) bool { return other == m })
	var polled batch
	r := m.request(w.serving)
	r.Send = func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
		polled = w.poll(ctx, n, m, abandons)
		return load.Result{WriteResult: polled.fetch, Data: polled.event.String()}
	}
	r.Done = func(history.Operation) {
		m.group.record(polled.event)
		w.idle = append(w.idle, m)
		done(polled)
	}
	return r
}

func (w *logWorkload) enqueue(call load.Call) load.Request {
	return w.enqueueTo(call, rand.New(rand.NewPCG(^uint64(w.plan), uint64(call.Index))).IntN(w.Partitions))
}

func (w *logWorkload) enqueueTo(call load.Call, partition int) load.Request {
	message := fmt.Sprintf("%s/%d", w.Namespace, call.Index)
	r := w.produce(partition, message, false)
	r.Done = func(op history.Operation) {
		for _, g := range w.groups {
			if op.Outcome == history.OK && !g.consumed[message] {
				g.missing[partition][message] = true
			}
		}
	}
	return r
}

func (w *logWorkload) produce(partition int, message string, isMarker bool) load.Request {
	event := history.LogEvent{QueueEvent: history.QueueEvent{Type: history.Enqueue, Message: message}, Partition: &partition, IsMarker: isMarker}
	return load.Request{
		Kind: history.Write, Data: event.String(),
		Send: func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
			offset, result := w.log.Produce(ctx, n, w.Namespace, partition, message, sent)
			if result.Outcome == cluster.Acknowledged && offset >= 0 {
				event.Offset = &offset
			}
			return load.Result{WriteResult: result, Data: event.String()}
		},
	}
}

// request returns a poll without its Send.
func (m *member) request(nodes []cluster.NodeConfig) load.Request {
	event := history.LogEvent{QueueEvent: history.QueueEvent{Type: history.DequeueUnknown}, Group: m.group.name}
	return load.Request{Kind: history.Read, Data: event.String(), Route: load.To(nodes[m.turn%len(nodes)].Index)}
}

func (m *member) close() {
	if m.consumer != nil {
		m.consumer.Close()
		m.consumer = nil
	}
}

// batch is a poll with its commit, if there was one.
type batch struct {
	event         history.LogEvent
	fetch, commit cluster.WriteResult
}

// poll fetches records and commits them.
func (w *logWorkload) poll(ctx context.Context, n cluster.NodeConfig, m *member, abandons bool) batch {
	if m.consumer == nil {
		m.consumer = w.log.NewConsumer(w.Namespace, m.group.name)
	}
	event := history.LogEvent{Group: m.group.name}
	var commit cluster.WriteResult
	records, result := m.consumer.Poll(ctx, n)
	switch {
	case result.Outcome == cluster.Refused:
		event.Type = history.DequeueRefused
	case result.Outcome != cluster.Acknowledged:
		event.Type = history.DequeueUnknown
	case len(records) == 0:
		event.Type = history.DequeueEmpty
	case abandons:
		event.Type = history.Abandoned
	default:
		commit = Commit(ctx, n, m.consumer, records)
		event.Type = afterAck(commit)
	}
	if event.IsDelivery() {
		for _, r := range records {
			event.Records = append(event.Records, history.LogRecord{Partition: r.Partition, Offset: r.Offset, Message: clip.Head(r.Message, maxMessage)})
		}
	}
	if event.Type != history.Consumed && event.Type != history.DequeueEmpty {
		if m.turn++; event.Type != history.DequeueRefused {
			m.close() // its next commit would cover the records that it has skipped
		}
	}
	return batch{event, result, commit}
}

// Commit commits the highest offset of each partition. It is refused only if no part of it took effect.
func Commit(ctx context.Context, n cluster.NodeConfig, c cluster.Consumer, records []cluster.Record) cluster.WriteResult {
	highest := map[int]int64{}
	for _, r := range records {
		highest[r.Partition] = max(highest[r.Partition], r.Offset)
	}
	for i, partition := range slices.Sorted(maps.Keys(highest)) {
		if result := c.Commit(ctx, n, partition, highest[partition]); result.Outcome != cluster.Acknowledged {
			if i > 0 {
				result.Outcome = cluster.Unknown
			}
			return result
		}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}

// record notes the records that a poll has consumed. It reports whether one of them was missing.
func (g *group) record(poll history.LogEvent) (wasMissing bool) {
	if poll.Type == history.Abandoned {
		return false
	}
	for _, r := range poll.Records {
		g.consumed[r.Message] = true
		if poll.Type == history.Consumed && r.Partition >= 0 && r.Partition < len(g.commits) {
			g.commits[r.Partition]++
		}
		for _, missing := range g.missing {
			wasMissing = wasMissing || missing[r.Message]
			delete(missing, r.Message)
		}
	}
	return wasMissing
}

// warmUp creates the log of the cycle before any fault. It tries a consumer too, so that a broken one is not blamed on a fault.
func (w *logWorkload) warmUp(ctx context.Context, n cluster.NodeConfig, namespace string, try int) cluster.WriteResult {
	for _, log := range []string{w.Namespace, namespace} {
		if r := w.log.DeclareLog(ctx, n, log); r.Outcome != cluster.Acknowledged {
			return r
		}
	}
	_, r := w.log.Produce(ctx, n, namespace, 0, fmt.Sprintf("%s/%d", namespace, try), nil)
	if r.Outcome == cluster.Acknowledged && !w.isWarmed.Load() {
		r = w.tryConsumer(ctx, n, namespace, fmt.Sprintf("%s-g%d", namespace, try))
		w.isWarmed.Store(r.Outcome == cluster.Acknowledged)
	}
	return r
}

// tryConsumer waits briefly for a record. It accepts empty polls, because a new group may rebalance for longer.
func (w *logWorkload) tryConsumer(ctx context.Context, n cluster.NodeConfig, log, group string) cluster.WriteResult {
	c := w.log.NewConsumer(log, group)
	defer c.Close()
	began, limit := time.Now(), w.Redelivery
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline) / 2
	}
	for ticks := time.Tick(w.pollInterval()); ; {
		records, r := c.Poll(ctx, n)
		if r.Outcome == cluster.Acknowledged && len(records) > 0 {
			return inStep("commit", Commit(ctx, n, c, records))
		}
		if r.Outcome == cluster.Unknown || time.Since(began) >= limit || !wait.For(ctx, ticks) {
			return inStep("poll", r)
		}
	}
}

// inStep names the operation of a result, which the warm-up would report as that of a write.
func inStep(name string, r cluster.WriteResult) cluster.WriteResult {
	if r.Body = name + ": " + r.Body; r.Err != nil {
		r.Err = fmt.Errorf("%s: %w", name, r.Err)
	}
	return r
}

// pollInterval is short also for a long timeout, because a rebalance advances only while its members poll.
func (w *logWorkload) pollInterval() time.Duration {
	return min(w.Redelivery/pollsPerTimeout, 250*time.Millisecond)
}
