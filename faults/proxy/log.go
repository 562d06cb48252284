package proxy

import (
	"bytes"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/opkey"
	"chaosctl/internal/input/traceparent"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// Limits of the log.
const (
	maxLogged     = 8000
	maxLoggedKeys = 16 // of one request

	maxTraceOffset = 4 << 10 // headers come first, so the rest of a large body is not searched
)

// Logged is a request in the log of a proxy. Proxy.mu guards those that the proxy still holds.
type Logged struct {
	Link
	Port     uint16 // from which the caller has connected
	Name     string
	IsRead   bool
	Keys     []string // of the operations that it mentions
	Took     []string // the keys in the response to a change, as of the job that a worker takes from a queue
	Sent     time.Time
	Ended    time.Time // with its response or its connection; zero before that
	Response string    // as in history.Request
	Outcome  Outcome   // that a rule has given it

	Statement string // as in protocol.Request
	TraceID   string
	// IsInTransaction is set for a statement that commits nothing.
	IsInTransaction bool

	// IsHandshake is set if it only sets its connection up. Nothing but its name and its time are logged, because it has credentials.
	IsHandshake bool

	isSQL bool
}

func (c *conn) newLogged(q *request) *Logged {
	return &Logged{
		Link: c.link, Port: c.callerPort(), Name: q.Name, Sent: q.arrived, Statement: q.Statement, TraceID: q.TraceID,
		isSQL: q.Protocol == protocol.PostgreSQL || q.Protocol == protocol.MySQL,
	}
}

// addTrace takes a part of the request or its response. In SQL, the bytes that follow a request may prepare the statement of another trace.
func (l *Logged) addTrace(data []byte) {
	if l.TraceID == "" && !l.isSQL {
		l.TraceID = traceparent.Find(string(data[:min(len(data), maxTraceOffset)]))
	}
}

func (l *Logged) isUndisturbed() bool { return l.Outcome == "" && l.Response == history.ResponseOK }

// BeginLog starts to log the requests apart from handshakes, and forgets the earlier ones that have ended.
func (p *Proxy) BeginLog() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isLogging = true
	p.sources = map[string]bool{}
	p.log = slices.DeleteFunc(p.log, func(l *Logged) bool { return !l.Ended.IsZero() })
}

// WithoutHandshakes changes its argument.
func WithoutHandshakes(all []Logged) []Logged {
	return slices.DeleteFunc(all, func(l Logged) bool { return l.IsHandshake })
}

// LogSince returns the requests from some time on in the order of their arrival, with names that may be stored.
func (p *Proxy) LogSince(since time.Time) (all []Logged) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.log {
		if !l.Sent.Before(since) {
			named := *l
			named.Name = p.catalogs[l.Link].Name(l.Name)
			all = append(all, named)
		}
	}
	return all
}

// TakeSources returns the tables that the logged statements have read since the last call. They must not be stored.
func (p *Proxy) TakeSources() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer clear(p.sources)
	return slices.Collect(maps.Keys(p.sources))
}

// logRequests takes data of a client; the lock of the proxy is held. The data before the first mark continues an earlier request.
func (c *conn) logRequests(next chunk) {
	if !c.proxy.isLogging {
		return
	}
	from := 0
	for _, m := range next.marks {
		until := min(max(from, m.position), len(next.data))
		c.addPart(next.data[from:until])
		from = until
		if m.IsHandshake {
			c.proxy.addToLog(&Logged{
				Link: c.link, Name: m.Name, IsHandshake: true, IsRead: true, Sent: m.arrived, Ended: m.arrived, Response: history.ResponseOK,
			})
		} else {
			c.logRequest(m.request)
		}
	}
	c.addPart(next.data[from:])
}

