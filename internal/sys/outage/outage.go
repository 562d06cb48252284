// Package outage follows a stream of responses, and finds outages in which only a part of the requests fails. Clients use it to
// decide when to stop probing. The model uses it to judge the same responses.
package outage

import "time"

const (
	// MinStreak is the least number of acknowledgements in a row that ends an outage.
	MinStreak = 32
	// MinTries is the least number of failures in a row that shows that one request is stuck.
	MinTries = 3
	// Tolerance is the fraction of requests that may fail on a healthy service.
	Tolerance = 0.05

	// A streak of ten times the usual distance between two failures is an accident once in 22,000 times.
	streakFactor = 10
	// One relapse after the limit may be an accident, or a change of the leader.
	minLateRelapses = 4
)

// Tracker follows the responses of one node in the order of time. A relapse is a failure that follows an acknowledgement.
type Tracker struct {
	Limit time.Duration // how long an outage may last

	// The current outage. Its requests count from the first relapse to the last failure.
	From, Until        time.Duration
	Failures, Requests int

	isFailing    bool
	streak       int
	lateRelapses int
	relapsedAt   time.Duration // when the last relapse returned
}

// Add adds the response to a request.
func (t *Tracker) Add(invoked, returned time.Duration, isServed bool) {
	if isServed {
		if t.streak++; t.isFailing && t.hasRecovered(returned) {
			*t = Tracker{Limit: t.Limit, streak: t.streak}
		}
		return
	}
	if !t.isFailing {
		t.isFailing, t.From = true, invoked
	}
	if t.streak > 0 {
		if t.relapsedAt = returned; returned-t.From > t.Limit {
			t.lateRelapses++
		}
	}
	switch {
	case t.Failures > 0:
		t.Failures, t.Requests = t.Failures+1, t.Requests+t.streak+1
	case t.streak > 0:
		t.Failures, t.Requests = 1, 1
	}
	t.streak, t.Until = 0, returned
}

func (t *Tracker) hasRecovered(at time.Duration) bool {
	isRare := t.Requests+t.streak > streakFactor/Tolerance && float64(t.Failures) < Tolerance*float64(t.Requests+t.streak)
	return at-t.Until > t.Limit || isRare || t.streak >= max(MinStreak, streakFactor*t.Requests/max(1, t.Failures))
}

// IsOpen reports whether requests have failed again after an acknowledgement, and the node has not recovered since.
func (t *Tracker) IsOpen() bool { return t.Failures > 0 }

// IsOverdue reports whether failures keep returning after the limit.
func (t *Tracker) IsOverdue() bool { return t.lateRelapses >= minLateRelapses }

// IsStuck reports whether all requests after the last relapse have failed, for clearly longer than the limit.
func (t *Tracker) IsStuck() bool { return t.IsOpen() && t.Until-t.relapsedAt > t.Limit+t.Limit/10 }
