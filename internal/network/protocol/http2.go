package protocol

import (
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http2/hpack"

	"chaosctl/internal/input/traceparent"
)

const (
	http2StartLine = "PRI * HTTP/2.0"
	http2Preface   = http2StartLine + "\r\n\r\nSM\r\n\r\n"

	http2HeaderSize   = 9
	http2InitialTable = 4096
	maxHTTP2Prefix    = 96       // bytes that are read of a frame without headers
	maxHTTP2Headers   = 64 << 10 // bytes of a frame with headers, of one field, and of the table of HPACK
)

// The types of frames.
const (
	http2Data         = 0
	http2Headers      = 1
	http2Reset        = 3
	http2Settings     = 4
	http2PushPromise  = 5
	http2GoAway       = 7
	http2WindowUpdate = 8
	http2Continuation = 9
)

// The flags of frames.
const (
	http2EndStream  = 0x01
	http2EndHeaders = 0x04
	http2Padded     = 0x08
	http2Priority   = 0x20
)

// http2Decoder follows HTTP/2, and so gRPC. Each stream is one request, however many messages it carries.
type http2Decoder struct {
	preface    string // the part that the client has yet to send
	client     http2Side
	server     http2Side
	lastStream uint32
	streams    map[uint32]*http2Stream

	window       int // bytes that the server may still send on the connection
	streamWindow int // those with which a stream begins

	settingsSent  int // by the client
	settingsAcked int
	refuser       *grpcRefuser // nil until a call gets an error
}

func newHTTP2Decoder(prefaceTaken int) *http2Decoder {
	return &http2Decoder{
		preface: http2Preface[prefaceTaken:], streams: map[uint32]*http2Stream{}, window: http2InitialWindow, streamWindow: http2InitialWindow,
	}
}

// upgradedStream carries the response to the request of HTTP/1 that has asked for HTTP/2.
const upgradedStream = 1

func newUpgradedDecoder(id int) *http2Decoder {
	d := newHTTP2Decoder(0)
	d.lastStream = upgradedStream
	d.streams[upgradedStream] = &http2Stream{id: id, isSent: true}
	return d
}

// StatusInHTTP2 returns the last frames of a connection of HTTP/2: an empty response to a request, and a GOAWAY. The request may be that
// of HTTP/1 which has upgraded the connection. It returns nil for any other connection.
func (c *Conversation) StatusInHTTP2(r Request, status int) []byte {
	const statusField = "\x08\x03" // of HPACK: a :status of three digits, which stays out of the table
	if _, ok := c.cursor.decoder.(*http2Decoder); !ok {
		return nil
	}
	var preface []byte
	if r.Stream != 0 { // the server's own may not have passed yet
		preface = http2Frame(http2Settings, 0, 0, nil)
	}
	stream := max(r.Stream, upgradedStream)
	return slices.Concat(
		preface,
		http2Frame(http2Headers, http2EndHeaders|http2EndStream, stream, []byte(statusField+strconv.Itoa(status))),
		http2Frame(http2GoAway, 0, 0, append(binary.BigEndian.AppendUint32(nil, stream), http2NoError...)),
	)
}

func (d *http2Decoder) readClient(c *cursor) bool {
	if d.preface != "" {
		rest, isValid := strings.CutPrefix(d.preface, string(c.take(len(d.preface))))
		d.preface = rest
		if isValid {
			c.skip()
		}
		return isValid
	}
	s := &d.client
	if !s.read(c) || !c.hasRoom(len(d.streams)) {
		return false
	}
	if !s.frame.isComplete || s.isInHeaders {
		return true
	}
	switch {
	case s.kind == http2Reset:
		delete(d.streams, s.stream)
		c.signal(Signal{Kind: Canceled, Stream: s.stream})
	case s.kind == http2Headers && s.stream > d.lastStream:
		if !isMethod(s.fields.method) {
			return false
		}
		d.lastStream = s.stream
		protocol, r := s.fields.request()
		r.Stream = s.stream
		d.streams[s.stream] = &http2Stream{id: c.request(protocol, r), isGRPC: s.fields.isGRPC}
		d.offerErrors(c, protocol)
	}
	if stream := d.streams[s.stream]; stream != nil && s.endsStream {
		stream.isSent = true
	}
	d.noteWindows(s)
	d.countSettings(s)
	c.skip()
	return true
}

