package protocol

import (
	"bytes"
	"strings"
)

const (
	mongoHeaderSize = 16
	mongoMaxMessage = 48_000_000 // as in the server
	mongoMaxPrefix  = 4 << 10    // bytes that are read of a message
	mongoMoreToCome = 2          // a flag: the sender expects no response
)

// The operations.
const (
	mongoReply      = 1
	mongoQuery      = 2004
	mongoCompressed = 2012
	mongoMessage    = 2013
)

// mongoDecoder follows MongoDB's wire protocol. Only the first hello of a connection is a request. Later ones are heartbeats.
type mongoDecoder struct {
	client     frameReader
	server     frameReader
	hasStarted bool
	pending    map[int]int // the IDs of requests by those that the client gave them
}

type mongoHeader struct {
	bodySize, id, responseTo, operation int
}

func parseMongoHeader(data []byte) (h mongoHeader, isValid bool) {
	f := wireFields{data}
	h = mongoHeader{bodySize: f.littleInt32() - mongoHeaderSize, id: f.littleInt32(), responseTo: f.littleInt32(), operation: f.littleInt32()}
	isKnown := h.operation == mongoMessage || h.operation == mongoQuery || h.operation == mongoReply
	return h, isKnown && 0 < h.bodySize && h.bodySize <= mongoMaxMessage
}

func opensMongoDB(data []byte) bool {
	h, isValid := parseMongoHeader(data)
	return isValid && h.responseTo == 0 && h.operation != mongoReply
}

func (d *mongoDecoder) readClient(c *cursor) bool {
	f := &d.client
	if !f.readHeader(c, mongoHeaderSize) {
		return true
	}
	h, isValid := parseMongoHeader(f.header)
	if h.operation == mongoCompressed {
		c.obstacle = compressed
	}
	if !isValid || !c.hasRoom(len(d.pending)) {
		return false
	}
	if !f.readBody(c, h.bodySize, mongoMaxPrefix) {
		return true
	}
	document := mongoDocument(h.operation, f.body)
	r := mongoCommand(document)
	if r.Name == "hello" && d.hasStarted {
		c.skip()
		return true
	}
	d.hasStarted = true
	r.IsOneWay = h.operation == mongoMessage && f.body[0]&mongoMoreToCome != 0
	id := c.request(MongoDB, r)
	if !r.IsOneWay {
		d.pending[h.id] = id
	}
	if !r.IsOneWay && h.operation == mongoMessage {
		c.offerErrors(mongoErrors(document), substituteMongoCommand)
	}
	return true
}

func (d *mongoDecoder) readServer(c *cursor) bool {
	f := &d.server
	if !f.readHeader(c, mongoHeaderSize) {
		return true
	}
	h, isValid := parseMongoHeader(f.header)
	if !isValid {
		return false
	}
	isWhole := f.readBody(c, h.bodySize, mongoMaxPrefix)
	status := mongoStatus(mongoDocument(h.operation, f.body))
	c.respond(Response{ID: d.pending[h.responseTo], IsComplete: isWhole, Status: status, Remaining: h.bodySize - f.taken})
	if isWhole {
		delete(d.pending, h.responseTo)
	}
	return true
}

// mongoDocument returns the elements of the command or the result in a message.
func mongoDocument(operation int, body []byte) []bsonElement {
	const documentSequence = 1
	f := wireFields{body}
	f.take(4) // the flags
	switch operation {
	case mongoReply:
		f.take(16) // the cursor and the position in it
	case mongoQuery:
		if !strings.HasSuffix(f.cString(), ".$cmd") { // a filter follows, and no command
			return nil
		}
		f.take(8) // the range of results
	default:
		for f.number(1) == documentSequence {
			f.take(f.littleInt32() - 4)
		}
	}
	return bsonElements(f)
}

func mongoStatus(document []bsonElement) Status {
	for _, e := range document {
		isZero := len(e.value) > 0 && len(bytes.Trim(e.value, "\x00")) == 0
		if e.key == "ok" && isZero || e.key == "writeErrors" || e.key == "writeConcernError" {
			return Failed
		}
	}
	return OK
}
