package proxy

import (
	"errors"
	"io"

	"chaosctl/internal/network/protocol"
)

// maxTranscribed limits the bytes that are kept of a request, and those of its response.
const maxTranscribed = 64 << 10

// Transcript is a change that a server has responded to, even if a fault has kept the response from the caller. An error of the proxy
// itself has none. Its bytes may hold values and credentials, so they must not be stored.
type Transcript struct {
	Logged
	Protocol string
	Input    []byte // the start of the request
	Output   []byte // the start of the response
}

// transcript is a Transcript whose entry in the log may still change. Proxy.mu guards it.
type transcript struct {
	Transcript
	request     *request
	endsAtClose bool
}

// Transcribe begins to keep the logged changes on some links, and forgets the earlier ones. It leaves out the streams of HTTP/2, whose
// bytes are mixed.
func (p *Proxy) Transcribe(isWanted func(Link) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isTranscribed = isWanted
	p.transcripts = nil
}

// TakeTranscripts returns those whose responses have ended since the last call.
func (p *Proxy) TakeTranscripts() (all []Transcript) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, t := range p.transcripts {
		t.Logged = *t.request.logged
		t.Name = p.catalogs[t.Link].Name(t.Name)
		all = append(all, t.Transcript)
	}
	p.transcripts = nil
	return all
}

// beginTranscript follows the logging of a request; the lock of the proxy is held.
func (c *conn) beginTranscript(q *request) {
	hasOwnBytes := q.isHTTP1() || q.Protocol == protocol.SMTP
	if c.isTranscribed() && hasOwnBytes && !q.IsRead {
		c.transcripts = append(c.transcripts, &transcript{Transcript: Transcript{Protocol: q.Protocol, Input: c.unreported}, request: q})
	}
	c.unreported = nil
}

// transcribeRequest takes a part of the last logged request, or the start of one that the decoder cannot name yet. The lock of the
// proxy is held.
func (c *conn) transcribeRequest(data []byte) {
	if last := len(c.transcripts) - 1; last >= 0 && c.transcripts[last].request.logged == c.lastLogged {
		c.transcripts[last].Input = appendTranscribed(c.transcripts[last].Input, data)
	} else if c.isTranscribed() {
		c.unreported = appendTranscribed(c.unreported, data)
	}
}

func (c *conn) isTranscribed() bool {
	return c.proxy.isTranscribed != nil && c.proxy.isTranscribed(c.link)
}

// transcribeResponses takes the data of the server, or its end, before any stage does. Both protocols respond in order.
func (c *conn) transcribeResponses(next chunk) {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	c.unreported = nil
	for _, part := range next.parts {
		if len(c.transcripts) == 0 || c.transcripts[0].request.ID != part.ID {
			continue
		}
		t := c.transcripts[0]
		t.Output = appendTranscribed(t.Output, next.data[part.Start:part.End])
		t.endsAtClose = part.EndsAtClose
		if part.IsComplete {
			c.endTranscript()
		}
	}
	if errors.Is(next.end, io.EOF) && len(c.transcripts) > 0 && c.transcripts[0].endsAtClose {
		c.endTranscript()
	}
}

func (c *conn) endTranscript() {
	if len(c.proxy.transcripts) < maxLogged {
		c.proxy.transcripts = append(c.proxy.transcripts, c.transcripts[0])
	}
	c.transcripts = c.transcripts[1:]
}

func appendTranscribed(kept, data []byte) []byte {
	return append(kept, data[:min(len(data), maxTranscribed-len(kept))]...)
}
