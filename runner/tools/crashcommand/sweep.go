package crashcommand

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/metrics"
)

const (
	// After a fault, a command gets minPatience, and slowdown times its usual duration. Its background processes get the same after its exit.
	minPatience = 3 * time.Second
	slowdown    = 5
	// daemonPatience replaces that at first if they never end, and change nothing after the exit.
	daemonPatience = 100 * time.Millisecond
	// clockStep lies between the first undisturbed run and the last, so that a timestamp in seconds differs.
	clockStep = time.Second
	// These bound the undisturbed runs that confirm the versions.
	maxConfirmations = 20
	confirmationTime = time.Second
	// attempts is how often a run may miss its call.
	attempts = 2
	// maxAdaptations is how often in a row the overlay may turn out to lack something.
	maxAdaptations = 200
)

// subject is the thing that a sweep judges: the files of the command, or its database.
type subject interface {
	// prepare makes the undisturbed runs, and sets the limits. It returns the selected points in the order in which they are tried.
	prepare(ctx context.Context) ([]candidate, error)
	// try runs the command once with the fault of a point, and fills in the evidence and the verdict.
	try(ctx context.Context, p *Point, l limits) (isReached bool, err error)
	// record adds a point to the report. If its failure may be natural variation, further undisturbed runs decide that.
	// It returns the earlier points that it has removed from the report, which must run again.
	record(ctx context.Context, p *Point) (again []candidate, err error)
	// finish completes the report. isComplete is false after an error, even one of prepare.
	finish(ctx context.Context, isComplete bool) error
}

// sweep fills the report of a task. Each subject embeds it.
type sweep struct {
	task     Task
	space    *workspace
	report   *Report
	progress func(Progress) error

	limits        limits
	hasIdleDaemon bool      // a background process never ends, and changes nothing after the command's exit
	tolerated     []string  // the refusals in spite of which undisturbed runs have ended well
	prepared      time.Time // clockStep counts from here
}

// run returns why the sweep could not go on.
func (s *sweep) run(ctx context.Context, sub subject) error {
	var queue []candidate
	err := adapting(func() (err error) {
		s.report.Notes = nil
		queue, err = sub.prepare(ctx)
		return err
	})
	if err == nil {
		err = s.checkPoints(ctx, sub, queue)
	}
	return cmp.Or(err, sub.finish(ctx, err == nil))
}

// adapting repeats a step until the place has shown the command its files as they are.
func adapting(step func() error) error {
	for range maxAdaptations {
		if err := step(); !errors.Is(err, errAdapted) {
			return err
		}
	}
	return errAdapted
}

func (s *sweep) checkPoints(ctx context.Context, sub subject, queue []candidate) error {
	r := s.report
	if r.Total = len(queue); r.Total == 0 {
		return errors.New("the command has no crash point with that fault or number")
	}
	began := time.Now()
	for len(queue) > 0 && s.mayGoOn(began, queue) {
		p, err := s.checkPoint(ctx, sub, queue[0])
		if err != nil {
			return err
		}
		var again []candidate
		if p == nil {
			r.Unreached++
		} else if again, err = sub.record(ctx, p); err != nil {
			return err
		}
		queue = slices.Replace(queue, 0, 1, again...)
		if err := s.progress(Progress{Checked: r.Total - len(queue), Total: r.Total}); err != nil {
			return err
		}
	}
	return nil
}

// mayGoOn reports whether the next point is to run. If not, the report says why the rest is left.
func (s *sweep) mayGoOn(began time.Time, queue []candidate) bool {
	r := s.report
	verdict := r.worstVerdict()
	isRepetition := queue[0].turn > 0
	isSampled := isRepetition && r.Total > fewPoints
	limit := cmp.Or(s.task.For, maxTime)
	if verdict != metrics.Pass || isSampled {
		limit = cmp.Or(s.task.For, sampleTime)
	}
	switch {
	case s.task.FailFast && verdict == metrics.Fail:
		r.isPartial = true
	case time.Since(began) > limit:
		r.skip(len(queue), time.Since(began).Round(time.Second), isRepetition)
	default:
		return true
	}
	return false
}

// checkPoint returns nil if no attempt has reached the point.
func (s *sweep) checkPoint(ctx context.Context, sub subject, c candidate) (p *Point, err error) {
	try := func(l limits) error {
		return adapting(func() error {
			began := time.Now()
			p = newPoint(c)
			isReached, err := sub.try(ctx, p, l)
			p.DurationMS = metrics.Milliseconds(time.Since(began))
			if !isReached {
				p = nil
			}
			return err
		})
	}
	if s.hasIdleDaemon {
		hasty := s.limits
		hasty.afterExit = daemonPatience
		if err = try(hasty); err != nil || p != nil && p.Verdict == metrics.Pass {
			return p, err
		}
	}
	for range attempts {
		if err = try(s.limits); err != nil || p != nil {
			break
		}
	}
	return p, err
}

// allowRetries extends the limit after a fault that does not ask the command to end. It may retry for ten seconds, and then give up or do
// its work twice. Once a run has outlasted even that limit, waiting so long again would use up the sweep's time.
func (s *sweep) allowRetries(l limits, fault string) limits {
	if !slices.ContainsFunc(s.report.Points, func(p Point) bool { return p.Fault == fault && p.hasHung }) {
		l.afterFault = max(l.afterFault, l.total)
	}
	return l
}

// require returns an error if a run without a fault was stopped, or has not ended as it must.
func (s *sweep) require(x *execution, hasEndedWell bool, problem string) error {
	s.report.addContacts(x)
	s.report.Refused = withFew(s.report.Refused, x.Vacant)
	if len(x.Violations) > 0 {
		return errors.New(stoppedReason(x.Violations))
	}
	if hasEndedWell {
		s.tolerated = withNew(s.tolerated, x.Refused...)
		return nil
	}
	s.report.Output = x.Output
	if refused := s.newRefusals(x.Refused); len(refused) > 0 {
		return fmt.Errorf("%s; without that server, %s (%s)", refusedReason(refused), problem, x.ending())
	}
	for name, f := range x.files {
		if f.isSplit {
			s.report.note("a rename to %s has crossed file systems only in the overlay; let the command use $TMPDIR", name)
			break
		}
	}
	if x.hasHung {
		return fmt.Errorf("%s (%s); --timeout gives it more time", problem, x.ending())
	}
	return fmt.Errorf("%s (%s)", problem, x.ending())
}

func (s *sweep) runCheck(ctx context.Context, hasSucceeded bool, opened map[string]int) (*execution, error) {
	if s.space.gateway != nil {
		defer s.space.gateway.open(nil).close(ctx)
	}
	value := "=0"
	if hasSucceeded {
		value = "=1"
	}
	check := s.space.check
	check.Env = append(check.Env, SucceededVariable+value)
	x := newExecution(s.space, Point{})
	x.opened = opened
	err := x.run(ctx, check, limits{total: s.limits.total})
	return x, err
}
