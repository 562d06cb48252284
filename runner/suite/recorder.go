package suite

import (
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/effects"
)

// recorder is the state of a run without faults.
type recorder struct {
	Recording

	lags    map[string]time.Duration // by route: the longest one so far
	traffic []traffic                // by call

	mu     sync.Mutex // guards shared, which calls without a turn extend
	shared []recordedCall
}

// traffic has the requests between roles during a call and its work. Some may later turn out to belong to the background.
type traffic struct {
	requests  []sent
	responded time.Time
}

// watchIdle finds out what the service does without calls. Most commands need that time to start.
func (r *Run) watchIdle() {
	rec := &r.recorder
	rec.lags = map[string]time.Duration{}
	var before *sqlstate.Sample
	var began time.Time
	for range 2 { // the first period may have the end of a start
		before = r.Read(r.ctx)
		began = time.Now()
		if !wait.Sleep(r.ctx, timerTime) || len(r.requestsSince(began)) == 0 {
			break
		}
	}
	for _, s := range r.requestsSince(time.Time{}) {
		isPoll := s.Sent.After(began) && !s.Ended.IsZero()
		if isPoll || s.Ended.IsZero() {
			rec.Background = each.AppendNew(rec.Background, s.request)
		}
		rec.HasPolls = rec.HasPolls || isPoll
	}
	rec.Restless = effects.ChangesBetween(before, r.Read(r.ctx)).Tables()
	if r.Proxy != nil {
		r.Proxy.TakeSources() // those of the start say nothing about the calls
	}
}

// record passes a call on, and keeps its response back until its work is done.
func (r *Run) record(c *call, release func()) response {
	rec := &r.recorder
	before := r.Read(r.ctx)
	began := time.Now()
	got, hasTurn := r.pass(c, release)
	responded := time.Now()
	seen := recordedCall{Route: c.route, IsRead: c.isRead, Status: got.status, Latency: responded.Sub(began), IsShared: !hasTurn}
	if !hasTurn {
		rec.mu.Lock()
		defer rec.mu.Unlock()
		rec.shared = append(rec.shared, seen)
		return got
	}
	if !c.isRead {
		r.awaitWork(c.route, got, began, responded)
	}
	rec.traffic = append(rec.traffic, traffic{r.requestsSince(began), responded})
	seen.Changes = effects.ChangesBetween(before, r.Read(r.ctx))
	rec.Calls = append(rec.Calls, seen)
	return got
}

// awaitWork waits for the requests that follow the response of a call. Each wait that they outlast makes the next one longer, up to
// longestWork. Requests that still repeat then are polls which the idle service did not send, as those of a worker that starts slowly.
func (r *Run) awaitWork(route string, got response, began, responded time.Time) {
	const longestWork = maxQuietPeriods * timerTime
	rec := &r.recorder
	lag := r.settle(began, r.quietFor(route, got))
	late := each.Map(r.requestsSince(responded), func(s sent) request { return s.request })
	last := r.requestsSince(time.Now().Add(-timerTime))
	polls := each.Filter(last, func(s sent) bool { return countOf(s.request, late) > 1 })
	switch {
	case time.Since(responded) >= longestWork && len(polls) > 0:
		for _, s := range polls {
			rec.Background = each.AppendNew(rec.Background, s.request)
		}
		rec.HasPolls = true
		clear(rec.lags)
	case !got.isError(): // a refusal does not show the work of a route
		rec.lags[route] = max(rec.lags[route], lag)
	}
}

func (r *Run) quietFor(route string, got response) time.Duration {
	lag, isKnown := r.recorder.lags[route]
	switch {
	case isKnown || got.isError():
		return quietAfter(lag, r.recorder.HasPolls)
	case r.HasWorkers:
		return timerTime
	}
	return firstQuiet
}

// finishRecording gives the calls their requests, without those of the background. Their names have got more general with each one.
func (r *Run) finishRecording(tests Tests) Recording {
	rec := &r.recorder
	for i, t := range rec.traffic {
		c := &rec.Calls[i]
		for _, s := range t.requests {
			if slices.Contains(rec.Background, s.request) {
				continue
			}
			s.request.Name = r.Proxy.NameOf(s.Link, s.request.Name)
			c.Requests = append(c.Requests, s.request)
			if s.Sent.Before(t.responded) {
				c.Prompt = len(c.Requests)
			} else if !c.IsRead {
				c.Lag = s.Sent.Sub(t.responded)
			}
		}
	}
	if r.Proxy != nil {
		rec.Sources = r.Proxy.TakeSources()
	}
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.Calls = append(rec.Calls, rec.shared...)
	rec.Failed = tests.Failed
	return rec.Recording
}
