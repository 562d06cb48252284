package protocol

import (
	"bytes"
	"strings"
)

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
	if isWhole {
		d.noteState(c, kind, f.body)
	}
	call := d.answeredCall()
	if call == nil || kind == 'A' || kind == 'N' || kind == 'G' { // a notification, a notice, or the prompt for the rows of a COPY
		c.skip()
		return true
	}
	part := Response{ID: call.id}
	if isWhole {
		part.IsComplete = d.handleServer(call, kind, f.body) && call != d.open
		part.Status = postgresStatus(call, kind, f.body)
	}
	if call.awaitsPrompt && strings.IndexByte("123nt", kind) >= 0 {
		part.ID = 0
	}
	isUncommitted := kind != 'Z' && kind != 'E' && (call.effect == mayWrite || call.effect == writes)
	if part.IsComplete && isUncommitted {
		if d.batch == nil {
			d.batch = &Batch{}
		}
		part.Batch = d.batch
	}
	c.respond(part)
	if part.IsComplete {
		d.pending = d.pending[1:]
	}
	return true
}

// noteState follows the messages of the server that concern more than one request.
func (d *postgresDecoder) noteState(c *cursor, kind byte, body []byte) {
	switch kind {
	case 'S': // ParameterStatus
		if value, isFound := bytes.CutPrefix(body, []byte("standard_conforming_strings\x00")); isFound {
			d.session.dialect.hasBackslashEscapes = string(value) == "off\x00"
		}
	case 'K': // BackendKeyData
		c.session = string(body)
	case 'G': // CopyInResponse
		d.isCopying = true
	case 'E', 'Z':
		d.isCopying = false
		d.endBatch(kind == 'E')
		d.noteReady(kind, body)
	case 'C': // CommandComplete
		if string(body) == "COMMIT\x00" {
			d.endBatch(false)
		}
	}
}

func (d *postgresDecoder) endBatch(hasFailed bool) {
	if d.batch != nil {
		*d.batch = Batch{IsOver: true, HasFailed: hasFailed}
		d.batch = nil
	}
}

func (d *postgresDecoder) awaitsClient(Request) bool {
	return d.isCopying || d.isFlushed && len(d.pending) == 0
}

func postgresStatus(call *postgresCall, kind byte, body []byte) Status {
	const (
		missingStatement = "C26000"
		startingUp       = "C57P03"
		stalePlan        = "RRevalidateCachedQuery"
	)
	hasField := func(field string) bool { return bytes.Contains(body, []byte("\x00"+field+"\x00")) }
	switch {
	case kind == 'C' && call.effect == commits && string(body) == "ROLLBACK\x00": // the transaction was aborted
		return Failed
	case kind != 'E':
		return OK
	case hasField(missingStatement), hasField(startingUp), hasField(stalePlan):
		return Refused
	}
	return Failed
}

func (d *postgresDecoder) readNegotiation(c *cursor) bool {
	d.isNegotiating = false
	switch c.take(1)[0] {
	case 'N':
	case 'S', 'G':
		c.encrypt(0)
	default:
		return false
	}
	c.respond(Response{ID: c.lastID, IsComplete: true})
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