func (d *http2Decoder) readServer(c *cursor) bool {
	s := &d.server
	if !s.read(c) {
		return false
	}
	if len(s.frame.header) < http2HeaderSize || s.isInHeaders {
		return true
	}
	d.countSettings(s)
	if s.kind == http2Data && s.frame.isComplete {
		d.window -= s.frame.taken
	}
	stream := d.streams[s.stream]
	isResponse := s.kind == http2Data || s.kind == http2Reset || s.kind == http2Headers && !s.fields.isInterim
	if !isResponse || stream == nil {
		c.skip()
		return true
	}
	part := Response{ID: stream.id, IsComplete: s.frame.isComplete && (s.endsStream || s.kind == http2Reset)}
	if s.frame.isComplete {
		part.Status = stream.noteFrame(s)
	}
	if s.kind == http2Headers && stream.received == 0 {
		part.HeaderSize = c.unreported()
	}
	switch {
	case part.IsComplete:
		delete(d.streams, s.stream)
	case s.frame.isComplete:
		part.Remaining = max(0, stream.announced-stream.received)
	default:
		part.Remaining = max(0, stream.announced-stream.received-s.frame.taken)
	}
	c.respond(part)
	return true
}

// http2Side reads the frames of one direction. A CONTINUATION counts as a part of the frame before it.
type http2Side struct {
	frame frameReader
	table *hpack.Decoder // nil before the first frame

	kind        byte
	stream      uint32
	endsStream  bool
	isInHeaders bool // fields is not yet complete
	fields      http2Fields

	hasLongField bool
}

// read takes a piece of a frame, and reports whether it is valid.
func (s *http2Side) read(c *cursor) bool {
	f := &s.frame
	if !f.readHeader(c, http2HeaderSize) {
		return true
	}
	length := int(binary.BigEndian.Uint32(f.header) >> 8)
	kind, flags := f.header[3], f.header[4]
	if s.table == nil {
		if kind != http2Settings {
			return false
		}
		s.table = hpack.NewDecoder(http2InitialTable, s.fields.note)
		s.table.SetAllowedMaxDynamicTableSize(maxHTTP2Headers)
		s.table.SetMaxStringLength(maxHTTP2Headers)
	}
	if kind != http2Continuation {
		s.kind = kind
		s.stream = binary.BigEndian.Uint32(f.header[5:]) &^ (1 << 31)
		s.endsStream = flags&http2EndStream != 0
		s.isInHeaders = kind == http2Headers || kind == http2PushPromise
		s.fields = http2Fields{}
	}
	if !s.isInHeaders {
		f.readBody(c, length, maxHTTP2Prefix)
		return true
	}
	isValid := length <= maxHTTP2Headers && (!f.readBody(c, length, length) || s.decodeFields(kind, flags, f.body))
	if length > maxHTTP2Headers || s.hasLongField {
		c.obstacle = longHeaders
	}
	return isValid
}

func (s *http2Side) decodeFields(kind, flags byte, body []byte) bool {
	start, end := 0, len(body)
	if kind != http2Continuation && flags&http2Padded != 0 && len(body) > 0 {
		start++
		end -= int(body[0])
	}
	if kind == http2Headers && flags&http2Priority != 0 {
		start += 5
	}
	if kind == http2PushPromise {
		start += 4
	}
	if start > end {
		return false
	}
	_, err := s.table.Write(body[start:end])
	s.hasLongField = errors.Is(err, hpack.ErrStringLength)
	s.isInHeaders = flags&http2EndHeaders == 0
	return err == nil && (s.isInHeaders || s.table.Close() == nil)
}

type http2Fields struct {
	method        string
	path          string
	traceID       string
	isGRPC        bool
	isInterim     bool
	status        Status
	contentLength int
	aws           awsCall
}

func (h *http2Fields) note(field hpack.HeaderField) {
	switch field.Name {
	case ":method":
		h.method = field.Value
	case ":path":
		h.path = field.Value
	case awsTargetHeader:
		h.aws.noteHeader(field.Name, field.Value)
	case "traceparent":
		h.traceID = traceparent.Find(field.Value)
	case ":status":
		h.isInterim = strings.HasPrefix(field.Value, "1")
		h.status = httpStatus(field.Value)
	case "grpc-status":
		if field.Value != "0" {
			h.status = Failed
		}
	case "content-length":
		length, _ := strconv.ParseUint(field.Value, 10, 62) // an invalid one announces nothing
		h.contentLength = int(length)
	case "content-type":
		h.isGRPC = strings.HasPrefix(field.Value, "application/grpc")
	}
}

func (h *http2Fields) request() (protocol string, r Request) {
	isMethodPath := strings.HasPrefix(h.path, "/") && strings.Count(h.path, "/") == 2 && isAlphanumeric(h.path, "/._")
	if !h.isGRPC || !isMethodPath {
		r = h.aws.rename(httpRequest(h.method, h.path))
		r.TraceID = h.traceID
		return HTTP, r
	}
	_, method, _ := strings.Cut(h.path[1:], "/")
	isRead := strings.HasPrefix(method, "Get") || strings.HasPrefix(method, "List") || strings.HasPrefix(h.path, "/grpc.health.")
	return GRPC, Request{Name: h.path, IsRead: isRead, TraceID: h.traceID}
}
