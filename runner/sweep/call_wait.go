package sweep

import (
	"context"
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
)

// The gate waits for the work that follows a call at once, until nothing has happened for quietGap. Tests have timeouts, so these waits
// draw on a credit, which gains a third of the other time.
const (
	quietGap    = 40 * time.Millisecond
	mostCredit  = 500 * time.Millisecond
	creditShare = 3
)

// linger lets the work that follows a call at once pass before the next call begins.
func (s *calls) linger(ctx context.Context, r *run) {
	c := r.call
	route := fmt.Sprint(c.Route, c.response.Shape)
	s.credit = min(mostCredit, s.credit+(s.Elapsed()-s.pass.lastLinger)/creditShare)
	began := s.Elapsed()
	isQuiet := func() bool { return s.Elapsed()-s.quietSince(r.ended) >= quietGap }
	switch {
	case c.IsRead || s.credit < 2*quietGap:
	case len(s.Script) == 0 && !s.pass.isIdle[route]:
		s.watch(ctx, r, s.credit, isQuiet)
		_, wasWatched := s.pass.isIdle[route]
		s.pass.isIdle[route] = !wasWatched && s.quietSince(r.ended) == r.ended
	case len(c.variant.Late) > 0 && c.variant.Lag < mostCredit && c.isAcknowledged:
		s.watch(ctx, r, s.credit, func() bool { return !s.lacksLateWork(r) && isQuiet() })
	}
	s.credit -= s.Elapsed() - began
	s.pass.lastLinger = s.Elapsed()
}

func (s *calls) watch(ctx context.Context, r *run, limit time.Duration, isOver func() bool) {
	s.watched = r
	s.idle(ctx, limit, isOver)
	s.watched = nil
}

// watchSlowly keeps the response back until the asked changes have come, or for as long as a worker may need. The requests of that time
// are those of its late work. The invariants then show whether they hold between two calls.
func (s *calls) watchSlowly(ctx context.Context, r *run) {
	const lastGap = 5 * quietGap
	v := r.call.variant
	isQuiet := func() bool { return s.Elapsed()-s.quietSince(r.ended) >= lastGap }
	s.watch(ctx, r, v.Patience, func() bool { return r.lag > 0 && len(v.Asked) == 0 && isQuiet() })
	if r.lag > 0 {
		s.watch(ctx, r, mostCredit, isQuiet)
	}
	s.pass.wasSlow = true
	s.pass.hasAdvanced = true
	r.call.isSlow = false
	v.Waited = v.Patience
	if len(v.Late) > 0 {
		v.Unclear = v.Asked
	}
	v.Asked = nil
	v.Lag = r.lastChange - r.ended
	late := each.Filter(numbered(s.RequestsSince(r.began)), func(q Request) bool {
		mayBeLate := slices.Contains(s.Between, q.unnumbered()) && !slices.ContainsFunc(r.call.subject.Trace, q.isLike)
		return (q.IsOfWorker || q.Sent > r.ended || mayBeLate) && !q.IsHandshake && (q.Nth == 1 || q.isChange() && !slices.Contains(s.Polls, q.unnumbered()))
	})
	if r.lag > 0 || slices.ContainsFunc(late, func(q Request) bool { return q.isChange() && !slices.Contains(s.Polls, q.unnumbered()) }) {
		v.LateTrace = late
	}
	for _, o := range s.subjects {
		o.points = nil
		o.Unseen = o.Unseen || s.Variants[o.Variant] == v && slices.ContainsFunc(v.LateTrace, func(q Request) bool { return q.IsUnseen })
		o.isUnseen = o.Unseen
	}
	s.waiveBroken(ctx)
	s.planCalls()
}

// drain waits until no earlier call can have work left, which would count as that of a slow run.
func (s *calls) drain(ctx context.Context) {
	s.idle(ctx, s.Limit, func() bool {
		return !slices.ContainsFunc(s.recent, func(r *run) bool {
			v := r.call.variant
			mayWork := v.awaitsSlowRun() || len(v.Late) > 0 && (s.lacksLateWork(r) || s.Elapsed()-r.lastChange < mostCredit)
			return mayWork && s.Elapsed()-r.ended < max(v.Patience, v.Waited)
		})
	})
}

// quietSince returns the time of the last request or change since a time, apart from polls. A call of HTTP counts until it has ended.
func (s *calls) quietSince(since time.Duration) time.Duration {
	last := max(since, s.pass.lastChange)
	for _, q := range s.RequestsSince(since) {
		switch {
		case slices.Contains(s.Polls, q.Request):
		case q.IsOpen && q.IsHTTP:
			return s.Elapsed()
		default:
			last = max(last, q.Sent)
		}
	}
	return last
}
