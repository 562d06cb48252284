package providers

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
)

var timeoutError = regexp.MustCompile(`(?i)time(d )?out|deadline|no response within`)

// object is something that a provider has created.
type object struct{ provider, id string }

// call is a change that a provider has accepted.
type call struct {
	effect

	route    string
	provider string
	sent     time.Duration
	keys     []string // of the operations that it mentions, sorted
	// inFlight has the keys of the operations for which its caller may have worked. It is empty for a role that does not serve.
	inFlight []string
	// isLate means that it cannot be a part of handling an operation's request.
	isLate        bool
	isInterrupted bool     // its caller has not got the response
	isNew         bool     // it has created something
	undoes        []string // the ids of objects
}

// mayTakeBack reports whether an undo without an id may cancel the object of an earlier call. Deleting a hold refunds no charge.
func (c *call) mayTakeBack(created *call) bool {
	_, name, _ := strings.Cut(c.route, ": ")
	isRelated := compensationWords.MatchString(wordsOf(name)) || strings.Contains(wordsOf(name), nounOf(created.action))
	return c.provider == created.provider && c.sent > created.sent && isRelated
}

// add appends a call.
func (o *Observer) add(t proxy.Transcript, e effect, operations []history.Operation) {
	c := &call{
		effect: e, provider: o.Roles.Of(t.To).Name, sent: t.Sent.Sub(o.Started), keys: slices.Sorted(slices.Values(t.Keys)),
		route:         strings.TrimSpace(history.RequestName(o.Roles, t.From, t.To, t.Name) + " " + e.method),
		isInterrupted: t.Outcome != "" || t.Response == "",
	}
	if !slices.ContainsFunc(operations, func(op history.Operation) bool { return op.Invoked <= c.sent }) {
		return // the history lacks the warm-up
	}
	for _, op := range operations {
		if o.Roles.Of(t.From).Serves && o.mayBeHandled(op, c.sent) && !slices.Contains(c.inFlight, op.Key) {
			c.inFlight = append(c.inFlight, op.Key)
		}
	}
	c.isLate = len(c.inFlight) == 0
	c.undoes = slices.DeleteFunc(slices.Clone(e.mayUndo), func(id string) bool { return !o.objects[object{c.provider, id}] })
	c.isUndo = c.isUndo || len(c.undoes) > 0
	c.mayUndo = nil
	c.isNew = e.kind != "" && !o.isCreated[c.route+" "+e.id]
	if e.id != "" {
		o.isCreated[c.route+" "+e.id] = true
		o.objects[object{c.provider, e.id}] = true
	}
	o.calls = append(o.calls, c)
}

// mayBeHandled reports whether a service may work on an attempt at some time. It goes on after a timeout of its client.
func (o *Observer) mayBeHandled(op history.Operation, at time.Duration) bool {
	if op.Code == http.StatusGatewayTimeout || timeoutError.MatchString(op.Error) {
		op.Returned += o.Patience
	}
	return op.Overlaps(at, at)
}
