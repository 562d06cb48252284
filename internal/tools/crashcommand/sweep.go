package crashcommand

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"chaosctl/internal/sys/filecall"
	"chaosctl/internal/sys/wait"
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

// sweep fills the report of a task.
type sweep struct {
	task     Task
	space    *workspace
	report   *Report
	progress func(Progress) error

	versions     *versions
	moves        []move
	baseline     *execution // the newest undisturbed run before the points
	rerunEndings []syscall.WaitStatus
	tolerated    []string // the refusals in spite of which undisturbed runs have ended well
	limits       limits
	prepared     time.Time
	hasConfirmed bool
}

// run returns why the sweep could not go on.
func (s *sweep) run(ctx context.Context) error {
	if err := adapting(func() error { return s.prepare(ctx) }); err != nil {
		return err
	}
	s.prepared = time.Now()
	err := s.checkPoints(ctx)
	if err == nil {
		err = s.confirm(ctx)
	}
	s.judgePoints(err == nil && ctx.Err() == nil)
	s.noteFiles()
	return err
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

// confirm looks for further files that vary by themselves. A file with one of two random orders is often equal in three runs, so it goes
// on while a failure rests on content that an undisturbed run might leave.
func (s *sweep) confirm(ctx context.Context) error {
	isSuspect := func(p Point) bool { return p.restsOnStableContent(s.versions) }
	if !slices.ContainsFunc(s.report.Points, isSuspect) || !wait.Sleep(ctx, clockStep-time.Since(s.prepared)) {
		return nil
	}
	s.hasConfirmed = true
	began := time.Now()
	for range maxConfirmations {
		err := adapting(func() error {
			_, err := s.runUndisturbed(ctx)
			return err
		})
		if err != nil || time.Since(began) > confirmationTime || !slices.ContainsFunc(s.report.Points, isSuspect) {
			return err
		}
	}
	return nil
}

// judgePoints returns the worst verdict that counts.
func (s *sweep) judgePoints(isConfirmed bool) metrics.Verdict {
	verdict := metrics.Pass
	for i := range s.report.Points {
		verdict = metrics.Merge(verdict, s.judge(&s.report.Points[i], isConfirmed))
	}
	return verdict
}

// judge returns a pass for a point whose problems are all known.
func (s *sweep) judge(p *Point, isConfirmed bool) metrics.Verdict {
	p.judge(s.versions, isConfirmed)
	if s.report.markKnown(p); p.IsKnown {
		return metrics.Pass
	}
	return p.Verdict
}

func (s *sweep) checkPoints(ctx context.Context) error {
	r := s.report
	points := slices.DeleteFunc(listPoints(s.baseline.calls), func(c candidate) bool { return !s.task.selects(c.fault, c.number) })
	if r.Total = len(points); r.Total == 0 {
		return errNoPoint
	}
	distinctFirst(points, s.baseline.calls, s.task.Suspects)
	began := time.Now()
	verdict := metrics.Pass
	for i, c := range points {
		if !s.mayGoOn(began, verdict, c.turn, len(points)-i) {
			break
		}
		p, isReached, err := s.checkPoint(ctx, newPoint(c, s.baseline.calls))
		if err := cmp.Or(err, s.progress(Progress{Checked: i + 1, Total: r.Total})); err != nil {
			return err
		}
		if !isReached {
			r.Unreached++
			continue
		}
		verdict = metrics.Merge(verdict, s.judge(&p, true))
		r.Points = append(r.Points, p)
		if !s.hasConfirmed && p.restsOnStableContent(s.versions) { // a timestamp must not end the sweep early
			if err := s.confirm(ctx); err != nil {
				return err
			}
			verdict = s.judgePoints(true)
		}
	}
	return nil
}

var errNoPoint = errors.New("the command has no crash point with that fault or number")

// mayGoOn takes the verdict so far and the turn of the next point. If it returns false, the report says why the rest is left.
func (s *sweep) mayGoOn(began time.Time, verdict metrics.Verdict, turn uint32, remaining int) bool {
	r := s.report
	isSampled := turn > 0 && r.Total > fewPoints
	limit := cmp.Or(s.task.For, MaxTime)
	if verdict != metrics.Pass || isSampled {
		limit = cmp.Or(s.task.For, SampleTime)
	}
	switch {
	case s.task.FailFast && verdict == metrics.Fail:
		r.isPartial = true
	case time.Since(began) > limit:
		r.skip(remaining, time.Since(began).Round(time.Second), turn > 0)
	default:
		return true
	}
	return false
}

func (s *sweep) checkPoint(ctx context.Context, planned Point) (p Point, isReached bool, err error) {
	try := func(l limits) error {
		return adapting(func() (err error) {
			p, isReached, err = s.try(ctx, planned, l)
			return err
		})
	}
	if b := s.baseline; b.hasLeftovers && b.lastCall.Before(b.exitedAt) {
		hasty := s.limits
		hasty.afterExit = daemonPatience
		if err = try(hasty); err != nil || isReached && p.Verdict == metrics.Pass {
			return p, isReached, err
		}
	}
	for range attempts {
		if err = try(s.limits); err != nil || isReached {
			break
		}
	}
	return p, isReached, err
}

// hasOutlasted reports whether the command has outlasted the timeout after an error. Waiting that long again would use up the sweep's time.
func (s *sweep) hasOutlasted(fault string) bool {
	return slices.ContainsFunc(s.report.Points, func(p Point) bool { return p.Fault == fault && p.hasHung })
}

// try runs a point once, and judges it.
func (s *sweep) try(ctx context.Context, p Point, l limits) (_ Point, isReached bool, err error) {
	began := time.Now()
	if err := s.space.reset(); err != nil {
		return p, false, err
	}
	disturbed := l
	if (p.Fault == DiskFull || p.Fault == DiskError) && !s.hasOutlasted(p.Fault) {
		// An error does not ask the command to end. It may retry for five seconds, give up, and report success.
		disturbed.afterFault = max(l.afterFault, l.total)
	}
	x := newExecution(s.space, p)
	loss, err := x.runOnDisk(ctx, disturbed, s.task.Settings)
	if err == nil && !x.isHit {
		err = s.requireUsualEnding(x)
	}
	if err != nil || !x.isHit && !p.IsEnd {
		return p, false, err
	}
	p.observe(x, loss)
	p.wasCutShort = x.hasHung || x.hasLeftovers && !s.baseline.hasLeftovers
	s.addRun(&p, x)
	if err := s.inspect(ctx, &p, x); err != nil {
		return p, false, err
	}
	// A second run cannot change the verdict on a file that is empty or missing.
	if p.judge(s.versions, false); s.report.Reruns && p.Verdict != metrics.Fail && !p.wasCutShort {
		if err := s.runAgain(ctx, &p, x, l); err != nil {
			return p, false, err
		}
	}
	s.report.Stopped = withFew(s.report.Stopped, p.stopped)
	p.judge(s.versions, true)
	p.DurationMS = metrics.Milliseconds(time.Since(began))
	return p, true, nil
}

// inspect reads the files that a fault has left, and runs the check.
func (s *sweep) inspect(ctx context.Context, p *Point, x *execution) error {
	changed, err := s.space.judgedChanges() // before a check repairs them
	if err != nil {
		return err
	}
	p.states = statesOf(s.space, s.versions, changed, x.files)
	if p.claim() != allDone {
		p.states = slices.DeleteFunc(p.states, func(f fileState) bool { return f.now == f.old })
	}
	if s.task.Check == "" {
		p.lost = lostContent(s.space, s.versions, s.moves, changed, x.files)
		p.doubt = cmp.Or(p.doubt, s.versions.gap(changed, s.moves))
		return nil
	}
	check, err := s.runCheck(ctx, p.HasSucceeded, nil)
	if err == nil {
		p.observeCheck(check)
		s.addRun(p, check)
	}
	return err
}

// noteFiles names the files that the rule could not judge in full.
func (s *sweep) noteFiles() {
	r := s.report
	r.Varying = s.versions.varying()
	if len(r.Varying) > 0 {
		r.note("these files differ between undisturbed runs: %s", someOf(r.Varying))
	}
	if s.task.Check != "" {
		return
	}
	incomplete := map[string]bool{}
	for _, p := range r.Points {
		for _, name := range p.incomplete {
			incomplete[name] = true
		}
	}
	// New files decide only if neither an existing file nor a second run can.
	isCache := map[string]bool{}
	touchesExisting := s.versions.changesExisting() || slices.ContainsFunc(s.baseline.calls, func(c Call) bool {
		changesData := c.address.File != "" && c.Name != filecall.Sync && c.Name != filecall.Attributes
		return changesData && !s.space.isInCache(filepath.Dir(s.space.pathOf(c.address.File)), isCache)
	})
	writes := slices.ContainsFunc(s.baseline.calls, func(c Call) bool { return c.isJudged && c.Name == filecall.Write })
	switch names := someOf(slices.Sorted(maps.Keys(incomplete))); {
	case len(s.versions.fresh) == 0 && !touchesExisting && (!writes || !r.Reruns):
		r.doubt("the command changes no file's content, so only --check can judge it")
	case len(s.versions.fresh) == 0 && !touchesExisting:
		r.note("the command changes only caches and temporary files, so only its next run was judged")
	case !touchesExisting && s.versions.isAllSporadic():
		r.doubt("only --check can judge a new file whose name differs between undisturbed runs: %s", someOf(r.Varying))
	case len(incomplete) == 0:
	case touchesExisting || r.Reruns:
		r.note("a fault can leave a new file incomplete, which is no damage by itself: %s", names)
	default:
		r.doubt("only --check can judge a new file that a fault leaves incomplete: %s", names)
	}
}
