package history

import (
	"encoding/json"
	"fmt"
)

// Queues is the family of workloads that enqueue and dequeue messages. An enqueue is a Write, a dequeue is a Read, and
// Operation.Data holds a QueueEvent. The last dequeue has the ID FinalRead if it proved that no message is left.
const Queues = "queues"

// QueueEvent is an operation on a queue.
type QueueEvent struct {
	Type    QueueEventType `json:"type"`
	Message string         `json:"message,omitempty"` // unique for each enqueue
}

// QueueEventType says what an operation did to a queue.
type QueueEventType string

// The types of events. All but the first are dequeues.
const (
	Enqueue        QueueEventType = "enqueue"         // Operation.Outcome says whether it took effect
	DequeueEmpty   QueueEventType = "empty"           // the queue had nothing to deliver
	DequeueRefused QueueEventType = "refused"         // it took no message
	DequeueUnknown QueueEventType = "no-answer"       // it may have taken one message, which must be delivered again
	Consumed       QueueEventType = "consumed"        // the system confirmed the consumer's acknowledgement
	MaybeConsumed  QueueEventType = "ack-unconfirmed" // the acknowledgement may have taken effect
	Abandoned      QueueEventType = "not-acked"       // no acknowledgement took effect, so the message must be delivered again
)

// IsDelivery reports whether a consumer received the message.
func (e QueueEvent) IsDelivery() bool {
	return e.Type == Consumed || e.Type == MaybeConsumed || e.Type == Abandoned
}

// String returns the event as Operation.Data.
func (e QueueEvent) String() string {
	text, _ := json.Marshal(e) // texts cannot fail
	return string(text)
}

// parseQueueEvent reads the text of QueueEvent.String.
func parseQueueEvent(data string) (e QueueEvent, err error) {
	if json.Unmarshal([]byte(data), &e) == nil {
		switch e.Type {
		case Enqueue, DequeueEmpty, DequeueRefused, DequeueUnknown, Consumed, MaybeConsumed, Abandoned:
			return e, nil
		}
	}
	return e, fmt.Errorf(`%.80q is no event of a queue, such as {"type":"enqueue","message":"m1"}`, data)
}
