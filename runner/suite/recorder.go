package suite

import (
	"sync"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/effects"
)

// recorder is the state of a run without faults.
type recorder struct {
	Recording

	lags  map[string]time.Duration // by route: the longest one so far
	links map[request]proxy.Link

	mu     sync.Mutex // guards shared, which calls without a turn extend
	shared []recordedCall
}

// watchIdle finds out what the service does without calls. Most commands need that time to start.
func (r *Run) watchIdle() {
	rec := &r.recorder
	rec.lags = map[string]time.Duration{}
	rec.links = map[request]proxy.Link{}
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
		seen.Lag = r.settle(began, r.quietFor(c.route, got))
	}
	if !got.isError() { // a refusal does not show the work of a route
		rec.lags[c.route] = max(rec.lags[c.route], seen.Lag)
	}
	for _, s := range r.requestsSince(began) {
		seen.Requests = append(seen.Requests, s.request)
		rec.links[s.request] = s.Link
		if s.Sent.Before(responded) {
			seen.Prompt = len(seen.Requests)
		}
	}
	seen.Changes = effects.ChangesBetween(before, r.Read(r.ctx))
	rec.Calls = append(rec.Calls, seen)
	return got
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

// finishRecording gives the requests their final names, which get more general with each one.
func (r *Run) finishRecording(tests Tests) Recording {
	rec := &r.recorder
	for _, c := range rec.Calls {
		for i, q := range c.Requests {
			c.Requests[i].Name = r.Proxy.NameOf(rec.links[q], q.Name)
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
