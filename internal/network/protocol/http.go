package protocol

import (
	"bytes"
	"strconv"
	"strings"
)

// httpDecoder follows HTTP/1.0 and 1.1.
type httpDecoder struct {
	request  httpMessage
	response httpMessage
	pending  []httpCall
	answered httpCall // of the current response; zero for an interim one, or one without a request
	isTunnel bool     // another protocol follows the current response

	unnamed *httpPost // nil unless the current request is not yet reported
}

type httpCall struct {
	id        int
	isHead    bool
	isConnect bool
}

// httpPost is a POST whose name may depend on its headers or its body.
type httpPost struct {
	request Request
	aws     awsCall
	mayCall bool   // it sends JSON to a usual endpoint of GraphQL or JSON-RPC
	body    []byte // only with mayCall
}

func (d *httpDecoder) readClient(c *cursor) bool {
	m := &d.request
	if m.part != httpStartLine {
		return d.readRequestRest(c)
	}
	if !m.line.read(c) {
		return string(m.line.text) == "\r" || mayBeginRequest(m.line.text)
	}
	if c.lastID == 0 && string(m.line.text) == http2StartLine {
		c.decoder = newHTTP2Decoder(len(http2StartLine + "\r\n"))
		return true
	}
	if len(m.line.text) == 0 {
		c.skip()
		return true
	}
	method, rest, _ := strings.Cut(string(m.line.text), " ")
	target, version, _ := strings.Cut(rest, " ")
	hasVersion := version == "HTTP/1.1" || version == "HTTP/1.0" || len(m.line.text) == maxLine
	if !hasVersion || !mayBeginRequest(m.line.text) || !c.hasRoom(len(d.pending)) {
		return false
	}
	r := httpRequest(method, target)
	r.Line = RequestLine{Method: method, Target: target}
	if method == "POST" {
		d.unnamed = &httpPost{request: r}
	} else {
		d.report(c, r)
	}
	*m = httpMessage{line: m.line, part: httpHeaders}
	return true
}

func (d *httpDecoder) report(c *cursor, r Request) {
	method := r.Line.Method
	d.pending = append(d.pending, httpCall{id: c.request(HTTP, r), isHead: method == "HEAD", isConnect: method == "CONNECT"})
}

// nameCall takes the piece of a POST that was just read, and reports the request once its name is known.
func (d *httpDecoder) nameCall(c *cursor, piece []byte, isOfHeaders bool) {
	m := &d.request
	post := d.unnamed
	switch {
	case !isOfHeaders && post.mayCall:
		post.body = appendUpTo(post.body, piece, maxCallSize)
	case !isOfHeaders:
		post.aws.noteBody(piece)
	case m.line.isComplete:
		name, value, _ := strings.Cut(string(m.line.text), ":")
		name = strings.ToLower(name)
		post.aws.noteHeader(name, strings.TrimSpace(value))
		if name == "content-type" {
			post.mayCall = strings.Contains(value, "json") && isCallEndpoint(post.request.Name)
		}
	}
	awaitsCall := post.mayCall && post.aws.operation == "" && m.remaining <= maxCallSize
	awaitsBody := m.part == httpBody && (awaitsCall || post.aws.needsBody()) && !m.hasExpect
	if m.part != httpHeaders && !awaitsBody {
		d.report(c, post.aws.rename(withCall(post.request, post.body)))
		d.unnamed = nil
	}
}

func (d *httpDecoder) readRequestRest(c *cursor) bool {
	m := &d.request
	wasInHeaders := m.part == httpHeaders
	start := c.position
	if !m.readRest(c) {
		return false
	}
	if d.unnamed == nil {
		c.skip()
	} else {
		d.nameCall(c, c.data[start:c.position], wasInHeaders)
	}
	switch {
	case m.part == httpStartLine:
		c.signal(Signal{Kind: Ended})
	case m.hasExpect && wasInHeaders && m.part != httpHeaders:
		c.signal(Signal{Kind: ExpectsContinue})
	}
	return true
}

func (d *httpDecoder) awaitsClient(Request) bool {
	return len(d.pending) == 0 && d.request.part != httpStartLine
}

// mayBeginRequest rejects other protocols early, since their messages may have no end of line.
func mayBeginRequest(line []byte) bool {
	method, _, _ := bytes.Cut(line, []byte(" "))
	hasControl := bytes.ContainsFunc(line, func(r rune) bool { return r < ' ' && r != '\r' })
	return isMethod(string(method)) && !hasControl
}