func (c *conn) logRequest(q *request) {
	l := c.newLogged(q)
	l.IsRead = q.IsRead
	l.IsInTransaction = l.isSQL && !q.MayCommit || q.IsInTransaction
	if c.lastChange != nil && strings.Contains(q.Name, " after ") { // a commit is named after the last write
		l.Keys = c.lastChange.Keys
	}
	if !q.IsRead {
		c.lastChange = l
	}
	if q.IsOneWay {
		l.Ended = l.Sent
		l.Response = history.ResponseOK
	} else {
		c.unended = append(c.unended, l)
	}
	for _, table := range q.Sources[:min(len(q.Sources), maxLogged-len(c.proxy.sources))] {
		c.proxy.sources[table] = true
	}
	q.logged = l
	c.lastLogged = l
	c.beginTranscript(q)
	c.proxy.addToLog(l)
}

func (c *conn) callerPort() uint16 { return c.client.RemoteAddr().(*net.TCPAddr).AddrPort().Port() }

// addPart takes the keys and the trace id from a part of the last request.
func (c *conn) addPart(data []byte) {
	c.transcribeRequest(data)
	if c.lastLogged == nil {
		return
	}
	c.lastLogged.addTrace(data)
	for _, key := range opkey.Find(data, maxLoggedKeys) {
		c.lastLogged.Keys = withKey(c.lastLogged.Keys, key)
	}
}

func withKey(keys []string, key string) []string {
	if len(keys) == maxLoggedKeys || slices.Contains(keys, key) {
		return keys
	}
	return append(slices.Clip(keys), key)
}

// addToLog makes room at the cost of the requests that explain least; mu is held.
func (p *Proxy) addToLog(l *Logged) {
	p.log = append(p.log, l)
	if len(p.log) <= maxLogged {
		return
	}
	for _, isNeedless := range []func(*Logged) bool{
		func(l *Logged) bool { return l.isUndisturbed() && l.IsRead },
		(*Logged).isUndisturbed,
		func(*Logged) bool { return true },
	} {
		older := slices.DeleteFunc(slices.Clone(p.log[:len(p.log)/2]), isNeedless)
		p.log = append(older, p.log[len(p.log)/2:]...)
		if len(p.log) <= maxLogged*3/4 {
			return
		}
	}
}

// logResponses takes data that has reached a client.
func (c *conn) logResponses(next chunk) {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	for _, m := range next.marks {
		response := history.ResponseOK
		if slices.ContainsFunc(next.parts, func(r protocol.Response) bool { return r.ID == m.ID && r.Status == protocol.Failed }) {
			response = history.ResponseError
		}
		if wait.IsClosed(m.abandoned) || wait.IsClosed(c.clientClosed) && c.hasClosedLate(m.request) {
			response = ""
		}
		for _, q := range append(slices.Clip(m.others), m.request) {
			if q.logged != nil {
				q.logged.Ended = time.Now()
				q.logged.Response = response
			}
		}
		if m.logged == nil || len(next.marks) > 1 {
			continue
		}
		data := next.data[min(m.position, len(next.data)):]
		if !m.IsRead {
			m.logged.Took = opkey.Find(data, maxLoggedKeys)
		}
		if m.isHTTP1() { // a body may list the traces of others
			header, _, _ := bytes.Cut(data, []byte("\r\n\r\n"))
			m.logged.addTrace(header)
		}
	}
	c.unended = slices.DeleteFunc(c.unended, func(l *Logged) bool { return !l.Ended.IsZero() })
}

// logEnd ends the requests of a connection that have no response; the lock of the proxy is held.
func (c *conn) logEnd() {
	for _, l := range c.unended {
		l.Ended = time.Now()
	}
	c.unended = nil
}

// logOutcome needs the lock of the proxy. An exchange enters the log only now, because the requests in it are logged too.
func (h *hit) logOutcome(outcome Outcome) {
	q := h.request
	if !h.conn.proxy.isLogging {
		return
	}
	if q.logged == nil {
		q.logged = h.conn.newLogged(q)
		if outcome == ResponseSilent {
			h.conn.unended = append(h.conn.unended, q.logged)
		} else {
			q.logged.Ended = time.Now()
		}
		h.conn.proxy.addToLog(q.logged)
	}
	q.logged.Outcome = outcome
}
