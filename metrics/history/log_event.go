package history

import (
	"encoding/json"
	"fmt"
)

// LogEvent is a QueueEvent of a queue with partitions, offsets and consumer groups. A dequeue is a poll and the commit of its records.
type LogEvent struct {
	QueueEvent

	// Of an enqueue:
	Partition *int   `json:"partition,omitempty"`
	Offset    *int64 `json:"offset,omitempty"` // if the acknowledgement had one
	IsMarker  bool   `json:"marker,omitempty"` // the drain sent it to find the end of the partition, and need not await it

	// Of a poll:
	Group   string      `json:"group,omitempty"`
	Records []LogRecord `json:"records,omitempty"` // in place of Message
	Drained []int       `json:"drained,omitempty"` // the partitions that the group has provably read to their end
}

// LogRecord is a message at its position in a log.
type LogRecord struct {
	Partition int    `json:"partition"`
	Offset    int64  `json:"offset"`
	Message   string `json:"message"`
}

// String returns the event as Operation.Data.
func (e LogEvent) String() string {
	text, _ := json.Marshal(e) // strings and integers cannot fail
	return string(text)
}

// ParseLogEvent reads the text of LogEvent.String or QueueEvent.String.
func ParseLogEvent(data string) (e LogEvent, err error) {
	if _, err := parseQueueEvent(data); err != nil {
		return e, err
	}
	if json.Unmarshal([]byte(data), &e) != nil || e.Offset != nil && e.Partition == nil || len(e.Records) > 0 && e.Group == "" {
		return e, fmt.Errorf(`%.80q is no event of a log, such as {"type":"enqueue","message":"m1","partition":0,"offset":7}`, data)
	}
	return e, nil
}
