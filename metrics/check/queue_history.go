package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"chaosctl/metrics/history"
)

// message is everything that happened to one message.
type message struct {
	text       string
	enqueue    *history.Operation // nil if no client sent it
	sent       history.LogEvent   // of enqueue
	deliveries []delivery
}

type delivery struct {
	*history.Operation
	end   history.QueueEventType
	group string
}

func (m *message) isAcked() bool { return m.enqueue != nil && m.enqueue.Outcome == history.OK }

func (m *message) deliveriesTo(group string) []delivery {
	return slices.DeleteFunc(slices.Clone(m.deliveries), func(d delivery) bool { return d.group != group })
}

// label returns the message with the position that its producer knows.
func (m *message) label() string {
	switch {
	case m.sent.Offset != nil:
		return fmt.Sprintf("%q (partition %d, offset %d)", m.text, *m.sent.Partition, *m.sent.Offset)
	case m.sent.Partition != nil:
		return fmt.Sprintf("%q (partition %d)", m.text, *m.sent.Partition)
	}
	return fmt.Sprintf("%q", m.text)
}

type groupPartition struct {
	group     string
	partition int
}

// queueLog is the analysis that the checkers of queues share.
type queueLog struct {
	messages   []*message           // in the order of their first operation
	unanswered []*history.Operation // dequeues that may have taken a message
	groups     []string             // a queue without groups has one without a name
	sightings  []recordSighting     // in the order of their arrival
	drained    map[string][]int     // by group, the partitions that it has read to their end
	deliveries int
	isDrained  bool // by all groups
	err        error
}

func readQueueLog(h *history.History) queueLog {
	q, byText := queueLog{drained: map[string][]int{}}, map[string]*message{}
	named := func(text string) *message {
		if byText[text] == nil {
			byText[text] = &message{text: text}
			q.messages = append(q.messages, byText[text])
		}
		return byText[text]
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		event, err := history.ParseLogEvent(op.Data)
		if err != nil {
			return queueLog{err: fmt.Errorf("operation %d: %w", op.Index, err)}
		}
		q.isDrained = op.ID == history.FinalRead && op.Kind == history.Read
		if event.Type != history.Enqueue {
			q.addDequeue(op, event, named)
			continue
		}
		m := named(event.Message)
		if m.enqueue != nil {
			return queueLog{err: fmt.Errorf("operations %d and %d enqueue the same message", m.enqueue.Index, op.Index)}
		}
		if m.enqueue, m.sent = op, event; m.isAcked() && event.Offset != nil {
			q.sightings = append(q.sightings, recordSighting{logRecord{m, logPosition{*event.Partition, *event.Offset}}, op, ""})
		}
	}
	if q.groups = slices.Sorted(maps.Keys(q.drained)); len(q.groups) == 0 {
		q.groups = []string{""}
	}
	slices.SortStableFunc(q.sightings, func(a, b recordSighting) int { return cmp.Compare(a.op.Returned, b.op.Returned) })
	return q
}

func (q *queueLog) addDequeue(op *history.Operation, event history.LogEvent, named func(string) *message) {
	deliver := func(m *message) {
		m.deliveries = append(m.deliveries, delivery{op, event.Type, event.Group})
		q.deliveries++
	}
	switch q.drained[event.Group] = event.Drained; {
	case event.Type == history.DequeueUnknown:
		q.unanswered = append(q.unanswered, op)
	case !event.IsDelivery():
	case event.Group == "":
		deliver(named(event.Message))
	default:
		for _, r := range event.Records {
			m := named(r.Message)
			deliver(m)
			q.sightings = append(q.sightings, recordSighting{logRecord{m, logPosition{r.Partition, r.Offset}}, op, event.Group})
		}
	}
}

// hasDrained reports whether a group has provably read past the place of a message.
func (q *queueLog) hasDrained(group string, m *message) bool {
	return q.isDrained || m.sent.Partition != nil && slices.Contains(q.drained[group], *m.sent.Partition)
}
