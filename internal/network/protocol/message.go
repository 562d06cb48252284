package protocol

import "strings"

// Request is the beginning of a request. It is reported no later than with the byte that lets the server act on it, so withholding
// data[Offset:] prevents its effect.
type Request struct {
	ID          int    // counts from 1 on the connection
	Name        string // without values
	Protocol    string
	Offset      int    // where it begins in the data, or 0 if it began in earlier data
	IsHandshake bool   // it sets the connection up
	IsRead      bool   // it evidently changes nothing; a guess that is only good for priorities and time limits
	MayCommit   bool   // in SQL: it may commit the writes of its transaction, or its own, if there are any
	IsOneWay    bool   // the server does not respond to it
	Stream      uint32 // 0 unless the connection carries independent requests, each of which the client can cancel

	Statement string // in SQL: its text without values, if it reads or writes rows
	TraceID   string // in a comment of SQL, or a header of HTTP/2; other protocols have it in their plain bytes

	// IsInTransaction is set for a command of MongoDB that has no effect without a later commit. SQL has MayCommit instead.
	IsInTransaction bool
	// IsConcurrent is set if PostgreSQL commits it in several steps, as it does CREATE INDEX CONCURRENTLY.
	IsConcurrent bool

	// These may hold values and credentials, so they must not be stored:
	Line    RequestLine // zero unless it is HTTP/1
	Cancels string      // the Session of another connection, whose current request it cancels
	Sources []string    // the tables, collections or patterns of keys that it may read, in lower case
	sent    string      // Name before masking; may be empty if that changed nothing
	query   string      // of a URL

	obstacle Obstacle
	offer    *errorOffer // nil if it can get no error
}

// RequestLine is the start of an HTTP/1 request.
type RequestLine struct{ Method, Target string }

// Matches reports whether a pattern matches the name, with or without its masks. The query of a URL counts if the pattern has one.
func (r *Request) Matches(pattern string) bool {
	if r.query != "" && strings.Contains(pattern, "?") {
		return Matches(pattern, r.sent+"?"+r.query)
	}
	return Matches(pattern, r.Name) || r.sent != "" && Matches(pattern, r.sent)
}

// HasSameName reports whether two requests have one name, also before masking.
func (r *Request) HasSameName(other *Request) bool {
	return r.Name == other.Name && r.sent == other.sent
}

// Signal is a later event of a request in the data of the client.
type Signal struct {
	Kind   SignalKind
	End    int    // of its bytes in the data
	Stream uint32 // of Canceled
}

// SignalKind says what a Signal means.
type SignalKind int

// The kinds of signals.
const (
	Ended           SignalKind = iota // the current request of HTTP/1 is complete
	ExpectsContinue                   // its body may wait for an interim response
	Canceled                          // the client no longer waits for the response on a stream
)

// Response says that data[Start:End] is a part of the response to a request. No part is empty, and none follows a complete one.
//
// Interim responses, pushes and notifications are not reported, and neither are the first bytes of a message if the data ends before
// they show its kind. A response that ends with its connection is never complete. In an unknown protocol, the first data from the
// server counts as the complete response.
type Response struct {
	ID          int
	Start, End  int
	IsComplete  bool
	EndsAtClose bool   // the end of the connection completes it
	Status      Status // the greatest one of its parts counts for a response
	HeaderSize  int    // bytes of the part that precede the body in HTTP
	Remaining   int    // bytes that the server has announced, and not yet sent
	OtherIDs    []int  // of further requests that the same complete response serves
	Batch       *Batch // nil unless the effect of the request depends on later ones
}

// Status classifies a response.
type Status int

const (
	// OK means that a response shows no error.
	OK Status = iota
	// Failed is an error, after which the request may have had an effect.
	Failed
	// Refused means that the server has not run the request, and expects it again, as after NOSCRIPT in Redis.
	Refused
)

// Batch stands for requests that the server commits together, after it has responded to each. Conversation.FromServer updates it.
type Batch struct {
	IsOver    bool
	HasFailed bool
}
