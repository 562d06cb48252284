package protocol

import "bytes"

// The stand-ins. Unlike NOOP, RSET may stand anywhere in a pipeline, but it ends the transaction.
const (
	smtpNoop  = "NOOP\r\n"
	smtpReset = "RSET\r\n"
)

// offerErrors follows the report of a command.
func (d *smtpDecoder) offerErrors(c *cursor, call smtpCall) {
	if smtpErrorText(call.verb, temporary) == "" {
		return
	}
	var content *smtpContent
	if d.content != nil {
		content = new(*d.content)
	}
	c.offerErrors(temporary|permanent, func(e ErrorSet, _ []byte) ([]byte, responseEdit) {
		edit := replaceSMTPReply(smtpErrorText(call.verb, e))
		if call.verb == "RCPT" { // the other recipients stay
			return []byte(smtpNoop), edit
		}
		if content != nil {
			d.refuser = &smtpRefuser{id: call.id, content: content}
		}
		return []byte(smtpReset), edit
	})
}

// smtpErrorText returns nothing for a command that gets no errors.
func smtpErrorText(verb string, e ErrorSet) string {
	var texts map[ErrorSet]string
	switch verb {
	case "MAIL":
		texts = map[ErrorSet]string{temporary: "451 4.3.0 Try again later", permanent: "550 5.7.1 Sender rejected"}
	case "RCPT":
		texts = map[ErrorSet]string{temporary: "450 4.2.0 Mailbox busy, try again later", permanent: "550 5.1.1 User unknown"}
	case "DATA", "BDAT":
		texts = map[ErrorSet]string{temporary: "451 4.3.0 Try again later", permanent: "554 5.7.1 Message rejected"}
	}
	return texts[e]
}

func replaceSMTPReply(text string) responseEdit {
	return func(line []byte) ([]byte, bool) {
		switch {
		case bytes.HasPrefix(line, []byte("421")): // the server closes the connection
			return line, false
		case !endsSMTPReply(line):
			return nil, false
		}
		return []byte(text + "\r\n"), true
	}
}

// smtpRefuser keeps a refused mail from the server.
//
// Servers usually refuse a mail after its last line, and callers often forget to check there. But a server that has begun to read a mail
// cannot be told to drop it. So it gets RSET in place of DATA, and its reply becomes the prompt. It then gets NOOP in place of the mail,
// and that reply becomes the error. A chunk of BDAT needs no prompt, so the reply to RSET becomes its error.
type smtpRefuser struct {
	id       int
	content  *smtpContent
	hasReset bool
}

// filter takes the data of the client. That of the first call for a refused mail begins with the stand-in.
func (d *smtpDecoder) filter(data []byte, editor *responseEditor) (kept []byte) {
	r := d.refuser
	if r == nil {
		return data
	}
	c := cursor{data: data}
	needsPrompt := r.content.verb == "DATA"
	if !r.hasReset {
		r.hasReset = true
		kept = append(kept, c.take(len(smtpReset))...)
		if needsPrompt {
			editor.edits[-r.id] = replaceSMTPReply("354 End data with <CR><LF>.<CR><LF>")
		}
	}
	for d.refuser != nil && len(c.rest()) > 0 {
		if r.content.read(&c) {
			d.refuser = nil
		}
	}
	if d.refuser == nil && needsPrompt {
		kept = append(kept, smtpNoop...)
	}
	return append(kept, c.rest()...)
}

func (d *smtpDecoder) peekResponse(data []byte) (size int, ids []int) {
	if len(d.pending) == 0 || !d.reply.isComplete || data[0] == '3' { // a prompt stays
		return 0, nil
	}
	line, _, _ := bytes.Cut(data, []byte("\n"))
	id := d.pending[0].id
	return len(line) + 1, []int{-id, id} // the prompt comes first
}
