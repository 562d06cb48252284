package check

import (
	"fmt"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func lostMessagesChecker() Checker {
	return Checker{
		Name:       metrics.LostMessagesCheck,
		Definition: "Every acknowledged message is delivered until a consumer acknowledges it.",
		Guarantee:  "at-least-once",
		Family:     history.Queues,
		Check:      withMessages(lostMessages),
		Decisive:   Decisive{Rank: 232},
	}
}

func unexpectedMessagesChecker() Checker {
	return Checker{
		Name:       "unexpected_messages",
		Definition: "Every delivered message was enqueued, and not refused.",
		Family:     history.Queues,
		Check:      withMessages(unexpectedMessages),
		Decisive:   Decisive{Rank: 231},
	}
}

func repeatedMessagesChecker() Checker {
	return Checker{
		Name:       "repeated_messages",
		Definition: "No message is delivered after the system confirmed its acknowledgement, or confirmed to two consumers.",
		Guarantee:  "exactly-once",
		Family:     history.Queues,
		Check:      withMessages(repeatedMessages),
		Decisive:   Decisive{Rank: 233},
	}
}

// message is everything that happened to one message.
type message struct {
	text       string
	enqueue    *history.Operation // nil if no client sent it
	deliveries []delivery
}

type delivery struct {
	*history.Operation
	end history.QueueEventType
}

func (m *message) isAcked() bool { return m.enqueue != nil && m.enqueue.Outcome == history.OK }

// queueLog is the analysis that the checkers of queues share.
type queueLog struct {
	messages   []*message           // in the order of their first operation
	unanswered []*history.Operation // dequeues that may have taken a message
	deliveries int
	isDrained  bool
	err        error
}

const notDrained = "the final drain did not prove the queue to be empty"

func readQueueLog(h *history.History) (q queueLog) {
	byText := map[string]*message{}
	for i := range h.Operations {
		op := &h.Operations[i]
		event, err := history.ParseQueueEvent(op.Data)
		if err != nil {
			return queueLog{err: fmt.Errorf("operation %d: %w", op.Index, err)}
		}
		q.isDrained = op.ID == history.FinalRead && op.Kind == history.Read
		if event.Type == history.DequeueUnknown {
			q.unanswered = append(q.unanswered, op)
		}
		if event.Type != history.Enqueue && !event.IsDelivery() {
			continue
		}
		m := byText[event.Message]
		if m == nil {
			m = &message{text: event.Message}
			byText[m.text], q.messages = m, append(q.messages, m)
		}
		switch {
		case event.IsDelivery():
			m.deliveries = append(m.deliveries, delivery{op, event.Type})
			q.deliveries++
		case m.enqueue != nil:
			return queueLog{err: fmt.Errorf("operations %d and %d enqueue the same message", m.enqueue.Index, op.Index)}
		default:
			m.enqueue = op
		}
	}
	return q
}

func withMessages(check func(*model.Model, queueLog) metrics.Finding) func(*Cycle) metrics.Finding {
	return func(c *Cycle) metrics.Finding {
		q := Shared(c, readQueueLog)
		if q.err != nil {
			return failure("%v", q.err)
		}
		return check(Shared(c, model.New), q)
	}
}

// violations collects the messages that break a property.
type violations struct {
	count      int
	first      string // what happened to the first one
	operations []int  // that prove it
}

func (v *violations) add(what string, proof ...*history.Operation) {
	if v.count++; v.count > 1 {
		return
	}
	v.first = what
	for _, op := range proof {
		v.operations = append(v.operations, op.Index)
	}
}

// finding returns a failure. The format gets the number of messages.
func (v *violations) finding(gating bool, format string, args ...any) metrics.Finding {
	f := fail(gating, nil, "%s; %s", fmt.Sprintf(format, append([]any{v.count}, args...)...), v.first)
	f.Operations, f.Numbers = v.operations, nil
	return withNumber(f, "messages", v.count)
}

func lostMessages(c *model.Model, q queueLog) metrics.Finding {
	promised := c.Expectations.Guarantees
	gating := promised.AtLeastOnce || promised.ExactlyOnce
	var lost violations
	acked := 0
	for _, m := range q.messages {
		if !m.isAcked() || !c.Holds(m.enqueue, history.Unbounded) {
			continue
		}
		acked++
		switch {
		case len(m.deliveries) == 0:
			lost.add(fmt.Sprintf("%q was never delivered", m.text), m.enqueue)
		case !slices.ContainsFunc(m.deliveries, func(d delivery) bool { return d.end != history.Abandoned }):
			lost.add(fmt.Sprintf("%q was not delivered again, although no consumer acknowledged it", m.text), m.enqueue, m.deliveries[len(m.deliveries)-1].Operation)
		}
	}
	f := withNumber(pass(gating), "messages", 0)
	switch {
	case !q.isDrained:
		f = inconclusive(gating, "%s; %d acknowledged messages were not consumed", notDrained, lost.count)
	case lost.count > 0:
		f = withNumber(lost.finding(gating, "%d of %d acknowledged messages are lost", acked), metrics.LostNumber, lost.count)
	case acked == 0:
		f = inconclusive(gating, "no message was acknowledged that must still exist")
	}
	return withNumber(f, "acked", acked)
}

// unexpectedMessages gates with any guarantee of a queue, because each of them speaks of the messages that were enqueued.
func unexpectedMessages(c *model.Model, q queueLog) metrics.Finding {
	g := c.Expectations.Guarantees
	gating := g.AtLeastOnce || g.ExactlyOnce || g.Ordered
	var unexpected violations
	for _, m := range q.messages {
		switch {
		case len(m.deliveries) == 0:
		case m.enqueue == nil:
			unexpected.add(fmt.Sprintf("no client enqueued %q", m.text), m.deliveries[0].Operation)
		case m.enqueue.Outcome == history.Refused:
			unexpected.add(fmt.Sprintf("%q was refused", m.text), m.enqueue, m.deliveries[0].Operation)
		}
	}
	switch {
	case unexpected.count > 0:
		return unexpected.finding(gating, "%d unexpected messages were delivered")
	case q.deliveries == 0:
		return NotTested("no message was delivered")
	}
	return withNumber(pass(gating), "messages", 0)
}

// repeatedMessages accepts a redelivery while the consumer cannot know that its acknowledgement took effect.
func repeatedMessages(c *model.Model, q queueLog) metrics.Finding {
	gating := c.Expectations.Guarantees.ExactlyOnce
	var repeated violations
	consumed, redelivered := 0, 0
	for _, m := range q.messages {
		redelivered += max(0, len(m.deliveries)-1)
		if slices.ContainsFunc(m.deliveries, func(d delivery) bool { return d.end == history.Consumed }) {
			consumed++
		}
		for _, first := range m.deliveries {
			again := slices.IndexFunc(m.deliveries, func(d delivery) bool {
				isLater := d.Invoked > first.Returned || d.end == history.Consumed && d.Invoked >= first.Invoked
				return first.end == history.Consumed && d != first && isLater && c.Holds(first.Operation, max(first.Returned, d.Returned))
			})
			if again >= 0 {
				d := m.deliveries[again]
				repeated.add(fmt.Sprintf("client %d consumed %q, and client %d got it too", first.Process, m.text, d.Process), first.Operation, d.Operation)
				break
			}
		}
	}
	f := withNumber(pass(gating), "messages", 0)
	switch {
	case repeated.count > 0:
		f = repeated.finding(gating, "%d of %d consumed messages were repeated", consumed)
	case !q.isDrained:
		f = inconclusive(gating, notDrained)
	case consumed == 0:
		f = inconclusive(gating, "no acknowledgement of a consumer was confirmed")
	}
	return withNumber(f, "redeliveries", redelivered)
}
