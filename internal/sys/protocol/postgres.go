package protocol

import (
	"bytes"
	"encoding/binary"
	"strings"
)

const (
	postgresMaxStartup = 10000 // as in the server
	postgresMaxPrefix  = 256   // bytes that are read of a message without a query

	postgresVersion3      = "\x00\x03\x00"
	postgresCancelRequest = "\x04\xd2\x16\x2e"
	postgresSSLRequest    = "\x04\xd2\x16\x2f"
	postgresGSSRequest    = "\x04\xd2\x16\x30"
)

// postgresDecoder follows version 3 of PostgreSQL's protocol.
//
// In the extended protocol, each Execute makes one request with the messages before it, and with a Sync right after it. So "Parse Bind
// Execute Bind Execute Sync" has two requests. The server confirms each message, so the first response ends with the third
// confirmation. The second ends with ReadyForQuery, which follows the implicit commit.
type postgresDecoder struct {
	client frameReader
	server frameReader

	hasStarted    bool
	isNegotiating bool // the server owes one byte, which accepts or refuses encryption
	isDiscarding  bool // after an error, the server ignores all messages up to a Sync

	session sqlSession
	portals statementTable
	pending []*postgresCall
	open    *postgresCall // the last pending call, while the client adds messages to it
	parsed  statement     // the first statement that the open call prepares
}

type postgresCall struct {
	id            int // 0 for messages that are no request
	confirmations int
	isExtended    bool
	awaitsReady   bool
}

func (d *postgresDecoder) readClient(c *cursor) bool {
	if !d.hasStarted {
		return d.readStartup(c)
	}
	f := &d.client
	if !f.readHeader(c, 5) {
		return true
	}
	kind, length := postgresHeader(f.header)
	if length < 0 || strings.IndexByte("QPBDECHSFXpdcf", kind) < 0 || len(d.pending) >= maxPending {
		return false
	}
	limit := postgresMaxPrefix
	if kind == 'Q' || kind == 'P' {
		limit = maxQuery
	}
	if f.readBody(c, length, limit) {
		d.handleClient(c, kind, string(f.body))
	}
	return true
}

func postgresHeader(header []byte) (kind byte, bodyLength int) {
	return header[0], int(int32(binary.BigEndian.Uint32(header[1:]))) - 4
}

func (d *postgresDecoder) readStartup(c *cursor) bool {
	f := &d.client
	if !f.readHeader(c, 4) {
		return len(f.header) < 2 || f.header[1] == 0
	}
	length := int(binary.BigEndian.Uint32(f.header)) - 4
	if length < 4 || length > postgresMaxStartup {
		return false
	}
	if !f.readBody(c, length, length) {
		code := string(f.body[:min(len(f.body), 3)])
		return strings.HasPrefix(postgresVersion3, code) || strings.HasPrefix(postgresSSLRequest, code)
	}
	switch body := string(f.body); {
	case body == postgresSSLRequest, body == postgresGSSRequest:
		d.isNegotiating = true
		c.request(PostgreSQL, Request{Name: "encryption request", IsHandshake: true})
	case strings.HasPrefix(body, postgresCancelRequest):
		c.request(PostgreSQL, Request{Name: "cancel request"})
	case strings.HasPrefix(body, postgresVersion3) && strings.Contains(body, "user\x00"):
		d.hasStarted = true
		d.send(c, statement{name: "startup", effect: setsUp})
	default:
		return false
	}
	return true
}

func (d *postgresDecoder) handleClient(c *cursor, kind byte, body string) {
	first, rest, _ := strings.Cut(body, "\x00")
	second, _, _ := strings.Cut(rest, "\x00")
	switch kind {
	case 'Q': // Query
		d.send(c, d.session.runQuery(first))
	case 'p': // a password, or a step of SASL
		d.send(c, statement{name: "authentication", effect: setsUp})
	case 'F': // FunctionCall
		d.send(c, d.session.run(statement{name: "function call", effect: mayWrite}))
	case 'P': // Parse
		d.extend()
		parsed := d.session.parse(second)
		d.session.prepared.put(first, parsed)
		if d.parsed.effect == noStatement {
			d.parsed = parsed
		}
	case 'B': // Bind
		d.extend()
		d.portals.put(first, d.session.prepared.get(second))
	case 'D': // Describe
		d.extend()
	case 'C': // Close
		d.extend()
		if handle, isStatement := strings.CutPrefix(first, "S"); isStatement {
			d.session.prepared.remove(handle)
		}
	case 'E': // Execute
		d.extend()
		d.open.id = c.request(PostgreSQL, d.session.run(d.portals.get(first)).request())
		d.open = nil
	case 'H': // Flush
		d.flush(c)
	case 'S': // Sync
		d.flush(c)
		if last := d.lastCall(); last == nil || last.awaitsReady {
			d.pending = append(d.pending, &postgresCall{})
		}
		d.lastCall().awaitsReady = true
	case 'c', 'f': // CopyDone, CopyFail: the server has ignored the Sync after the Execute, so another follows
		if last := d.lastCall(); last != nil && last.isExtended {
			last.awaitsReady = false
		}
	}
	if d.open == nil {
		c.skip()
	}
}

