package simservice

import (
	"slices"
	"strconv"

	"chaosctl/metrics/history"
)

// FirstLog is the first seed of the queues with partitions, offsets and consumer groups.
const FirstLog = 1 << 41

const (
	skipsRecord      Defect = "one-group-skips-record"
	reusesOffset     Defect = "two-records-at-one-offset"
	pollsBackwards   Defect = "delivers-offsets-out-of-order"
	appendsBackwards Defect = "appends-out-of-order"
	forgetsCommit    Defect = "rewinds-past-commit"
)

// LogCheckers returns the defects of those services, each with the checker that must find it.
func LogCheckers() map[Defect]string {
	return map[Defect]string{
		skipsRecord: "lost_messages", reusesOffset: "offset_conflicts", forgetsCommit: "repeated_messages",
		pollsBackwards: "reordered_messages", appendsBackwards: "reordered_messages",
	}
}

func logDefects() []defect {
	always, isOrdered := func(Design) bool { return true }, func(d Design) bool { return d.Ordered }
	return []defect{
		{skipsRecord, always}, {reusesOffset, always}, {pollsBackwards, isOrdered}, {appendsBackwards, isOrdered},
		{forgetsCommit, func(d Design) bool { return d.ExactlyOnce }},
	}
}

const maxGroups = 2

func (s *simulation) partitioned(d Design) Design {
	d.Family, d.Partitions, d.Groups = history.Queues, 1+s.IntN(3), 1+s.IntN(maxGroups)
	return d
}

type record struct {
	history.LogRecord
	commits     [maxGroups]*entry
	isConfirmed [maxGroups]bool // the commit
	isDelivered [maxGroups]bool
}

func (r *record) enqueue(hasOffset bool) string {
	e := history.LogEvent{QueueEvent: history.QueueEvent{Type: history.Enqueue, Message: r.Message}, Partition: &r.Partition}
	if hasOffset {
		e.Offset = &r.Offset
	}
	return e.String()
}

func poll(t history.QueueEventType, group int, batch ...*entry) string {
	e := history.LogEvent{QueueEvent: history.QueueEvent{Type: t}, Group: "g" + strconv.Itoa(group)}
	for _, stored := range batch {
		e.Records = append(e.Records, stored.record.LogRecord)
	}
	return e.String()
}

func (s *simulation) records(matches func(*record) bool) []*entry {
	return slices.DeleteFunc(slices.Clone(s.log), func(e *entry) bool { return e.record == nil || !isStored(e) || !matches(e.record) })
}

func (s *simulation) uncommitted(group int) []*entry {
	return s.records(func(r *record) bool { return r.commits[group] == nil || !isStored(r.commits[group]) })
}

// assignOffset leaves gaps, and reuses the offsets of a lost end of the partition.
func (s *simulation) assignOffset(e *entry) {
	if earlier := s.records(func(r *record) bool { return r.Partition == e.record.Partition }); len(earlier) > 0 {
		e.record.Offset = earlier[len(earlier)-1].record.Offset + pick[int64](s, 1, 1, 3)
	}
	e.Data = e.record.enqueue(e.Outcome == history.OK && !s.oneIn(4))
}

func (s *simulation) useLog(r *request) {
	if r.Kind == history.Write {
		r.record = &record{LogRecord: history.LogRecord{Partition: s.IntN(s.Partitions), Message: "m" + strconv.Itoa(r.Index)}}
		r.Data = r.record.enqueue(false)
		return
	}
	group := s.IntN(s.Groups)
	batch := s.uncommitted(group)
	if !s.ExactlyOnce && s.oneIn(5) { // a rewind
		batch = s.records(func(*record) bool { return true })
	}
	batch = batch[:min(len(batch), s.IntN(4))] // none during a rebalance
	switch end := pick(s, history.Consumed, history.Consumed, history.MaybeConsumed, history.Abandoned); {
	case r.Outcome != history.OK:
		r.Data = poll(pick(s, history.DequeueRefused, history.DequeueUnknown), group)
	case len(batch) == 0:
		r.Data = poll(history.DequeueEmpty, group)
	default:
		r.Data = poll(end, group, batch...)
		commits := end == history.Consumed || end == history.MaybeConsumed && s.oneIn(2)
		for _, e := range batch {
			if e.record.isDelivered[group] = true; commits {
				e.record.commits[group], e.record.isConfirmed[group] = &r.entry, end == history.Consumed
			}
		}
		s.store(&r.entry, r.server, s.Copies)
	}
}

func (s *simulation) drainLog() {
	if s.bug == "" && s.oneIn(20) { // the groups never finish their rebalance
		s.sendLast(poll(history.DequeueEmpty, 0), "")
		return
	}
	s.spoilOffsets()
	for _, group := range s.Perm(s.Groups) {
		s.sendLast(poll(history.DequeueEmpty, group), "")
		for batch := range slices.Chunk(s.spoilPolls(group, s.uncommitted(group)), 1+s.IntN(8)) {
			s.sendLast(poll(history.Consumed, group, batch...), "")
		}
	}
	s.sendLast(poll(history.DequeueEmpty, 0), history.FinalRead)
}

// unreadPair returns two owed records of one producer and partition that no group has got, or nil.
func (s *simulation) unreadPair() (earlier, later *entry) {
	unread := s.records(func(r *record) bool { return r.isDelivered == [maxGroups]bool{} })
	for i, a := range unread {
		for _, b := range unread[i+1:] {
			if s.isOwed(a) && s.isOwed(b) && a.Process == b.Process && a.record.Partition == b.record.Partition {
				return a, b
			}
		}
	}
	return nil, nil
}

func (s *simulation) spoilOffsets() {
	a, b := s.unreadPair()
	if a == nil {
		return
	}
	i, j := slices.Index(s.log, a), slices.Index(s.log, b)
	switch s.bug {
	case reusesOffset:
		b.record.Offset = a.record.Offset
	case appendsBackwards:
		a.record.Offset, b.record.Offset, s.log[i], s.log[j] = b.record.Offset, a.record.Offset, b, a
	case pollsBackwards:
		s.log[i], s.log[j] = b, a
	default:
		return
	}
	s.h.Operations[a.Index].Data, s.h.Operations[b.Index].Data = a.record.enqueue(s.oneIn(2)), b.record.enqueue(s.oneIn(2))
	s.reveal(true)
}

func (s *simulation) spoilPolls(group int, waiting []*entry) []*entry {
	switch s.bug {
	case skipsRecord:
		lost := s.victim(func(e *entry) bool { return e.record != nil && !e.record.isDelivered[group] })
		s.reveal(lost != nil)
		return slices.DeleteFunc(waiting, func(e *entry) bool { return e == lost })
	case forgetsCommit:
		again := s.records(func(r *record) bool { return r.isConfirmed[group] && s.isOwed(r.commits[group]) })
		s.reveal(len(again) > 0)
		return append(again[:min(1, len(again))], waiting...)
	}
	return waiting
}
