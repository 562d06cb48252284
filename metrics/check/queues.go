package check

import (
	"fmt"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func lostMessagesChecker() Checker {
	return Checker{
		Name:       metrics.LostMessagesCheck,
		Definition: "Every acknowledged message is delivered until a consumer acknowledges it.",
		Title:      "Acknowledged messages are lost",
		Signature:  dataLoss,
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
		Title:      "Data appears that was refused or never written",
		Signature:  "phantom data",
		Family:     history.Queues,
		Check:      withMessages(unexpectedMessages),
		Decisive:   Decisive{Rank: 231},
	}
}

func repeatedMessagesChecker() Checker {
	return Checker{
		Name:       "repeated_messages",
		Definition: "No message is delivered after the system confirmed its acknowledgement, or confirmed to two consumers.",
		Title:      "Consumed messages are delivered again",
		Signature:  "repeated messages",
		Guarantee:  "exactly-once",
		Family:     history.Queues,
		Check:      withMessages(repeatedMessages),
		Decisive:   Decisive{Rank: 233},
	}
}

const notDrained = "the final drain did not prove the queue to be empty"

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
		v.operations = each.AppendNew(v.operations, op.Index)
	}
}

// finding returns a failure. The format gets the number of messages.
func (v *violations) finding(gating bool, format string, args ...any) metrics.Finding {
	f := fail(gating, nil, "%s; %s", fmt.Sprintf(format, append([]any{v.count}, args...)...), v.first)
	f.Operations, f.Numbers = v.operations, nil
	return withNumber(f, "messages", v.count)
}

// promisesDelivery reports whether the system has any guarantee of a queue. Each of them speaks of the messages that were enqueued.
func promisesDelivery(c *model.Model) bool {
	g := c.Expectations.Guarantees
	return g.AtLeastOnce || g.ExactlyOnce || g.Ordered
}

func unexpectedMessages(c *model.Model, q queueLog) metrics.Finding {
	gating := promisesDelivery(c)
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
		for _, group := range q.groups {
			redelivered += max(0, len(m.deliveriesTo(group))-1)
		}
		if slices.ContainsFunc(m.deliveries, func(d delivery) bool { return d.end == history.Consumed }) {
			consumed++
		}
		switch first, again := findRepeat(c, m); {
		case first == nil:
		case first.Operation == again.Operation:
			repeated.add(fmt.Sprintf("group %s got %s twice in one poll", first.group, m.label()), first.Operation)
		case first.group != "":
			repeated.add(fmt.Sprintf("group %s committed %s, and got it again", first.group, m.label()), first.Operation, again.Operation)
		default:
			repeated.add(fmt.Sprintf("client %d consumed %q, and client %d got it too", first.Process, m.text, again.Process), first.Operation, again.Operation)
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

// findRepeat returns a confirmed delivery of a message and a later one to the same group, or nil.
func findRepeat(c *model.Model, m *message) (first, again *delivery) {
	for i, a := range m.deliveries {
		for j, b := range m.deliveries {
			isLater := b.Invoked > a.Returned || b.end == history.Consumed && b.Invoked >= a.Invoked
			if a.end == history.Consumed && i != j && a.group == b.group && isLater && c.Holds(a.Operation, max(a.Returned, b.Returned)) {
				return &m.deliveries[i], &m.deliveries[j]
			}
		}
	}
	return nil, nil
}