func isMethod(text string) bool {
	return text != "" && len(text) <= maxWord && consistsOf(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ-")
}

func httpRequest(method, target string) Request {
	if method == "CONNECT" {
		return Request{Name: method, IsHandshake: true}
	}
	path, _, _ := cutAny(target, "?#;")
	if !strings.HasPrefix(path, "/") { // a request to a proxy has the whole URL
		_, path, _ = strings.Cut(path, "://")
		_, path, _ = strings.Cut(path, "/")
		path = "/" + path
	}
	_, query, _ := strings.Cut(target, "?")
	isRead := method == "GET" || method == "HEAD" || method == "OPTIONS"
	return Request{Name: method + " " + maskPath(withoutBatch(path)), IsRead: isRead, sent: method + " " + path, query: query}
}

func httpStatus(code string) Status {
	switch code {
	case "307", "308", "401", "407", "421", "425": // clients repeat the request elsewhere, or with credentials
		return Refused
	}
	if code >= "400" {
		return Failed
	}
	return OK
}

func (d *httpDecoder) readServer(c *cursor) bool {
	m := &d.response
	if d.unnamed != nil && len(d.pending) == 0 && m.part == httpStartLine { // a response must not precede the report of its request
		return false
	}
	if c.lastID == 0 { // only a server of HTTP/2 sends before the first line is complete
		if !strings.HasPrefix(http2Preface, string(d.request.line.text)) {
			return false
		}
		c.decoder = newHTTP2Decoder(len(d.request.line.text))
		return true
	}
	if m.part == httpStartLine {
		return !m.line.read(c) || d.beginResponse(c)
	}
	wasInHeaders := m.part == httpHeaders
	if !m.readRest(c) {
		return false
	}
	part := Response{ID: d.answered.id, IsComplete: m.part == httpStartLine}
	if wasInHeaders {
		part.HeaderSize = c.unreported()
	}
	part.EndsAtClose = m.part == httpBody && !m.hasLength && !m.isChunked
	if m.part == httpBody && !part.EndsAtClose {
		part.Remaining = m.remaining
	}
	c.respond(part)
	switch {
	case !part.IsComplete || !d.isTunnel:
	case d.answered.id == 0 && len(d.pending) == 1:
		c.decoder = newUpgradedDecoder(d.pending[0].id)
	default:
		c.decoder = &tlsDecoder{} // it passes on what is not TLS
	}
	return true
}

func (d *httpDecoder) beginResponse(c *cursor) bool {
	m := &d.response
	version, rest, _ := strings.Cut(string(m.line.text), " ")
	status, _, _ := strings.Cut(rest, " ")
	if !strings.HasPrefix(version, "HTTP/1.") || len(status) != 3 {
		return false
	}
	isInterim := status[0] == '1' && (status != "101" || d.request.asksForHTTP2) // the real response then follows in HTTP/2
	d.answered = httpCall{}
	if !isInterim && len(d.pending) > 0 {
		d.answered = d.pending[0]
		d.pending = d.pending[1:]
	}
	d.isTunnel = status == "101" || d.answered.isConnect && status[0] == '2'
	lacksBody := isInterim || d.isTunnel || d.answered.isHead || status == "204" || status == "304"
	*m = httpMessage{line: m.line, part: httpHeaders, remaining: untilClose, lacksBody: lacksBody}
	c.respond(Response{ID: d.answered.id, Status: httpStatus(status), HeaderSize: c.unreported()})
	return true
}

type httpPart int

const (
	httpStartLine httpPart = iota
	httpHeaders
	httpBody
	httpChunkSize
	httpTrailers
)

// untilClose is the length of a body that ends with its connection.
const untilClose = 1 << 62

// httpMessage finds the end of a request or a response.
type httpMessage struct {
	line      lineReader
	part      httpPart
	remaining int // bytes of the body or the chunk
	isChunked bool
	hasLength bool
	hasExpect bool
	lacksBody bool // whatever the headers say

	asksForHTTP2 bool
}

// readRest takes a piece of the message after its start line, and reports whether it is valid.
func (m *httpMessage) readRest(c *cursor) bool {
	if m.part == httpBody {
		m.remaining -= len(c.take(m.remaining))
		m.part = m.nextBodyPart()
		return true
	}
	if !m.line.read(c) {
		return true
	}
	switch line := m.line.text; {
	case m.part == httpChunkSize:
		return m.beginChunk(line)
	case len(line) > 0:
		return m.part == httpTrailers || m.noteHeader(line)
	case m.part == httpTrailers, m.lacksBody:
		m.part = httpStartLine
	case m.isChunked:
		m.part = httpChunkSize
	default:
		m.part = m.nextBodyPart()
	}
	return true
}

func (m *httpMessage) nextBodyPart() httpPart {
	switch {
	case m.remaining > 0:
		return httpBody
	case m.isChunked:
		return httpChunkSize
	}
	return httpStartLine
}

func (m *httpMessage) beginChunk(line []byte) bool {
	digits, _, _ := bytes.Cut(line, []byte(";"))
	size, err := strconv.ParseUint(string(bytes.TrimSpace(digits)), 16, 62)
	m.remaining = int(size) + len("\r\n")
	m.part = httpBody
	if size == 0 {
		m.part = httpTrailers
	}
	return err == nil
}

func (m *httpMessage) noteHeader(line []byte) bool {
	name, value, _ := bytes.Cut(line, []byte(":"))
	value = bytes.TrimSpace(value)
	switch {
	case bytes.EqualFold(name, []byte("Content-Length")):
		length, err := strconv.ParseUint(string(value), 10, 62)
		m.remaining = int(length)
		m.hasLength = true
		return err == nil
	case bytes.EqualFold(name, []byte("Upgrade")):
		m.asksForHTTP2 = string(value) == "h2c"
	case bytes.EqualFold(name, []byte("Expect")):
		m.hasExpect = true
	case bytes.EqualFold(name, []byte("Transfer-Encoding")):
		m.isChunked = bytes.HasSuffix(bytes.ToLower(value), []byte("chunked"))
	}
	return true
}

// Route returns the name of an HTTP request, and whether it only reads. The body may be nil; it names a call of GraphQL or JSON-RPC.
func Route(method, target string, body []byte) (name string, isRead bool) {
	r := httpRequest(method, target)
	if method == "POST" {
		r = withCall(r, body)
	}
	return shorten(r.Name), r.IsRead
}
