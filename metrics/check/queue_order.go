package check

import (
	"cmp"
	"fmt"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func reorderedMessagesChecker() Checker {
	return Checker{
		Name:       "reordered_messages",
		Definition: "The messages of each producer are first delivered in the order in which they were acknowledged. A log orders each partition.",
		Title:      "Messages are delivered out of order",
		Signature:  "reordered messages",
		Guarantee:  "ordered",
		Family:     history.Queues,
		Check:      withMessages(reorderedMessages),
		Decisive:   Decisive{Rank: 234},
	}
}

// overtaking is a message whose first known delivery began after a later message of its producer had arrived.
type overtaking struct {
	earlier, later *message
	late, early    delivery // of earlier and of later
}

// reorderedMessages lets each dequeue without an answer excuse one overtaken message: it may have been the first delivery of it.
// It must have been pending at some time between the enqueue and the arrival of the later message. Giving the earliest arrival
// the dequeue that ends first excuses as many as possible.
func reorderedMessages(c *model.Model, q queueLog) metrics.Finding {
	if len(q.sightings) > 0 {
		return reorderedRecords(c, q)
	}
	gating := c.Expectations.Guarantees.Ordered
	overtaken, compared := overtakings(q.messages)
	slices.SortStableFunc(overtaken, func(a, b overtaking) int { return cmp.Compare(a.early.Returned, b.early.Returned) })
	excuses := make([]model.Interval, len(q.unanswered))
	for i, op := range q.unanswered {
		excuses[i] = model.Interval{From: op.Invoked, Until: c.PendingUntil(op)}
	}
	slices.SortFunc(excuses, func(a, b model.Interval) int { return cmp.Compare(a.Until, b.Until) })
	var reordered violations
	for _, o := range overtaken {
		if i := slices.IndexFunc(excuses, func(e model.Interval) bool { return e.From <= o.early.Returned && e.Until >= o.earlier.enqueue.Invoked }); i >= 0 {
			excuses = slices.Delete(excuses, i, i+1)
			continue
		}
		what := fmt.Sprintf("client %d enqueued %q before %q, which was delivered first", o.earlier.enqueue.Process, o.earlier.text, o.later.text)
		reordered.add(what, o.earlier.enqueue, o.later.enqueue, o.early.Operation, o.late.Operation)
	}
	switch {
	case reordered.count > 0:
		return reordered.finding(gating, "%d messages were overtaken by later ones of their producer")
	case compared == 0:
		return NotTested("no two messages of one producer were delivered")
	}
	return withNumber(withNumber(pass(gating), "messages", 0), "compared", compared)
}

// overtakings also returns how many messages could have been overtaken. An enqueue with an unknown outcome may take effect at any
// later time, so its message can overtake others but cannot be overtaken. A message without a delivery is lost, not reordered.
func overtakings(messages []*message) (found []overtaking, compared int) {
	delivered := slices.DeleteFunc(slices.Clone(messages), func(m *message) bool { return m.enqueue == nil || len(m.deliveries) == 0 })
	slices.SortStableFunc(delivered, func(a, b *message) int { return cmp.Compare(a.enqueue.Invoked, b.enqueue.Invoked) })
	soonest := map[int]overtaking{} // by producer: of its later messages, the one that arrived first
	for _, m := range slices.Backward(delivered) {
		o, hasLater := soonest[m.enqueue.Process]
		if hasLater && m.isAcked() {
			compared++
			o.earlier, o.late = m, slices.MinFunc(m.deliveries, func(a, b delivery) int { return cmp.Compare(a.Invoked, b.Invoked) })
			if o.late.Invoked > o.early.Returned {
				found = append(found, o)
			}
		}
		arrival := slices.MinFunc(m.deliveries, func(a, b delivery) int { return cmp.Compare(a.Returned, b.Returned) })
		if !hasLater || arrival.Returned < o.early.Returned {
			soonest[m.enqueue.Process] = overtaking{later: m, early: arrival}
		}
	}
	return found, compared
}
