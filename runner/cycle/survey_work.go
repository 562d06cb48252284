package cycle

import (
	"context"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// longestSurveyBacklog bounds the work that a survey gives the workers at once.
const longestSurveyBacklog = 2 * time.Second

// workPace estimates the time that the workers need for each change.
//
// A wait has a fixed part, such as the interval of a poll, and a part for each change. Suppose that three changes are done after 0.5 s,
// and 62 after 2.4 s. Then each one takes about 1.9 s / 62, or 30 ms. At most half of a wait counts as fixed, so twice the estimate
// always covers the whole wait.
type workPace struct {
	perChange time.Duration
	fixed     time.Duration // the longest wait after the runs of one operation

	unawaited int           // changes since the last wait
	sending   time.Duration // the time in which they were sent
}

func (p *workPace) estimate(changes int, took time.Duration) time.Duration {
	return max(took-p.fixed, took/profile.WorkMargin) / time.Duration(changes)
}

// addAlone updates the estimate with the wait after the runs of one operation.
func (p *workPace) addAlone(runs int, lag time.Duration) {
	p.fixed = max(p.fixed, lag)
	p.perChange = p.estimate(runs, p.fixed)
}

// addBacklog updates the estimate with the wait for all changes since the previous wait.
func (p *workPace) addBacklog(lag time.Duration) {
	if lag > 0 || p.fixed > 0 { // otherwise no work outlasts its response
		p.perChange = p.estimate(p.unawaited, p.sending+lag)
	}
	p.unawaited = 0
	p.sending = 0
}

func (p *workPace) hasRoomFor(changes int) bool {
	return time.Duration(p.unawaited+changes)*p.perChange <= p.fixed+longestSurveyBacklog
}

func (s *surveyor) sendTogether(ctx context.Context, clients int, name string) (longest time.Duration, unserved []history.Operation) {
	longest, unserved = s.load.clients.SendTogether(ctx, clients, name)
	s.pace.unawaited += clients
	s.pace.sending += longest
	return longest, unserved
}

// workersCanTake reports whether the workers can do some more changes soon enough. It waits for their backlog only if the estimate leaves
// no room, because each wait may cost the interval of a poll.
func (s *surveyor) workersCanTake(ctx context.Context, changes int) bool {
	if !s.pace.hasRoomFor(changes) {
		s.measureWork(ctx)
	}
	return s.pace.hasRoomFor(changes)
}

// measureWork waits for the workers' backlog, and updates the estimate. Later waits of the survey get time for their backlog by that
// estimate.
func (s *surveyor) measureWork(ctx context.Context) {
	backlog := s.work.audit.backlog
	backlog.perChange = profile.WorkMargin * s.pace.perChange
	if s.pace.unawaited > 0 && s.work.awaitJudged(ctx) {
		s.pace.addBacklog(s.work.lag)
		backlog.perChange = profile.WorkMargin * s.pace.perChange
	}
}
