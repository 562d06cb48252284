package protocol

import (
	"cmp"
	"strconv"
)

// The keys of the requests that need more than their row in kafkaAPIs.
const (
	kafkaProduce       = 0
	kafkaMetadata      = 3
	kafkaOffsetCommit  = 8
	kafkaSASLHandshake = 17
	kafkaAPIVersions   = 18
)

// kafkaAPI describes a kind of request. Its numbers are the first versions with a feature, from Kafka's protocol guide. They are set only
// if the decoder reads the body.
type kafkaAPI struct {
	name        string
	isHandshake bool
	isRead      bool
	hasCode     bool // the response has an error code right after its throttle time

	flexible  int // compact lengths, and tagged fields
	throttled int // the response begins with a throttle time
	topicIDs  int // instead of names
}

func kafkaAPIs() map[int]kafkaAPI {
	return map[int]kafkaAPI{
		kafkaProduce:       {name: "Produce", flexible: 9, topicIDs: 13},
		1:                  {name: "Fetch", isRead: true},
		2:                  {name: "ListOffsets", isRead: true},
		kafkaMetadata:      {name: "Metadata", isRead: true, flexible: 9},
		kafkaOffsetCommit:  {name: "OffsetCommit", flexible: 8, throttled: 3, topicIDs: 10},
		9:                  {name: "OffsetFetch", isRead: true},
		10:                 {name: "FindCoordinator", isRead: true},
		11:                 {name: "JoinGroup", hasCode: true, flexible: 6, throttled: 2},
		12:                 {name: "Heartbeat", isRead: true, hasCode: true, flexible: 4, throttled: 1},
		13:                 {name: "LeaveGroup", hasCode: true, flexible: 4, throttled: 1},
		14:                 {name: "SyncGroup", hasCode: true, flexible: 4, throttled: 1},
		15:                 {name: "DescribeGroups", isRead: true},
		16:                 {name: "ListGroups", isRead: true},
		kafkaSASLHandshake: {name: "SaslHandshake", isHandshake: true},
		kafkaAPIVersions:   {name: "ApiVersions", isHandshake: true},
		19:                 {name: "CreateTopics"},
		20:                 {name: "DeleteTopics"},
		22:                 {name: "InitProducerId", hasCode: true, flexible: 2},
		23:                 {name: "OffsetForLeaderEpoch", isRead: true},
		24:                 {name: "AddPartitionsToTxn"},
		25:                 {name: "AddOffsetsToTxn", hasCode: true, flexible: 3},
		26:                 {name: "EndTxn", hasCode: true, flexible: 3},
		28:                 {name: "TxnOffsetCommit"},
		32:                 {name: "DescribeConfigs", isRead: true},
		36:                 {name: "SaslAuthenticate", isHandshake: true},
		60:                 {name: "DescribeCluster", isRead: true},
		68:                 {name: "ConsumerGroupHeartbeat", isRead: true, hasCode: true},
		71:                 {name: "GetTelemetrySubscriptions", isRead: true},
		76:                 {name: "ShareGroupHeartbeat", isRead: true, hasCode: true},
		78:                 {name: "ShareFetch", hasCode: true},
		79:                 {name: "ShareAcknowledge", hasCode: true},
	}
}

// body skips the tagged fields that end a header.
func (call kafkaCall) body(data []byte) *kafkaFields {
	f := &kafkaFields{wireFields: wireFields{data}, isFlexible: call.version >= call.api.flexible}
	f.skipTags()
	return f
}

func (call kafkaCall) request(f *kafkaFields, topics *Topics) Request {
	isOneWay := false
	switch call.key {
	case kafkaProduce:
		if call.version >= 3 {
			f.text() // the transaction
		}
		acks := f.number(2)
		isOneWay = acks == 0 && f.hasMore()
		f.take(4) // the timeout
	case kafkaOffsetCommit:
		call.skipGroup(f)
	default:
		return Request{Name: cmp.Or(call.api.name, "API "+strconv.Itoa(call.key)), IsHandshake: call.api.isHandshake, IsRead: call.api.isRead}
	}
	r := requestAt(call.api.name, call.firstTopic(f, topics), maskIdentifier)
	r.IsOneWay = isOneWay
	return r
}

func (call kafkaCall) skipGroup(f *kafkaFields) {
	f.text()
	if call.version >= 1 {
		f.take(4) // the generation
		f.text()  // the member
	}
	if call.version >= 7 {
		f.text() // the instance
	}
	if 2 <= call.version && call.version <= 4 {
		f.take(8) // the retention
	}
}

func (call kafkaCall) firstTopic(f *kafkaFields, topics *Topics) string {
	switch {
	case f.count() <= 0:
		return ""
	case call.version >= call.api.topicIDs:
		return topics.name(f.take(kafkaTopicIDSize))
	}
	return f.text()
}

// status judges by the code of the whole response, or of its first partition.
func (call kafkaCall) status(f *kafkaFields) Status {
	const (
		coordinatorIsLoading   = 14
		concurrentTransactions = 51
		memberIDRequired       = 79
	)
	if call.key != kafkaProduce && call.version >= call.api.throttled {
		f.take(4)
	}
	if call.key == kafkaProduce || call.key == kafkaOffsetCommit {
		call.firstTopic(f, nil)
		f.count()
		f.take(4) // the partition
	} else if !call.api.hasCode {
		return OK
	}
	switch f.number(2) {
	case 0:
		return OK
	case coordinatorIsLoading, concurrentTransactions, memberIDRequired:
		return Refused
	}
	return Failed
}

// kafkaFields reads both encodings of Kafka.
type kafkaFields struct {
	wireFields
	isFlexible bool
}

// count returns the length of an array, or -1 for null.
func (f *kafkaFields) count() int {
	if f.isFlexible {
		return f.uvarint() - 1
	}
	return int(int32(f.number(4)))
}

func (f *kafkaFields) text() string {
	if f.isFlexible {
		return string(f.take(max(0, f.count())))
	}
	return string(f.take(max(0, int(int16(f.number(2))))))
}

// each reads an array of structures.
func (f *kafkaFields) each(read func()) {
	for left := f.count(); left > 0 && f.hasMore(); left-- {
		read()
		f.skipTags()
	}
}

func (f *kafkaFields) skipTags() {
	if !f.isFlexible {
		return
	}
	for left := f.uvarint(); left > 0 && f.hasMore(); left-- {
		f.uvarint()
		f.take(f.uvarint())
	}
}
