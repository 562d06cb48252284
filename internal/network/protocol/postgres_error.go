package protocol

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

const postgresHeaderSize = 5

// offerErrors follows the report of a Query or an Execute. It gets the state before that message.
func (d *postgresDecoder) offerErrors(c *cursor, risk sqlRisk, before sqlState) {
	offer := c.offerErrors(risk.errors, risk.substitutePostgres)
	offer.ifWriting = risk.ifWriting
	offer.start = offer.end - postgresHeaderSize - d.client.taken // Parse and Bind stay, because the client may use them again
	switch {
	case before.hasWritten:
		offer.withhold(readOnly, "its transaction had already written, and so was not read-only")
	case before.hasSavepoint, d.session.state.hasSavepoint:
		offer.withhold(readOnly, "its transaction had a savepoint, after which it could write again")
	}
}

// noteReady ends an implicit transaction, unless the client has already sent more.
func (d *postgresDecoder) noteReady(kind byte, body []byte) {
	if kind != 'Z' || d.answeredCall() != d.lastCall() {
		return
	}
	d.session.isInTransaction = string(body) != "I"
	if !d.session.isInTransaction {
		d.session.state.endTransaction()
		d.session.forgetWrites()
	}
}

func (risk sqlRisk) substitutePostgres(e ErrorSet, message []byte) ([]byte, responseEdit) {
	edit := func(response []byte) ([]byte, bool) {
		if !bytes.Contains(response, []byte(standInName)) {
			return response, false
		}
		return risk.postgresError(e), true
	}
	if message[0] == 'E' {
		const allRows = "\x00\x00\x00\x00"
		return postgresMessage('E', standInName+"\x00"+allRows), edit
	}
	// Unlike a syntax error, an unknown column lets the earlier statements run.
	earlier := message[postgresHeaderSize:][:risk.offset]
	return postgresMessage('Q', string(earlier)+"SELECT "+standInName+"\x00"), edit
}

func (risk sqlRisk) postgresError(e ErrorSet) []byte {
	response := func(code, text, routine string) []byte {
		return postgresMessage('E', fmt.Sprintf("SERROR\x00VERROR\x00C%s\x00M%s\x00R%s\x00\x00", code, text, routine))
	}
	switch e {
	case deadlock:
		return response("40P01", "deadlock detected", "DeadLockReport")
	case timeout:
		return response("57014", "canceling statement due to statement timeout", "ProcessInterrupts")
	}
	return response("25006", "cannot execute "+risk.command+" in a read-only transaction", "PreventCommandIfReadOnly")
}

func postgresMessage(kind byte, body string) []byte {
	header := binary.BigEndian.AppendUint32([]byte{kind}, uint32(4+len(body)))
	return append(header, body...)
}

func (d *postgresDecoder) peekResponse(data []byte) (size int, ids []int) {
	if !d.server.isBetweenFrames() || data[0] != 'E' || d.answeredCall() == nil {
		return 0, nil
	}
	if len(data) < postgresHeaderSize {
		return postgresHeaderSize, nil
	}
	_, length := postgresHeader(data)
	return postgresHeaderSize + length, []int{d.answeredCall().id}
}
