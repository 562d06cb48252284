package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func offsetConflictsChecker() Checker {
	return Checker{
		Name:       "offset_conflicts",
		Definition: "An offset of a partition never shows two different records, and a record stays at its acknowledged offset.",
		Title:      "Records do not stay at their offsets",
		Signature:  "offset conflict",
		Family:     history.Queues,
		Check:      withMessages(offsetConflicts),
		Decisive:   Decisive{Rank: 230},
	}
}

type logPosition struct {
	partition int
	offset    int64
}

// logRecord is a message at a position. A producer that retries may store one message at several.
type logRecord struct {
	*message
	logPosition
}

// recordSighting is an acknowledgement or a poll that showed a record.
type recordSighting struct {
	logRecord
	op    *history.Operation
	group string // empty for an acknowledgement
}

func (s recordSighting) String() string {
	if s.group == "" {
		return fmt.Sprintf("%q (acknowledged to client %d)", s.text, s.op.Process)
	}
	return fmt.Sprintf("%q (delivered to group %s)", s.text, s.group)
}

// areComparable reports whether both records must have kept their offsets until both were seen. A record that no client sent is
// left to unexpected_messages.
func areComparable(c *model.Model, a, b recordSighting) bool {
	at := max(a.op.Returned, b.op.Returned)
	return a.enqueue != nil && b.enqueue != nil && c.KeepsOffset(a.enqueue, at) && c.KeepsOffset(b.enqueue, at)
}

func offsetConflicts(c *model.Model, q queueLog) metrics.Finding {
	conflicts, _, offsets := findConflicts(c, q)
	switch moved := movedRecords(c, q); {
	case conflicts.count > 0:
		return conflicts.finding(promisesDelivery(c), "%d records took the offset of another")
	case moved.count > 0:
		return moved.finding(promisesDelivery(c), "%d records are not at their acknowledged offset")
	case offsets == 0:
		return NotTested("no offset was reported")
	}
	return withNumber(withNumber(pass(promisesDelivery(c)), "messages", 0), "offsets", offsets)
}

// findConflicts also returns the partitions that have one, and the number of all offsets.
func findConflicts(c *model.Model, q queueLog) (conflicts violations, partitions map[int]bool, offsets int) {
	holders, isCounted, partitions := map[logPosition][]recordSighting{}, map[logRecord]bool{}, map[int]bool{}
	for _, s := range q.sightings {
		if isCounted[s.logRecord] || s.enqueue == nil {
			continue
		}
		isCounted[s.logRecord] = true
		others := holders[s.logPosition]
		if i := slices.IndexFunc(others, func(other recordSighting) bool { return areComparable(c, other, s) }); i >= 0 {
			conflicts.add(fmt.Sprintf("offset %d of partition %d held %v and %v", s.offset, s.partition, others[i], s), others[i].op, s.op)
			partitions[s.partition] = true
		}
		holders[s.logPosition] = append(others, s)
	}
	return conflicts, partitions, len(holders)
}

// movedRecords finds records that polls showed only elsewhere than their acknowledgement said. A retry may add a second copy.
func movedRecords(c *model.Model, q queueLog) (moved violations) {
	isPolled, elsewhere := map[logRecord]bool{}, map[*message]recordSighting{}
	for _, s := range q.sightings {
		if s.group != "" {
			if isPolled[s.logRecord] = true; q.hasDrained(s.group, s.message) {
				elsewhere[s.message] = s
			}
		}
	}
	for _, s := range q.sightings {
		if poll, exists := elsewhere[s.message]; exists && !isPolled[s.logRecord] && !s.sent.IsMarker && c.KeepsOffset(s.enqueue, history.Unbounded) {
			moved.add(fmt.Sprintf("group %s got %s at offset %d of partition %d", poll.group, s.label(), poll.offset, poll.partition), s.op, poll.op)
		}
	}
	return moved
}

