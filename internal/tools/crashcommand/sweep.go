package crashcommand

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/internal/sys/confine"
	"chaosctl/internal/sys/durable"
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
	// These bound the undisturbed runs after the points.
	maxConfirmations = 20
	confirmationTime = time.Second
	// attempts is how often a run may miss its call.
	attempts = 2
)

// sweep fills the report of a task.
type sweep struct {
	task     Task
	space    *workspace
	report   *Report
	progress func(Progress) error

	versions versions
	baseline *execution // the newest undisturbed run before the points
	limits   limits
}

// run returns why the sweep could not go on.
func (s *sweep) run(ctx context.Context) error {
	s.versions = versions{old: s.space.copy.Snapshot, varying: map[string]bool{}, sporadic: map[string]bool{}}
	s.limits = limits{total: cmp.Or(s.task.Timeout, DefaultTimeout), afterExit: cmp.Or(s.task.Timeout, minPatience)}
	if err := s.prepare(ctx); err != nil {
		return err
	}
	prepared := time.Now()
	err := s.checkPoints(ctx)
	if err == nil && s.task.Check == "" && wait.Sleep(ctx, clockStep-time.Since(prepared)) {
		err = s.confirm(ctx)
	}
	s.judgeFiles(err == nil && ctx.Err() == nil)
	return err
}

// confirm looks for further files that vary by themselves. A file with one of two random orders is often equal in three runs, so it goes
// on while a failure rests on content that an undisturbed run might leave.
func (s *sweep) confirm(ctx context.Context) error {
	mayVary := func(d Damage) bool { return d.Bytes > 0 && !d.IsNew && !s.versions.varying[d.File] }
	isSuspect := func(p Point) bool { return slices.ContainsFunc(p.Damage, mayVary) }
	began := time.Now()
	for range maxConfirmations {
		_, err := s.runUndisturbed(ctx)
		if err != nil || time.Since(began) > confirmationTime || !slices.ContainsFunc(s.report.Points, isSuspect) {
			return err
		}
	}
	return nil
}

// prepare learns what the command does, and tries the check.
func (s *sweep) prepare(ctx context.Context) (err error) {
	for range 2 {
		if s.baseline, err = s.runUndisturbed(ctx); err != nil {
			return err
		}
	}
	s.report.Calls = len(s.baseline.calls)
	s.report.NeededBytes = s.baseline.disk.peak * blockSize
	if s.baseline.hasLeftovers {
		s.report.note("background processes still ran %v after the command, and were killed; --timeout waits longer", s.limits.afterExit)
	}
	if !slices.ContainsFunc(s.baseline.calls, func(c Call) bool { return c.isInCopy && c.Name != filecall.Sync }) {
		s.report.Output = s.baseline.Output
		return fmt.Errorf("the command changes no file in %s, so nothing was tested", s.task.Source)
	}
	s.limits.afterFault = cmp.Or(s.task.Timeout, minPatience+slowdown*s.baseline.took)
	if !s.baseline.hasLeftovers {
		s.limits.afterExit = s.limits.afterFault
	}
	if s.task.Check == "" {
		return nil
	}
	return s.tryCheck(ctx)
}

func (s *sweep) runUndisturbed(ctx context.Context) (*execution, error) {
	x, _, err := s.execute(ctx, Point{}, s.limits)
	if err == nil {
		err = s.requireSuccess(x, "the command fails without a fault")
	}
	if err != nil {
		return nil, err
	}
	changed, err := s.space.copy.Changes()
	s.versions.addUndisturbed(changed)
	return x, err
}

func (s *sweep) requireSuccess(x *execution, problem string) error {
	s.report.addStopped(x.Violations)
	if len(x.Violations) > 0 {
		return errors.New(stoppedReason(x.Violations))
	}
	if x.hasSucceeded() {
		return nil
	}
	s.report.Output = x.Output
	if x.hasHung {
		return fmt.Errorf("%s (%s); --timeout gives it more time", problem, x.ending())
	}
	return fmt.Errorf("%s (%s)", problem, x.ending())
}

