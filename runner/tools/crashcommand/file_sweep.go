package crashcommand

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
)

// fileSweep is the subject of a task without a cluster. Its points are the calls that change files, and its evidence is those files.
type fileSweep struct {
	*sweep

	versions     *versions
	moves        []move
	inputs       []input
	baseline     *execution         // the newest undisturbed run before the points
	secondEnding syscall.WaitStatus // of a run on the files of the baseline
	hasConfirmed bool
}

func (s *fileSweep) try(ctx context.Context, p *Point, l limits) (isReached bool, err error) {
	if err := s.space.reset(); err != nil {
		return false, err
	}
	disturbed := l
	if p.Fault == DiskFull || p.Fault == diskError {
		disturbed = s.allowRetries(l, p.Fault)
	}
	x := newExecution(s.space, *p)
	err = x.runOnDisk(ctx, disturbed, s.task.Settings, p)
	if err == nil && !x.isHit {
		err = s.requireUsualEnding(x)
	}
	if err != nil || !x.isHit && !p.IsEnd {
		return false, err
	}
	s.observe(p, x)
	p.observeCalls(x.calls)
	p.wasCutShort = x.hasHung || x.hasLeftovers && !s.baseline.hasLeftovers
	if err := s.inspect(ctx, p, x); err != nil {
		return false, err
	}
	p.judge(s.versions, false)
	needsRerun := s.report.Reruns || len(p.unsaved) > 0 && len(s.report.Servers) == 0
	// A second run cannot change the verdict on a file that is empty or missing.
	if needsRerun && p.Verdict != metrics.Fail && !p.wasCutShort {
		if err := s.runAgain(ctx, p, x, l); err != nil {
			return false, err
		}
	}
	p.judge(s.versions, true)
	return true, nil
}

// inspect reads the files that a fault has left, and runs the check.
func (s *fileSweep) inspect(ctx context.Context, p *Point, x *execution) error {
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
		p.unsaved = unsavedInputs(s.versions, s.inputs, changed)
		p.wrongModes = wrongModes(s.space, s.versions, changed, p.claim() == allDone)
	}
	return s.checkAfter(ctx, p)
}

// record confirms the first suspect failure at once, because a timestamp must not end the sweep early. No point runs again: each keeps
// its evidence.
func (s *fileSweep) record(ctx context.Context, p *Point) (again []candidate, err error) {
	s.report.markKnown(p)
	s.report.Points = append(s.report.Points, *p)
	if !s.hasConfirmed && p.restsOnStableContent(s.versions) {
		err = s.confirm(ctx)
		s.judgePoints(true)
	}
	return nil, err
}

func (s *fileSweep) finish(ctx context.Context, isComplete bool) (err error) {
	if s.prepared.IsZero() { // prepare has failed
		return nil
	}
	if isComplete {
		err = s.confirm(ctx)
	}
	s.judgePoints(isComplete && err == nil && ctx.Err() == nil)
	s.noteFiles()
	return err
}

// confirm looks for further files that vary by themselves. A file with one of two random orders is often equal in three runs, so it goes
// on while a failure rests on content that an undisturbed run might leave.
func (s *fileSweep) confirm(ctx context.Context) error {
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

func (s *fileSweep) judgePoints(isConfirmed bool) {
	for i := range s.report.Points {
		p := &s.report.Points[i]
		p.judge(s.versions, isConfirmed)
		s.report.markKnown(p)
	}
}

// noteFiles names the files that the rule could not judge in full.
func (s *fileSweep) noteFiles() {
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
