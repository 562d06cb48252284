package protocol

import (
	"slices"
	"strings"
)

// ServerError is an error of ordinary operation, with which a server responds on a live connection. Schedules and profiles store it.
type ServerError string

// AnyError stands for the first of ServerErrors that a request can get.
const AnyError ServerError = "any"

// ServerErrors returns all errors, in the order of their bits in an ErrorSet.
func ServerErrors() []ServerError {
	return []ServerError{"deadlock", "timeout", "oom", "read-only", "loading", "unavailable", "refused", "temporary", "permanent"}
}

// ErrorSet holds some of ServerErrors.
type ErrorSet uint16

const (
	deadlock ErrorSet = 1 << iota
	timeout
	outOfMemory
	readOnly
	loading
	unavailable
	refused
	temporary
	permanent
)

// Names returns the errors in the order of ServerErrors.
func (s ErrorSet) Names() (names []string) {
	for i, e := range ServerErrors() {
		if s&(1<<i) != 0 {
			names = append(names, string(e))
		}
	}
	return names
}

// only returns the set with one of its errors, or the empty one.
func (s ErrorSet) only(e ServerError) ErrorSet {
	i := slices.Index(ServerErrors(), e)
	if i < 0 {
		return s & -s // the lowest bit
	}
	return s & (1 << i)
}

// errorOffer says which errors a request can get, and how.
type errorOffer struct {
	errors     ErrorSet
	substitute func(e ErrorSet, message []byte) (standIn []byte, edit responseEdit)
	start, end int // of the message in the data; start is negative if it began in earlier data

	ifWriting ErrorSet // see Request.AssumeWrite
	withheld  ErrorSet // errors that the same request could get in another form or state
	reason    string   // for withheld
}

// offerErrors lets the request that was just reported get some errors.
func (c *cursor) offerErrors(errors ErrorSet, substitute func(ErrorSet, []byte) ([]byte, responseEdit)) *errorOffer {
	r := &c.requests[len(c.requests)-1]
	r.offer = &errorOffer{errors: errors, substitute: substitute, start: r.Offset, end: c.position}
	if r.Offset == 0 && c.isInRequest {
		r.offer.start = -1
	}
	return r.offer
}

func (o *errorOffer) withhold(errors ErrorSet, reason string) {
	if o.errors&errors != 0 {
		o.withheld |= o.errors & errors
		o.errors &^= errors
		o.reason = reason
	}
}

func (r *Request) possibleErrors() ErrorSet {
	if r.offer == nil {
		return 0
	}
	return r.offer.errors
}

// AssumeWrite lets a query get an error if only the server knows that it writes, as with "SELECT count(pay(1))".
func (r *Request) AssumeWrite() {
	if r.offer != nil && r.offer.errors == 0 {
		r.offer.errors = r.offer.ifWriting
	}
}

// CanFail reports whether the request can get an error, at least if it arrives in one piece.
func (r *Request) CanFail() bool { return r.possibleErrors() != 0 }

// CanGet reports whether Conversation.Substitute can give the request an error.
func (r *Request) CanGet(e ServerError) bool {
	return r.possibleErrors().only(e) != 0 && r.offer.start >= 0
}

// WhyNot explains a false result of CanGet.
func (r *Request) WhyNot(e ServerError) string {
	possible := r.possibleErrors()
	switch {
	case possible.only(e) != 0:
		return "it arrived in pieces, and the server already had the first"
	case r.offer != nil && r.offer.withheld.only(e) != 0:
		return r.offer.reason
	case possible != 0:
		return "it can get only " + strings.Join(possible.Names(), ", ")
	case r.IsOneWay:
		return "its client awaits no response, as with a publish without confirms"
	case r.Protocol == HTTP:
		return "use http_error for HTTP"
	}
	return "none of the errors applies to such a request"
}
