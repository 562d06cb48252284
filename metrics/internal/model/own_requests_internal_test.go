package model

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

// ownRequests returns the names of the requests of the operation "a", which lasts from 0 to 100 ms. The operation "b" begins at a time.
// The requests are 10 ms apart.
func ownRequests(otherBegins time.Duration, requests ...history.Request) string {
	h := &history.History{Requests: requests, Roles: history.Roles{{Name: "api", Count: 1, Serves: true}, {Name: "worker", Count: 1}}}
	h.Operations = []history.Operation{
		{Key: "a", Returned: 100 * time.Millisecond},
		{Key: "b", Invoked: otherBegins, Returned: otherBegins + 100*time.Millisecond},
	}
	var hit *history.Request
	for i := range requests {
		r := &requests[i]
		r.Sent += time.Duration(i+1) * 10 * time.Millisecond
		r.Ended = r.Sent + time.Millisecond
		if r.Outcome != "" {
			hit = r
		}
	}
	var names []string
	for _, r := range NewTraffic(&Model{History: h}).Of(Task{&h.Operations[0]}, hit) {
		names = append(names, r.Name)
	}
	return strings.Join(names, ", ")
}

func TestOwnRequestsLeaveOutThoseOfOtherOperations(t *testing.T) {
	type r = history.Request
	const later = 200 * time.Millisecond
	a, b := []string{"a"}, []string{"b"}
	for want, got := range map[string]string{
		"BEGIN, INSERT a, UPDATE a, COMMIT after UPDATE a": ownRequests(0,
			r{Name: "BEGIN", Port: 1}, r{Name: "BEGIN", Port: 2}, r{Name: "INSERT a", Port: 1, Keys: a}, r{Name: "UPDATE b", Port: 2},
			r{Name: "UPDATE a", Port: 1}, r{Name: "COMMIT after UPDATE a", Port: 1, Outcome: "lost"}, r{Name: "SELECT b", Port: 1},
		),
		"SELECT a, INSERT a": ownRequests(0,
			r{Name: "SELECT a", TraceID: "1"}, r{Name: "SELECT b", TraceID: "2"}, r{Name: "INSERT a", TraceID: "1", Outcome: "lost"},
		),
		"take a, charge a, charge a again": ownRequests(later+35*time.Millisecond,
			r{Name: "take a", From: 1, Sent: later, Took: a}, r{Name: "charge a", From: 1, Sent: later, Outcome: "lost"},
			r{Name: "charge a again", From: 1, Sent: later}, r{Name: "take b", From: 1, Sent: later, Took: b},
			r{Name: "charge b", From: 1, Sent: later},
		),
		"BEGIN, DELETE a, COMMIT": ownRequests(0,
			r{Name: "BEGIN", From: 1, Port: 1}, r{Name: "DELETE a", From: 1, Port: 1, Keys: a, Outcome: "lost"},
			r{Name: "DELETE b", From: 1, Port: 1, Keys: b}, r{Name: "COMMIT", From: 1, Port: 1},
		),
		"SELECT, UPDATE": ownRequests(later, r{Name: "SELECT"}, r{Name: "UPDATE", Outcome: "lost"}, r{Name: "SELECT b", Sent: later}),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
