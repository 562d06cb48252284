package protocol

import (
	"bytes"
	"cmp"
)

// MaxPending limits the requests that await their responses on one connection.
const MaxPending = 16384

// cursor gives a decoder the current data of one direction, and collects its reports.
//
// A report covers the bytes that were taken since the last report or skip. For example, the decoder of PostgreSQL takes Parse, Bind
// and Execute, and then reports one request, which begins at Parse. So no decoder computes offsets or knows where the data was split.
type cursor struct {
	decoder decoder

	data     []byte
	start    int // of the bytes that are not yet reported or skipped
	position int

	lastID    int
	awaitedID int // lastID until its response is complete, and then 0
	requests  []Request
	signals   []Signal
	responses []Response

	topics   *Topics
	session  string
	obstacle Obstacle // of all further requests

	whyEncrypted    Obstacle // see Conversation.StayEncrypted
	hiddenExchanges int      // of a handshake that the proxy has made

	isInRequest bool // the earlier data of the client has ended within a request
	owedTypes   mysqlOwedTypes
}

func (c *cursor) decode(data []byte, read func(decoder, *cursor) bool) {
	if c.decoder == nil {
		c.decoder = detector{}
	}
	c.data = data
	c.start, c.position = 0, 0
	for c.position < len(data) {
		if !read(c.decoder, c) {
			c.fallBack()
			c.position = c.start
		}
	}
	c.data = nil
}

// fallBack leaves the rest of the connection to exchanges. After decoded requests, their numbers would mean nothing.
func (c *cursor) fallBack() {
	if c.lastID == 0 {
		c.decoder = &exchangeDecoder{count: c.hiddenExchanges}
	} else {
		c.decoder = &exchangeDecoder{count: numberedExchanges}
	}
}

// hasRoom reports whether a decoder with so many pending requests can go on.
func (c *cursor) hasRoom(pending int) bool {
	if pending >= MaxPending {
		c.obstacle = tooManyPending
	}
	return pending < MaxPending
}

func (c *cursor) rest() []byte { return c.data[c.position:] }

func (c *cursor) peek() byte { return c.data[c.position] }

// take returns at most n bytes.
func (c *cursor) take(n int) []byte {
	taken := c.rest()[:min(n, len(c.rest()))]
	c.position += len(taken)
	return taken
}

// skip leaves the taken bytes out of the next report.
func (c *cursor) skip() { c.start = c.position }

// request reports the taken bytes as the beginning of a request, and returns its ID.
func (c *cursor) request(protocol string, r Request) int {
	c.lastID++
	c.awaitedID = c.lastID
	r.ID = c.lastID
	r.Name = shorten(r.Name)
	r.Protocol = protocol
	r.Offset = c.start
	r.obstacle = cmp.Or(c.obstacle, r.obstacle)
	c.requests = append(c.requests, r)
	c.skip()
	return r.ID
}

// signal reports an event that ends with the taken bytes.
func (c *cursor) signal(s Signal) {
	s.End = c.position
	c.signals = append(c.signals, s)
}

// unreported returns the number of bytes that the next report covers.
func (c *cursor) unreported() int { return c.position - c.start }

// respond reports the taken bytes as a part of a response. It skips them if the ID is 0.
func (c *cursor) respond(part Response) {
	part.Start, part.End = c.start, c.position
	c.skip()
	if part.ID == 0 {
		return
	}
	if part.IsComplete && part.ID == c.awaitedID {
		c.awaitedID = 0
	}
	if last := len(c.responses) - 1; last >= 0 && c.responses[last].ID == part.ID && c.responses[last].End == part.Start {
		part.Start = c.responses[last].Start
		part.Status = max(part.Status, c.responses[last].Status)
		part.HeaderSize += c.responses[last].HeaderSize
		c.responses = c.responses[:last]
	}
	c.responses = append(c.responses, part)
}

func appendUpTo(buffer, data []byte, limit int) []byte {
	return append(buffer, data[:min(len(data), max(0, limit-len(buffer)))]...)
}

// maxLine limits the bytes that a lineReader keeps of a line.
const maxLine = 2048

// lineReader collects the beginning of a line.
type lineReader struct {
	text       []byte // without the line's end, once it is complete
	isComplete bool
}

// read reports whether the line is complete. The call after that begins the next one.
func (l *lineReader) read(c *cursor) bool {
	if l.isComplete {
		l.text = l.text[:0]
	}
	text, _, hasEnd := bytes.Cut(c.rest(), []byte("\n"))
	c.take(len(text) + 1)
	l.text = appendUpTo(l.text, text, maxLine)
	l.isComplete = hasEnd
	if hasEnd {
		l.text = bytes.TrimSuffix(l.text, []byte("\r"))
	}
	return hasEnd
}

// frameReader collects a header of a fixed size, and the beginning of the body whose length the header gives.
type frameReader struct {
	header     []byte
	body       []byte
	taken      int // bytes of the body, kept or not
	isComplete bool
}

// readHeader reports whether the header is complete. After a complete body, it begins the next frame.
func (f *frameReader) readHeader(c *cursor, size int) bool {
	if f.isComplete {
		*f = frameReader{header: f.header[:0], body: f.body[:0]}
	}
	f.header = append(f.header, c.take(size-len(f.header))...)
	return len(f.header) == size
}

// readBody keeps at most limit bytes, and reports whether the body is complete.
func (f *frameReader) readBody(c *cursor, length, limit int) bool {
	data := c.take(length - f.taken)
	f.body = appendUpTo(f.body, data, limit)
	f.taken += len(data)
	f.isComplete = f.taken == length
	return f.isComplete
}