// tryCheck follows an undisturbed run.
func (s *sweep) tryCheck(ctx context.Context) error {
	opened := map[string]bool{}
	x, err := s.runCheck(ctx, true, opened)
	if err != nil {
		return err
	}
	for name := range s.versions.fresh {
		if original := filepath.Join(s.task.Source, name); opened[original] && !opened[filepath.Join(s.space.copy.Dir, name)] {
			return fmt.Errorf("the check reads %s and not its copy: use a relative path", original)
		}
	}
	if err := cmp.Or(s.requireSuccess(x, "the check fails after an undisturbed run"), s.space.reset()); err != nil {
		return err
	}
	if x, err = s.runCheck(ctx, false, nil); err != nil {
		return err
	}
	return s.requireSuccess(x, "the check must accept the old files while $"+SucceededVariable+" is 0, but it fails before the command has run")
}

func (s *sweep) runCheck(ctx context.Context, hasSucceeded bool, opened map[string]bool) (*execution, error) {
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

// execute leaves the copy as the fault of a point does.
func (s *sweep) execute(ctx context.Context, p Point, l limits) (x *execution, loss durable.Loss, err error) {
	if err := s.space.reset(); err != nil {
		return nil, loss, err
	}
	x = newExecution(s.space, p)
	if p.Fault == PowerCut {
		x.model = durable.New(s.space.root)
		defer x.model.Close()
	}
	if err = x.run(ctx, s.space.command, l); err == nil && x.model != nil {
		loss, err = x.model.Cut(durable.Cut{State: p.state, TearsAppends: s.task.TearsAppends, Seed: uint64(s.task.Seed) + uint64(p.Number)})
	}
	return x, loss, err
}

func (s *sweep) checkPoints(ctx context.Context) error {
	r := s.report
	points := slices.DeleteFunc(listPoints(s.baseline.calls), func(c candidate) bool {
		return !slices.Contains(s.task.Faults, c.fault) || s.task.Point != 0 && c.number != s.task.Point
	})
	if r.Total = len(points); r.Total == 0 {
		return errors.New("the command has no crash point with that fault or number")
	}
	distinctFirst(points, s.baseline.calls, s.task.Suspects)
	began := time.Now()
	verdict := metrics.Pass
	for i, c := range points {
		isOptional := verdict != metrics.Pass || c.turn > 0 && r.Total > fewPoints
		limit := cmp.Or(s.task.For, MaxTime)
		if isOptional {
			limit = cmp.Or(s.task.For, SampleTime)
		}
		if s.task.FailFast && verdict == metrics.Fail {
			break
		}
		if time.Since(began) > limit {
			r.skip(len(points)-i, time.Since(began).Round(time.Second), c.turn > 0)
			break
		}
		p, isReached, err := s.checkPoint(ctx, newPoint(c, s.baseline.calls))
		if err := cmp.Or(err, s.progress(Progress{i + 1, r.Total})); err != nil {
			return err
		}
		if !isReached {
			r.Unreached++
			continue
		}
		r.Points = append(r.Points, p)
		verdict = metrics.Merge(verdict, p.Verdict)
	}
	return nil
}

func (s *sweep) checkPoint(ctx context.Context, planned Point) (p Point, isReached bool, err error) {
	if b := s.baseline; b.hasLeftovers && b.lastCall.Before(b.exitedAt) {
		hasty := s.limits
		hasty.afterExit = daemonPatience
		if p, isReached, err = s.try(ctx, planned, hasty); err != nil || isReached && p.Verdict == metrics.Pass {
			return p, isReached, err
		}
	}
	for range attempts {
		if p, isReached, err = s.try(ctx, planned, s.limits); err != nil || isReached {
			break
		}
	}
	return p, isReached, err
}

// waitsForSpace reports whether the command has outlasted the timeout on a full disk. Waiting that long again would use up the sweep's time.
func (s *sweep) waitsForSpace() bool {
	return slices.ContainsFunc(s.report.Points, func(p Point) bool { return p.Fault == DiskFull && p.hasHung })
}

// try runs a point once, and judges it.
func (s *sweep) try(ctx context.Context, p Point, l limits) (_ Point, isReached bool, err error) {
	began := time.Now()
	if p.Fault == DiskFull && !s.waitsForSpace() {
		// A full disk does not ask the command to end. It may retry for five seconds, give up, and report success.
		l.afterFault = max(l.afterFault, l.total)
	}
	x, loss, err := s.execute(ctx, p, l)
	if err == nil && !x.isHit {
		err = s.requireSuccess(x, "the command sometimes fails without a fault")
	}
	if err != nil || !x.isHit && !p.IsEnd {
		return p, false, err
	}
	p.observe(x, loss)
	p.wasCutShort = x.hasHung || x.hasLeftovers && !s.baseline.hasLeftovers
	changed, err := s.space.copy.Changes() // before a check repairs them
	if err != nil {
		return p, false, err
	}
	p.Damage = s.versions.damage(changed, p.HasSucceeded && p.Fault == DiskFull)
	if s.task.Check == "" {
		p.doubt = cmp.Or(p.doubt, s.versions.gap(changed))
	} else {
		check, err := s.runCheck(ctx, p.HasSucceeded, nil)
		if err != nil {
			return p, false, err
		}
		p.observeCheck(check)
		p.Damage = slices.DeleteFunc(p.Damage, func(d Damage) bool { return d.Bytes > 0 && s.versions.varying[d.File] })
	}
	s.report.addStopped(p.stopped)
	p.judge(&s.versions)
	p.DurationMS = metrics.Milliseconds(time.Since(began))
	return p, true, nil
}

// judgeFiles judges the points again, now that all files are known which vary by themselves. Without the last undisturbed run, a file
// with other content may only have a later timestamp.
func (s *sweep) judgeFiles(isConfirmed bool) {
	r := s.report
	r.Varying = slices.Sorted(maps.Keys(s.versions.varying))
	if s.task.Check != "" {
		if len(r.Varying) > 0 {
			r.note("these files differ between undisturbed runs: %s", someOf(r.Varying))
		}
		return
	}
	incomplete := map[string]bool{}
	for i := range r.Points {
		p := &r.Points[i]
		p.Damage = slices.DeleteFunc(p.Damage, func(d Damage) bool {
			if d.IsNew && !s.versions.varying[d.File] {
				incomplete[d.File] = true
			}
			mayVary := s.versions.varying[d.File] || !isConfirmed && d.Bytes > 0
			if mayVary && !d.IsNew {
				p.doubt = cmp.Or(p.doubt, d.String()+", but its new content may vary")
			}
			return d.IsNew || mayVary
		})
		p.judge(&s.versions)
	}
	// New files decide only if the rule has nothing else to judge.
	aboutNew := r.doubt
	touchesExisting := slices.ContainsFunc(s.baseline.calls, func(c Call) bool {
		return c.address.File != "" && c.Name != filecall.Sync && c.Name != filecall.Attributes
	})
	if touchesExisting || slices.ContainsFunc(slices.Collect(maps.Keys(s.versions.fresh)), s.versions.old.Has) {
		aboutNew = r.note
	} else if len(s.versions.fresh) == 0 {
		r.doubt("the command changes no file's content, so only --check can judge it")
	}
	if differing := slices.DeleteFunc(slices.Clone(r.Varying), func(name string) bool { return s.versions.sporadic[name] }); len(differing) > 0 {
		r.doubt("only --check can judge a file that differs between undisturbed runs: %s", someOf(differing))
	}
	if len(s.versions.sporadic) > 0 {
		aboutNew("only --check can judge a new file whose name differs between undisturbed runs: %s", someOf(slices.Sorted(maps.Keys(s.versions.sporadic))))
	}
	if len(incomplete) > 0 {
		aboutNew("only --check can judge a new file that a fault leaves incomplete: %s", someOf(slices.Sorted(maps.Keys(incomplete))))
	}
}

func stoppedReason(all []confine.Violation) string {
	if all[0].Path == "" {
		return "chaosctl stopped " + all[0].Call
	}
	return fmt.Sprintf("chaosctl stopped a change outside the copy: %s of %s", all[0].Call, all[0].Path)
}