// reorderedRecords is reorderedMessages for a log, which orders each partition on its own.
func reorderedRecords(c *model.Model, q queueLog) metrics.Finding {
	gating := c.Expectations.Guarantees.Ordered
	var reordered violations
	isCounted := map[*message]bool{}
	_, rewritten, _ := findConflicts(c, q) // a reused offset only looks like disorder, and offset_conflicts reports it
	report := func(s recordSighting, what string, proof ...*history.Operation) {
		if !isCounted[s.message] && !rewritten[s.partition] {
			isCounted[s.message] = true
			reordered.add(what, proof...)
		}
	}
	checkAppendOrder(c, q, report)
	compared := checkPollOrder(c, q, report)
	switch {
	case reordered.count > 0:
		return reordered.finding(gating, "%d records were overtaken by later ones of their partition")
	case compared == 0:
		return NotTested("no two records of one partition were delivered")
	}
	return withNumber(withNumber(pass(gating), "messages", 0), "compared", compared)
}

type disorderFunc func(overtaken recordSighting, what string, proof ...*history.Operation)

// checkAppendOrder finds records that lie before an earlier, acknowledged one of their producer. Only the first copy of a message counts.
func checkAppendOrder(c *model.Model, q queueLog, report disorderFunc) {
	lowest := map[*message]recordSighting{}
	for _, s := range q.sightings {
		if before, isSeen := lowest[s.message]; s.enqueue != nil && (!isSeen || s.offset < before.offset) {
			lowest[s.message] = s
		}
	}
	stored := slices.DeleteFunc(slices.Clone(q.messages), func(m *message) bool { return lowest[m].op == nil })
	slices.SortStableFunc(stored, func(a, b *message) int { return cmp.Compare(a.enqueue.Invoked, b.enqueue.Invoked) })
	type stream struct{ producer, partition int }
	last := map[stream]recordSighting{}
	for _, m := range stored {
		s := lowest[m]
		key := stream{m.enqueue.Process, s.partition}
		if earlier, exists := last[key]; exists && s.offset < earlier.offset && areComparable(c, earlier, s) {
			report(earlier, fmt.Sprintf("client %d enqueued %q before %q, but partition %d has them at offsets %d and %d",
				key.producer, earlier.text, s.text, s.partition, earlier.offset, s.offset), earlier.enqueue, s.enqueue, earlier.op, s.op)
		}
		if m.isAcked() {
			last[key] = s
		}
	}
}

// checkPollOrder finds records that a group first got after a higher offset. So a rewind is no disorder, and neither is a gap.
func checkPollOrder(c *model.Model, q queueLog, report disorderFunc) (compared int) {
	type receipt struct {
		group string
		logRecord
	}
	peaks, isSeen := map[groupPartition][]recordSighting{}, map[receipt]bool{} // each peak was the highest offset at its time
	for _, s := range q.sightings {
		if s.group == "" || s.enqueue == nil || isSeen[receipt{s.group, s.logRecord}] {
			continue
		}
		isSeen[receipt{s.group, s.logRecord}] = true
		key := groupPartition{s.group, s.partition}
		earlier := peaks[key]
		if peak, exists := peakBefore(earlier, s); exists && areComparable(c, peak, s) {
			if compared++; s.offset < peak.offset {
				report(s, fmt.Sprintf("group %s got offset %d of partition %d (%q) before it first got offset %d (%q)",
					s.group, peak.offset, s.partition, peak.text, s.offset, s.text), peak.op, s.op)
			}
		}
		if n := len(earlier); n == 0 || s.offset > earlier[n-1].offset || !c.KeepsOffset(earlier[n-1].enqueue, s.op.Returned) {
			peaks[key] = append(earlier, s)
		}
	}
	return compared
}

// peakBefore returns the last peak that certainly arrived before every delivery of a record to its group. Polls that overlap have no order.
func peakBefore(peaks []recordSighting, s recordSighting) (recordSighting, bool) {
	elsewhere := history.Unbounded
	for _, d := range s.deliveriesTo(s.group) {
		if d.Operation != s.op {
			elsewhere = min(elsewhere, d.Invoked)
		}
	}
	if n := len(peaks); n > 0 && peaks[n-1].op == s.op && s.op.Returned < elsewhere {
		return peaks[n-1], true
	}
	i, _ := slices.BinarySearchFunc(peaks, min(elsewhere, s.op.Invoked), func(p recordSighting, at time.Duration) int { return cmp.Compare(p.op.Returned, at) })
	if i == 0 {
		return recordSighting{}, false
	}
	return peaks[i-1], true
}
