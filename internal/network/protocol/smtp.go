package protocol

import (
	"slices"
	"strconv"
	"strings"
)

// smtpDecoder follows SMTP. A reply such as 354 or 334 only prompts the client for more, and counts as interim. So DATA and its mail are
// one request, whose response says whether the server has taken the mail. Likewise, all steps of a login are one request.
type smtpDecoder struct {
	command lineReader
	reply   lineReader
	pending []smtpCall

	content *smtpContent // that the client is sending; nil between commands
	refuser *smtpRefuser // nil unless the server must not get the current content
}

type smtpCall struct {
	id   int
	verb string
}

// smtpContent finds the end of the client's data that is no command.
type smtpContent struct {
	verb      string // of its command
	remaining int    // bytes of a chunk of BDAT
	line      lineReader
}

// read reports whether the content is complete.
func (m *smtpContent) read(c *cursor) bool {
	if m.verb == "BDAT" {
		m.remaining -= len(c.take(m.remaining))
		return m.remaining == 0
	}
	return m.line.read(c) && (m.verb == "AUTH" || string(m.line.text) == ".")
}

// opensSMTP takes the first bytes of a server. FTP greets in the same way, so the decoder also checks the first command.
func opensSMTP(data []byte) bool {
	greeting := string(data)
	return strings.HasPrefix(greeting, "220 ") || strings.HasPrefix(greeting, "220-")
}

func mayBeginSMTP(line []byte) bool {
	start := strings.ToUpper(string(line[:min(len(line), len("EHLO"))]))
	return slices.ContainsFunc([]string{"EHLO", "HELO", "MAIL"}, func(verb string) bool { return strings.HasPrefix(verb, start) })
}

func (d *smtpDecoder) readClient(c *cursor) bool {
	if d.content != nil {
		if d.content.read(c) {
			d.content = nil
		}
		c.skip()
		return true
	}
	isWhole := d.command.read(c)
	if c.lastID == 0 && !mayBeginSMTP(d.command.text) || !c.hasRoom(len(d.pending)) {
		return false
	}
	if !isWhole {
		return true
	}
	verb, arguments, _ := strings.Cut(strings.ToUpper(string(d.command.text)), " ")
	r := smtpRequest(verb)
	switch verb {
	case "DATA":
		d.content = &smtpContent{verb: verb}
	case "BDAT":
		digits, end, _ := strings.Cut(arguments, " ")
		size, err := strconv.ParseUint(digits, 10, 62)
		if err != nil {
			return false
		}
		if size > 0 {
			d.content = &smtpContent{verb: verb, remaining: int(size)}
		}
		if end == "LAST" {
			r.Name += " LAST"
		}
	}
	call := smtpCall{id: c.request(SMTP, r), verb: verb}
	d.pending = append(d.pending, call)
	d.offerErrors(c, call)
	return true
}

// smtpRequest names only known commands. Any other line may be a credential or a part of a mail.
func smtpRequest(verb string) Request {
	switch verb {
	case "EHLO", "HELO", "STARTTLS", "AUTH":
		return Request{Name: verb, IsHandshake: true}
	case "MAIL":
		return Request{Name: "MAIL FROM"}
	case "RCPT":
		return Request{Name: "RCPT TO"}
	case "DATA", "BDAT":
		return Request{Name: verb}
	case "RSET", "NOOP", "QUIT", "VRFY", "EXPN", "HELP":
		return Request{Name: verb, IsRead: true}
	}
	return Request{Name: "command"}
}

func (d *smtpDecoder) readServer(c *cursor) bool {
	isWhole := d.reply.read(c)
	line := d.reply.text
	if len(line) == 0 || line[0] < '2' || line[0] > '5' {
		return false
	}
	if len(d.pending) == 0 { // the greeting, or the notice of a timeout
		c.skip()
		return true
	}
	call := d.pending[0]
	isLast := isWhole && endsSMTPReply(line)
	if line[0] == '3' {
		if isLast && call.verb == "AUTH" {
			d.content = &smtpContent{verb: call.verb}
		}
		c.skip()
		return true
	}
	part := Response{ID: call.id, IsComplete: isLast}
	if line[0] != '2' {
		part.Status = Failed
	}
	c.respond(part)
	if isLast {
		d.endCall(c, call, part.Status)
	}
	return true
}

// endsSMTPReply tells the last line of a reply, such as "250 OK", from an earlier one, such as "250-PIPELINING".
func endsSMTPReply(line []byte) bool { return len(line) <= len("250") || line[len("250")] != '-' }

func (d *smtpDecoder) endCall(c *cursor, call smtpCall, status Status) {
	d.pending = d.pending[1:]
	switch {
	case call.verb == "DATA" && len(d.pending) == 0: // if the server has refused the command itself, no mail follows
		d.content = nil
	case call.verb == "STARTTLS" && status == OK:
		c.encrypt(c.lastID) // in step with the exchanges of KeepsExchanges
	}
}
