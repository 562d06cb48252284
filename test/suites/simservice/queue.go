package simservice

import (
	"slices"
	"strconv"
	"time"

	"chaosctl/metrics/history"
)

type queueState struct {
	pendingUntil time.Duration // a dequeue without a response may take a message until then
}

type message struct {
	text        string
	leasedUntil time.Duration // 0 if no consumer has got it
	consumed    *entry
	isConfirmed bool
}

func event(t history.QueueEventType, text string) string {
	return history.QueueEvent{Type: t, Message: text}.String()
}

func isWaiting(e *entry) bool {
	return e.Kind == history.Write && isStored(e) && (e.message.consumed == nil || !isStored(e.message.consumed))
}

func (s *simulation) useQueue(r *request) {
	if s.Partitions > 0 {
		s.useLog(r)
		return
	}
	if r.Kind == history.Write {
		r.message = &message{text: "m" + strconv.Itoa(r.Index)}
		r.Data = event(history.Enqueue, r.message.text)
		return
	}
	ready := slices.DeleteFunc(slices.Clone(s.log), func(e *entry) bool { return !isWaiting(e) || e.message.leasedUntil > s.now })
	switch {
	case r.Outcome != history.OK:
		r.Data = event(history.DequeueRefused, "")
	case len(ready) == 0:
		r.Data = event(history.DequeueEmpty, "")
	case s.bug == deliversUnknownMessage:
		r.Data = event(history.Consumed, "unknown")
		s.reveal(true)
	case s.Ordered:
		s.deliver(r, ready[0].message)
	default:
		s.deliver(r, pick(s, ready...).message)
	}
}

func (s *simulation) deliver(r *request, m *message) {
	if s.bug == repeatsMessage {
		if e := s.victim(func(e *entry) bool { return e.Kind == history.Read && e.message.isConfirmed && e.message.consumed == e }); e != nil {
			r.Data, r.Returned = event(history.Abandoned, e.message.text), s.now
			s.reveal(true)
			return
		}
	}
	end := pick(s, history.Consumed, history.Consumed, history.Consumed, history.MaybeConsumed, history.Abandoned, history.DequeueUnknown)
	r.Data, r.message, m.leasedUntil = event(end, m.text), m, s.now+s.upTo(limit)
	switch {
	case end == history.DequeueUnknown:
		r.Data, r.Outcome, s.queue.pendingUntil = event(end, ""), history.Refused, history.Unbounded
	case end == history.Consumed && s.ExactlyOnce, end != history.Abandoned && !s.oneIn(4):
		m.consumed, m.isConfirmed = &r.entry, end == history.Consumed
		s.store(&r.entry, r.server, s.Copies)
	}
}

func (s *simulation) drain() {
	if !s.canWork() {
		return
	}
	if s.Partitions > 0 {
		s.drainLog()
		return
	}
	waiting := slices.DeleteFunc(slices.Clone(s.log), func(e *entry) bool { return !isWaiting(e) })
	isNew := func(e *entry) bool { return isWaiting(e) && e.message.leasedUntil == 0 }
	switch s.bug {
	case losesMessage:
		lost := s.victim(isNew)
		waiting = slices.DeleteFunc(waiting, func(e *entry) bool { return e == lost })
		s.reveal(lost != nil)
	case reordersMessages:
		late := s.victim(func(e *entry) bool {
			return isNew(e) && e.Invoked > s.queue.pendingUntil &&
				slices.ContainsFunc(waiting, func(next *entry) bool { return next.Process == e.Process && next.Index > e.Index })
		})
		if s.reveal(late != nil); late != nil {
			waiting = append(slices.DeleteFunc(waiting, func(e *entry) bool { return e == late }), late)
		}
	}
	for _, e := range waiting {
		s.sendLast(event(history.Consumed, e.message.text), "")
	}
	s.sendLast(event(history.DequeueEmpty, ""), history.FinalRead)
}
