package protocol

import (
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
// confirmation. The second ends with ReadyForQuery, which follows the implicit commit. The first takes effect only then too, so
// its response refers to a Batch.
type postgresDecoder struct {
	client frameReader
	server frameReader

	hasStarted    bool
	isNegotiating bool // the server owes one byte, which accepts or refuses encryption
	isDiscarding  bool // after an error, the server ignores all messages up to a Sync
	isCopying     bool // the server waits for rows
	isFlushed     bool // the client's last message asks for the responses so far, and lets the batch go on

	batch   *Batch // that the next ReadyForQuery ends; nil until a response needs it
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
	effect        effect
	awaitsPrompt  bool // of a COPY; the client needs all messages up to it to send its rows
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
	if length < 0 || strings.IndexByte("QPBDECHSFXpdcf", kind) < 0 || !c.hasRoom(len(d.pending)) {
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
		c.request(PostgreSQL, Request{Name: "cancel request", Cancels: body[len(postgresCancelRequest):]})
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
	d.isFlushed = kind == 'H'
	before := d.session.state
	switch kind {
	case 'Q': // Query
		query := d.session.runQuery(first).ofLength(d.client.taken)
		d.send(c, query)
		d.offerErrors(c, query.risk, before)
	case 'p': // a password, or a step of SASL
		d.send(c, statement{name: "authentication", effect: setsUp})
	case 'F': // FunctionCall
		d.send(c, d.session.run(statement{name: "function call", effect: mayWrite}))
	case 'P': // Parse
		d.extend()
		parsed := d.session.parse(second).ofLength(d.client.taken)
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
		executed := d.session.run(d.portals.get(first))
		d.open.id = c.request(PostgreSQL, executed.request())
		d.offerErrors(c, executed.risk, before)
		d.open.effect = executed.effect
		d.open.awaitsPrompt = executed.takesRows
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
		d.isCopying = false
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
	d.pending = append(d.pending, &postgresCall{id: c.request(PostgreSQL, s.request()), awaitsReady: true, effect: s.effect})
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
