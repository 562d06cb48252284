package crashcommand

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hook/filecall"
)

// prepare learns what the command does, and tries the check.
func (s *fileSweep) prepare(ctx context.Context) (_ []candidate, err error) {
	r := s.report
	s.versions = newVersions(s.space.oldContent)
	s.limits = limits{total: cmp.Or(s.task.Timeout, DefaultTimeout), afterExit: cmp.Or(s.task.Timeout, minPatience)}
	s.baseline = nil
	s.tolerated = nil
	for range 2 {
		x, err := s.runUndisturbed(ctx)
		if err != nil {
			return nil, err
		}
		s.baseline = x
	}
	b := s.baseline
	s.hasIdleDaemon = b.hasLeftovers && b.lastCall.Before(b.exitedAt)
	r.Calls = len(b.calls)
	r.NeededBytes = b.disk.used * blockSize
	if b.hasLeftovers {
		r.note("background processes still ran %v after the command, and were killed; --timeout waits longer", s.limits.afterExit)
	}
	if !b.hasSucceeded() {
		r.Output = b.Output
		r.note("the command ends with %s without a fault, which counts as its usual result", b.ending())
	}
	if !slices.ContainsFunc(b.calls, func(c Call) bool { return c.isJudged && c.Name != filecall.Sync }) {
		r.Output = b.Output
		return nil, fmt.Errorf("the command changes no file in %s, so nothing was tested", s.task.Source)
	}
	s.limits.afterFault = cmp.Or(s.task.Timeout, minPatience+slowdown*b.took)
	if !b.hasLeftovers {
		s.limits.afterExit = s.limits.afterFault
	}
	if s.task.Check != "" {
		err = s.tryCheck(ctx)
	} else {
		unchanged := s.unchangedInputs()
		s.moves = findMoves(s.space, s.versions, unchanged)
		s.inputs = findInputs(s.versions, b, unchanged)
		err = s.learnRerun(ctx)
	}
	if err != nil {
		return nil, err
	}
	s.prepared = time.Now()
	return distinctFirst(s.task.selected(listPoints(b.calls)), b.calls, s.task.Suspects), nil
}

// unchangedInputs returns the paths of the judged files that the command only reads, in the project and in the home folder.
func (s *fileSweep) unchangedInputs() (paths []string) {
	for _, path := range slices.Sorted(maps.Keys(s.baseline.opened)) {
		name, role := s.space.locate(path)
		if _, hasChanged := s.versions.fresh[name]; role == judged && !hasChanged && !filepath.IsAbs(name) {
			paths = append(paths, path)
		}
	}
	return paths
}

func (s *fileSweep) runUndisturbed(ctx context.Context) (*execution, error) {
	if err := s.space.reset(); err != nil {
		return nil, err
	}
	x := newExecution(s.space, Point{})
	x.opened = map[string]int{}
	if err := x.run(ctx, s.space.command, s.limits); err != nil {
		return nil, err
	}
	changed, err := s.space.judgedChanges()
	if err != nil {
		return nil, err
	}
	// A fixer exits with 1 after its work. A shell keeps the statuses from 126 on for programs that have not run or were killed.
	// After a refusal, the status may just as well mean that the work was not done.
	const firstShellStatus = 126
	isFixer := len(changed) > 0 && x.Status.Exited() && x.Status.ExitStatus() < firstShellStatus && len(x.Refused) == 0
	if s.baseline == nil {
		err = s.require(x, x.hasSucceeded() || isFixer, "the command fails without a fault")
	} else {
		err = s.requireUsualEnding(x)
	}
	if err == nil {
		s.versions.addUndisturbed(changed, x.files)
		s.versions.addModes(s.space, changed, x.files)
	}
	return x, err
}

func (s *fileSweep) requireUsualEnding(x *execution) error {
	return s.require(x, !x.hasHung && x.Status == s.baseline.Status, "the command sometimes ends in another way without a fault")
}

// tryCheck follows an undisturbed run.
func (s *fileSweep) tryCheck(ctx context.Context) error {
	opened := map[string]int{}
	x, err := s.runCheck(ctx, s.baseline.hasSucceeded(), opened)
	if err != nil {
		return err
	}
	if original := s.readOriginal(opened); original != "" {
		return fmt.Errorf("the check reads %s and not its copy: use a relative path", original)
	}
	if err := s.require(x, x.hasSucceeded(), "the check fails after an undisturbed run"); err != nil {
		return err
	}
	if err := s.learnRerun(ctx); err != nil {
		return err
	}
	if err := s.space.reset(); err != nil {
		return err
	}
	if x, err = s.runCheck(ctx, false, nil); err != nil {
		return err
	}
	return s.require(x, x.hasSucceeded(), "the check must accept the old files while $"+SucceededVariable+" is 0, but it fails before the command has run")
}

// readOriginal returns a path of the user's project that a check has opened in place of its copy, if the command changes a file in that
// folder. Python opens only __pycache__/app.pyc for app.py.
func (s *fileSweep) readOriginal(opened map[string]int) string {
	for _, path := range slices.Sorted(maps.Keys(opened)) {
		copied := s.space.current(path)
		if _, hasOpenedCopy := opened[copied]; hasOpenedCopy {
			continue
		}
		for name := range s.versions.fresh {
			changed := s.space.pathOf(name)
			if path == changed || confine.Contains(filepath.Join(filepath.Dir(changed), "__pycache__"), path) {
				return path
			}
		}
	}
	return ""
}
