package cycle

import (
	"context"
	"net/http"
	"slices"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/clients"
	"chaosctl/runner/profiler"
	"chaosctl/runner/schedule"
)

const (
	// namedRuns is how often a survey runs each operation. A workload without names mixes its operations, and gets drawnRuns.
	namedRuns = 3
	drawnRuns = 8
	// lingerTime lets the requests pass that a node sends just after its response.
	lingerTime = 30 * time.Millisecond
	// timerTime is long enough to see the requests that a timer with a period of one second sends, as for an outbox.
	timerTime = 1100 * time.Millisecond
	// maxQueueing is the delay that the clients may cause each other. It leaves most of the default timeout to faults and other clusters.
	maxQueueing = 500 * time.Millisecond
	// These bound the requests that tell overload from other errors. So many miss one error in twenty once in 27 times.
	errorTestSize = 64
	errorTestTime = 3 * time.Second
)

// surveyor measures a service without faults, before the load of a cycle.
type surveyor struct {
	plan    *plan
	rec     *recorder
	load    *loadDriver
	work    *workChecker
	profile *profileRecorder

	pace        workPace
	usualErrors []int // the statuses that do not come from overload
}

func (s *surveyor) run(ctx context.Context, bursts *clients.Bursts) {
	defer clients.Direct{Load: s.load.clients}.HoldProbes()()
	if !bursts.Rest(ctx) {
		return
	}
	s.measure(ctx, func(name string) history.Operation {
		op, _ := bursts.SendAlone(ctx, name, nil)
		return op
	})
}

// measure fills in the survey, given a function that runs one operation while no other one runs.
func (s *surveyor) measure(ctx context.Context, send func(name string) history.Operation) {
	linger := func(d time.Duration) {
		if s.profile.observes(profile.Operations) { // otherwise nothing waits for further requests
			wait.Sleep(ctx, d)
		}
	}
	names := s.load.workload.Operations
	runs := namedRuns
	if len(names) == 0 {
		names = []string{schedule.AnyOperation}
		runs = drawnRuns
	}
	survey := &s.profile.survey
	var periods []profiler.Period
	var slowest time.Duration
	for _, name := range names {
		period := profiler.Period{Runs: runs, Began: s.profile.mark()}
		latency := medianLatency(send, name, runs)
		linger(lingerTime)
		period.Responded = s.profile.mark()
		responded := s.rec.elapsed()
		if s.work.awaitJudged(ctx) {
			s.pace.addAlone(runs, s.work.lag)
		}
		period.Ended = s.profile.mark()
		periods = append(periods, period)
		survey.Operations = append(survey.Operations, profile.Operation{
			Name: name, LatencyMS: latency.Milliseconds(), WorkMS: (s.rec.elapsed() - responded).Milliseconds(),
		})
		slowest = max(slowest, latency)
	}
	whole := profiler.Period{Runs: runs, Began: periods[0].Began, Responded: periods[0].Began}
	if whole.Began != nil { // otherwise no requests are observed
		linger(timerTime)
		whole.Ended = s.profile.mark()
	}
	survey.Clients = s.capacity(ctx, slowest)
	s.measureWork(ctx)
	survey.LagMS = s.pace.fixed.Milliseconds()
	survey.WorkUS = s.pace.perChange.Microseconds()
	for i, period := range periods { // only now, because the names of requests get more general with each one
		survey.Operations[i].Requests = s.profile.causedIn(period)
	}
	survey.Deferred = slices.DeleteFunc(s.profile.causedIn(whole), survey.HasCause)
}

// medianLatency runs an operation several times. The first run may be slow, because its client must log in or a cache is empty.
func medianLatency(send func(name string) history.Operation, name string, runs int) time.Duration {
	latencies := make([]time.Duration, runs)
	for i := range latencies {
		op := send(name)
		latencies[i] = op.Returned - op.Invoked
	}
	slices.Sort(latencies)
	return latencies[runs/2]
}

// capacity returns the number of clients that do not overload the service. It doubles them until they do, or until they delay each other
// by more than maxQueueing.
//
// Suppose that one worker needs 220 ms for an order. Of two orders at once, the second one waits 220 ms. Of four, the last one waits
// 660 ms, which is too long. So the service gets two clients.
func (s *surveyor) capacity(ctx context.Context, latency time.Duration) int {
	served := min(1, s.plan.Fitting.MostClients)
	for served < s.plan.Fitting.MostClients && ctx.Err() == nil {
		more := min(2*served, s.plan.Fitting.MostClients)
		if !s.workersCanTake(ctx, more) {
			break
		}
		longest, unserved := s.sendTogether(ctx, more, "")
		if len(unserved) == 0 && longest-latency > maxQueueing { // the new clients have had to log in
			longest, unserved = s.sendTogether(ctx, more, "")
		}
		if served == 1 && s.noteLeads(ctx, unserved) { // a deadlock is slow too
			if !slices.ContainsFunc(unserved, isDefect) { // it may still be overload, which more clients would only add to
				return more
			}
		} else if longest-latency > maxQueueing || s.isOverloaded(ctx, served, unserved) {
			break
		}
		served = more
	}
	return served
}

// noteLeads takes the operations of two clients that were not served. It reports whether one got an error, which may come from a race.
// A sign of overload counts only if one client never gets it, because it ends the doubling: a flaky service must keep its load.
func (s *surveyor) noteLeads(ctx context.Context, unserved []history.Operation) bool {
	survey := &s.profile.survey
	for _, op := range unserved {
		if op.Code == 0 || slices.Contains(survey.Contended, op.ID) {
			continue
		}
		if isDefect(op) || s.isOverloaded(ctx, 1, []history.Operation{op}) {
			survey.Contended = append(survey.Contended, op.ID)
		}
	}
	return len(survey.Contended) > 0
}

// isDefect reports whether a service has failed a request without a sign of overload, such as a timeout or status 503.
func isDefect(op history.Operation) bool {
	signs := []int{0, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}
	return !slices.Contains(signs, op.Code)
}

// isOverloaded reports whether some errors are a limit of capacity: the same operation never fails with fewer clients. A pool that
// allows ten connections is such a limit. A race or a flaky service also fails with fewer, so a lower load would only hide that.
func (s *surveyor) isOverloaded(ctx context.Context, fewer int, unserved []history.Operation) bool {
	for _, op := range unserved {
		if slices.Contains(s.usualErrors, op.Code) {
			continue
		}
		if !s.failsWith(ctx, fewer, op) {
			return true
		}
		s.usualErrors = append(s.usualErrors, op.Code)
	}
	return false
}

// failsWith reports whether some clients get the error of an earlier operation too. The service may only have been slow if that is a
// timeout, so it does not count.
func (s *surveyor) failsWith(ctx context.Context, clients int, earlier history.Operation) bool {
	deadline := s.rec.elapsed() + errorTestTime
	for sent := 0; earlier.Code != 0 && sent < errorTestSize && s.rec.elapsed() < deadline; sent += clients {
		if ctx.Err() != nil || !s.workersCanTake(ctx, clients) {
			break
		}
		_, unserved := s.sendTogether(ctx, clients, earlier.ID)
		if slices.ContainsFunc(unserved, func(op history.Operation) bool { return op.Code == earlier.Code }) {
			return true
		}
	}
	return false
}
