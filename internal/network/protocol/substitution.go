package protocol

import (
	"bytes"
	"slices"
)

// standInName names something that no server has. It explains the stand-in to a reader of the server's log.
const standInName = "error_injected_by_chaosctl"

// Substitution gives a request an error. The server gets a stand-in that leaves the same state, and its response becomes the error.
//
// Suppose that an INSERT is to get a deadlock, and the client of PostgreSQL sends "Parse Bind Execute Sync". The stand-in executes a portal
// that does not exist. So the server itself aborts the transaction, frees its locks, and skips the pipeline up to the Sync. Only its
// message "portal does not exist" must become "deadlock detected". The decoder sees the original request and the edited response, as the
// client does.
type Substitution struct {
	Error      ServerError // never AnyError
	Start, End int         // of the bytes that StandIn replaces, in the data that revealed the request
	StandIn    []byte
}

// Settlement is the end of a Substitution.
type Settlement struct {
	ID       int
	IsRaised bool // false if the request has failed for another reason first, such as an aborted transaction
}

// A responseEdit returns the replacement of a message that responds to a stand-in. An empty one drops the message, and awaits the next.
type responseEdit func(message []byte) (replacement []byte, isRaised bool)

// An editableDecoder finds the messages that can respond to a stand-in.
type editableDecoder interface {
	// peekResponse returns the size of such a message at the start of the server's data, and its requests. The size is 0 for other
	// data. If it exceeds the data, it is a lower bound.
	peekResponse(data []byte) (size int, ids []int)
}

// maxEdited limits the bytes of a message that is withheld until it is whole.
const maxEdited = 1 << 20

// responseEditor holds the substitutions that await their responses.
type responseEditor struct {
	edits    map[int]responseEdit
	withheld []byte
	settled  []Settlement
}

// Substitute begins to give an error to a request that can get it. The data begins at Request.Offset. It returns false if later data of
// the client has ended the decoding.
func (c *Conversation) Substitute(r Request, e ServerError, data []byte) (Substitution, bool) {
	if c.IsOpaque() {
		return Substitution{}, false
	}
	offer := r.offer
	chosen := offer.errors.only(e)
	standIn, edit := offer.substitute(chosen, data[offer.start-r.Offset:offer.end-r.Offset])
	if c.editor.edits == nil {
		c.editor.edits = map[int]responseEdit{}
	}
	c.editor.edits[r.ID] = edit
	return Substitution{Error: ServerError(chosen.Names()[0]), Start: offer.start, End: offer.end, StandIn: standIn}, true
}

// ToServer returns the data for the server. After a Substitution, it must get all data of the client, with the stand-ins.
func (c *Conversation) ToServer(data []byte) []byte {
	if d, ok := c.cursor.decoder.(*http2Decoder); ok && d.refuser != nil {
		d.refuser.editor = &c.editor
		return d.refuser.filter(data)
	}
	if d, ok := c.cursor.decoder.(*smtpDecoder); ok {
		return d.filter(data, &c.editor)
	}
	return c.cursor.owedTypes.restore(data)
}

// ToClient is FromServer for a connection that may have substitutions. It returns the data for the client, to which the parts refer.
func (c *Conversation) ToClient(data []byte) (edited []byte, parts []Response, settled []Settlement) {
	e := &c.editor
	if len(e.edits) == 0 && len(e.withheld) == 0 {
		return data, c.FromServer(data), nil
	}
	e.settled = nil
	edited = e.decode(&c.cursor, data)
	e.settleUnedited(&c.cursor)
	return edited, c.cursor.responses, e.settled
}

func (e *responseEditor) decode(c *cursor, data []byte) (edited []byte) {
	c.responses = nil
	c.data = slices.Concat(e.withheld, data)
	c.start, c.position = 0, 0
	e.withheld = nil
	for c.position < len(c.data) {
		isEdited := e.editNext(c)
		if !isEdited && !c.decoder.readServer(c) {
			c.fallBack()
			c.position = c.start
		}
	}
	edited = c.data
	c.data = nil
	return edited
}

// editNext reports whether it has replaced or withheld the message at the cursor.
func (e *responseEditor) editNext(c *cursor) bool {
	d, ok := c.decoder.(editableDecoder)
	if !ok || len(e.edits) == 0 {
		return false
	}
	size, ids := d.peekResponse(c.rest())
	if size <= 0 || size > maxEdited {
		return false
	}
	if size > len(c.rest()) {
		e.withheld = bytes.Clone(c.rest())
		c.data = c.data[:c.position]
		return true
	}
	i := slices.IndexFunc(ids, func(id int) bool { return e.edits[id] != nil })
	if i < 0 {
		return false
	}
	replacement, isRaised := e.edits[ids[i]](c.rest()[:size])
	c.data = slices.Replace(c.data, c.position, c.position+size, replacement...)
	if len(replacement) > 0 {
		e.settle(ids[i], isRaised)
	}
	return true
}

func (e *responseEditor) settle(id int, isRaised bool) {
	isRequest := id > 0 && e.edits[id] != nil
	delete(e.edits, id)
	if isRequest {
		e.settled = append(e.settled, Settlement{ID: id, IsRaised: isRaised})
	}
}

// settleUnedited ends the substitutions that can no longer get their response.
func (e *responseEditor) settleUnedited(c *cursor) {
	lastComplete := 0
	for _, part := range c.responses {
		if !part.IsComplete {
			continue
		}
		lastComplete = part.ID
		e.settle(part.ID, false)
		for _, id := range part.OtherIDs {
			e.settle(id, false)
		}
	}
	_, isEditable := c.decoder.(editableDecoder)
	_, skipsRequests := c.decoder.(*postgresDecoder)
	for id := range e.edits {
		if !isEditable || skipsRequests && id < lastComplete {
			e.settle(id, false)
		}
	}
}

func (f *frameReader) isBetweenFrames() bool { return f.isComplete || len(f.header) == 0 }
