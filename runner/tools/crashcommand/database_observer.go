package crashcommand

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
)

// request is one that a command has sent to a database.
type request struct {
	address       Address // its name, and its count among the requests with that name
	connection    int
	mayWrite      bool // by its text, or by the evidence of the server
	mayCommit     bool // if it or its transaction writes
	canFail       bool // the proxy can give it a server error
	canBeCanceled bool // after it has committed a part of its work
}

// changesSchema errs on the side of true.
func (r request) changesSchema() bool {
	verb, _, _ := strings.Cut(r.address.Call, " ")
	return r.mayWrite && !slices.Contains([]string{"SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "MERGE", "COPY", "LOCK", "COMMIT", "BEGIN"}, verb)
}

// requestLog is the proxy.Observer of one run. It follows the requests to databases and poolers, and finds that of a point among them.
//
// The text of a request does not always show a write. "SELECT * FROM due" pays someone if due is a view that calls a function. So in the
// first run, each response waits until the servers have said whether anything was written since the last one. If so, all requests in
// flight count as writes. That may be too many, but a further crash point costs only time.
type requestLog struct {
	databases []int   // nodes
	wanted    Address // zero for an undisturbed run
	found     atomic.Pointer[protocol.Request]

	// These may be nil:
	hasWritten     func() bool         // since its last call
	afterMigration func()              // runs before the first request after a commit that may have changed the schema
	aroundWanted   func() (end func()) // runs before the wanted request, and its result after the response

	mu          sync.Mutex // guards the fields below until the run has ended
	requests    []request
	counts      map[string]int
	inFlight    map[requestID]sentRequest
	sources     map[string]bool // see protocol.Request
	pooled      map[int]bool    // the connections that have carried SQL to another node than a database
	isMigrating bool
	hasMigrated bool
	isOpaque    bool // a connection has no names, as with TLS
	isFull      bool
}

type requestID struct{ connection, id int }

type sentRequest struct {
	*protocol.Request
	position int    // in the log
	end      func() // may be nil
}

// Request implements proxy.Observer.
func (l *requestLog) Request(link proxy.Link, connection int, q *protocol.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	isSQL := q.Protocol == protocol.PostgreSQL || q.Protocol == protocol.MySQL
	if !slices.Contains(l.databases, link.To) {
		if !isSQL && !l.pooled[connection] {
			return
		}
		l.pooled[connection] = true
	}
	if l.hasMigrated && l.afterMigration != nil {
		l.afterMigration()
	}
	l.hasMigrated = false
	l.isOpaque = l.isOpaque || !isSQL
	l.isFull = len(l.requests) == maxCalls
	if l.isFull || q.Cancels != "" && q.Protocol == protocol.PostgreSQL { // that gets no response
		return
	}
	l.counts[q.Name]++
	for _, table := range q.Sources {
		l.sources[table] = true
	}
	r := request{
		address: Address{Call: q.Name, Nth: l.counts[q.Name]}, connection: connection,
		mayWrite: !q.IsRead && !q.IsHandshake, mayCommit: q.MayCommit, canFail: q.CanFail(),
	}
	sent := sentRequest{Request: q, position: len(l.requests)}
	if r.address == l.wanted {
		q.AssumeWrite()
		l.found.Store(q)
		if l.aroundWanted != nil {
			sent.end = l.aroundWanted()
		}
	}
	l.isMigrating = l.isMigrating || r.changesSchema()
	if r.mayCommit {
		l.hasMigrated = l.isMigrating
		l.isMigrating = false
	}
	l.inFlight[requestID{connection, q.ID}] = sent
	l.requests = append(l.requests, r)
}

// Response implements proxy.Observer.
func (l *requestLog) Response(connection, id int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	sent, isKnown := l.inFlight[requestID{connection, id}]
	if !isKnown {
		return
	}
	l.markWrites()
	delete(l.inFlight, requestID{connection, id})
	if sent.end != nil {
		sent.end()
	}
}

// markWrites needs mu.
func (l *requestLog) markWrites() {
	if l.hasWritten == nil || !l.hasWritten() {
		return
	}
	for _, sent := range l.inFlight {
		sent.AssumeWrite()
		r := &l.requests[sent.position]
		r.mayWrite = true
		r.canFail = sent.CanFail()
		r.canBeCanceled = sent.IsConcurrent
	}
}

// close ends the requests that have got no response.
func (l *requestLog) close() {
	for id := range l.inFlight {
		l.Response(id.connection, id.id)
	}
}

// callsAround returns the wanted request and the writes near it, for people.
func (l *requestLog) callsAround() (calls []Call) {
	isWanted := func(r request) bool { return r.address == l.wanted }
	shown := slices.DeleteFunc(slices.Clone(l.requests), func(r request) bool { return !r.mayWrite && !isWanted(r) })
	hit := slices.IndexFunc(shown, isWanted)
	for i := max(0, hit-callsBefore); i < min(len(shown), hit+1+callsAfter); i++ {
		calls = append(calls, Call{Name: shown[i].address.Call, IsHit: i == hit})
	}
	return calls
}
