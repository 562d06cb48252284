package protocol

import "encoding/binary"

const (
	kafkaMinRequest = 10        // its header
	kafkaMaxRequest = 100 << 20 // the default of a broker
	kafkaMaxKey     = 127
	kafkaMaxVersion = 31

	// The bytes that are read of a message:
	kafkaMaxPrefix   = 4 << 10
	kafkaMaxMetadata = 1 << 20
)

// kafkaDecoder follows Kafka's protocol, in which a response repeats the correlation ID of its request.
type kafkaDecoder struct {
	client  frameReader
	server  frameReader
	apis    map[int]kafkaAPI
	pending map[int]kafkaCall // by correlation ID
}

type kafkaCall struct {
	id           int
	key, version int
	api          kafkaAPI
}

// opensKafka checks the header of the first request, because Kafka has no magic number.
func opensKafka(data []byte) bool {
	if len(data) < 4+kafkaMinRequest {
		return false
	}
	f := wireFields{data}
	size := f.number(4)
	key := f.number(2)
	version := f.number(2)
	correlation := f.take(4)
	nameSize := int(int16(f.number(2)))
	if size > kafkaMaxRequest || key > kafkaMaxKey || version > kafkaMaxVersion || nameSize < -1 || max(0, nameSize) > size-kafkaMinRequest {
		return false
	}
	switch key {
	case kafkaAPIVersions:
		return true
	case kafkaMetadata: // PostgreSQL's startup looks the same, but goes on with the name of a parameter
		return !isLetter(correlation[0]) && correlation[0] != '_'
	}
	return nameSize > 0 && key+version > 0 // many protocols begin with a length and zeros
}

func (d *kafkaDecoder) readClient(c *cursor) bool {
	f := &d.client
	if !f.readHeader(c, 4) {
		return true
	}
	size := int(int32(binary.BigEndian.Uint32(f.header)))
	if size < kafkaMinRequest || size > kafkaMaxRequest || !c.hasRoom(len(d.pending)) {
		return false
	}
	return !f.readBody(c, size, kafkaMaxPrefix) || d.send(c, wireFields{f.body})
}

func (d *kafkaDecoder) send(c *cursor, header wireFields) bool {
	call := kafkaCall{key: header.number(2), version: header.number(2)}
	if call.key > kafkaMaxKey || call.version > kafkaMaxVersion {
		return false
	}
	call.api = d.apis[call.key]
	correlation := header.number(4)
	header.take(max(0, int(int16(header.number(2))))) // the name of the client
	r := call.request(call.body(header.data), c.topics)
	call.id = c.request(Kafka, r)
	if !r.IsOneWay {
		d.pending[correlation] = call
	}
	if call.key == kafkaProduce && !r.IsOneWay {
		call.offerRefusal(c)
	}
	if call.key == kafkaSASLHandshake && call.version == 0 { // tokens without a header follow
		c.fallBack()
	}
	return true
}

func (d *kafkaDecoder) readServer(c *cursor) bool {
	f := &d.server
	if !f.readHeader(c, 8) {
		return true
	}
	header := wireFields{f.header}
	size := header.number(4) - 4
	correlation := header.number(4)
	call, isPending := d.pending[correlation]
	if size < 0 || !isPending {
		return false
	}
	limit := kafkaMaxPrefix
	if call.key == kafkaMetadata {
		limit = kafkaMaxMetadata
	}
	isWhole := f.readBody(c, size, limit)
	c.respond(Response{ID: call.id, IsComplete: isWhole, Status: call.status(call.body(f.body)), Remaining: size - f.taken})
	if isWhole {
		delete(d.pending, correlation)
	}
	if isWhole && call.key == kafkaMetadata {
		c.topics.learn(call.body(f.body), call.version)
	}
	return true
}