func (d *postgresDecoder) lastCall() *postgresCall {
	if len(d.pending) == 0 {
		return nil
	}
	return d.pending[len(d.pending)-1]
}

// send reports a request that consists of one message.
func (d *postgresDecoder) send(c *cursor, s statement) {
	d.open = nil
	d.pending = append(d.pending, &postgresCall{id: c.request(PostgreSQL, s.request()), awaitsReady: true})
}

// extend adds a message of the extended protocol to the open call.
func (d *postgresDecoder) extend() {
	if d.open == nil {
		d.open = &postgresCall{isExtended: true}
		d.parsed = statement{}
		d.pending = append(d.pending, d.open)
	}
	d.open.confirmations++
}

// flush ends a call that executes nothing.
func (d *postgresDecoder) flush(c *cursor) {
	if d.open != nil && d.parsed.effect != noStatement {
		d.open.id = c.request(PostgreSQL, d.parsed.preparation().request())
	}
	d.open = nil
}

func (d *postgresDecoder) readServer(c *cursor) bool {
	if !d.hasStarted {
		return d.isNegotiating && d.readNegotiation(c)
	}
	f := &d.server
	if !f.readHeader(c, 5) {
		return true
	}
	kind, length := postgresHeader(f.header)
	// The list lacks CopyBothResponse, since replication has no requests.
	if length < 0 || strings.IndexByte("DCZT123ntsIENASKRGHdcVv", kind) < 0 {
		return false
	}
	isWhole := f.readBody(c, length, postgresMaxPrefix)
	if isWhole && kind == 'S' { // ParameterStatus
		if value, isFound := bytes.CutPrefix(f.body, []byte("standard_conforming_strings\x00")); isFound {
			d.session.dialect.hasBackslashEscapes = string(value) == "off\x00"
		}
	}
	call := d.answeredCall()
	if call == nil || kind == 'A' || kind == 'N' || kind == 'G' { // a notification, a notice, or the prompt for the rows of a COPY
		c.skip()
		return true
	}
	isComplete := isWhole && d.handleServer(call, kind, f.body) && call != d.open
	c.respond(call.id, isComplete)
	if isComplete {
		d.pending = d.pending[1:]
	}
	return true
}

func (d *postgresDecoder) readNegotiation(c *cursor) bool {
	d.isNegotiating = false
	switch c.take(1)[0] {
	case 'N':
	case 'S', 'G':
		c.decoder = &tlsDecoder{}
	default:
		return false
	}
	c.respond(c.lastID, true)
	return true
}

// answeredCall drops the calls that get no more messages, and returns the next one, or nil.
func (d *postgresDecoder) answeredCall() *postgresCall {
	for ; len(d.pending) > 0; d.pending = d.pending[1:] {
		call := d.pending[0]
		if call.awaitsReady || call == d.open || call.confirmations > 0 && !d.isDiscarding {
			return call
		}
	}
	return nil
}

// handleServer reports whether the message ends the response.
func (d *postgresDecoder) handleServer(call *postgresCall, kind byte, body []byte) bool {
	switch kind {
	case 'Z': // ReadyForQuery
		d.isDiscarding = false
		return true
	case 'R': // the client must respond to all but AuthenticationOk and AuthenticationSASLFinal
		return !bytes.HasPrefix(body, []byte{0, 0, 0, 0}) && !bytes.HasPrefix(body, []byte{0, 0, 0, 12})
	case 'E': // ErrorResponse
		d.isDiscarding = true
		return !call.awaitsReady || bytes.Contains(body, []byte("\x00VFATAL\x00"))
	case '1', '2', '3', 'T', 'n', 'C', 'I', 's': // the last messages for Parse, Bind, Close, Describe and Execute
		call.confirmations--
		return !call.awaitsReady && call.confirmations == 0
	}
	return false
}
