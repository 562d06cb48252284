package crashcommand

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/hook/filecall"
)

// rerun is the evidence of a second run, on the files that a fault has left.
type rerun struct {
	hasFailed, hasHung bool
	lock               string // the leftover lock that it has named, if it has changed nothing

	before      changes
	states      []fileState
	wrongModes  map[string]string
	hadProgress bool // the first run had finished some file, so the second may rightly leave another result
}

// learnRerun follows an undisturbed run. It finds out whether the command can run twice.
func (s *fileSweep) learnRerun(ctx context.Context) error {
	if len(s.report.Servers) > 0 {
		s.report.note("the command was not run again after each fault, because an allowed server keeps its changes")
		return nil
	}
	x := newExecution(s.space, Point{})
	if err := x.run(ctx, s.space.command, s.limits); err != nil {
		return err
	}
	s.report.addContacts(x)
	if x.hasHung || len(x.Violations) > 0 || !x.hasSucceeded() && x.Status != s.baseline.Status {
		s.report.note("the command was not run again after each fault, because a second run fails without one (%s)", x.ending())
		return nil
	}
	s.tolerated = withNew(s.tolerated, x.Refused...)
	s.secondEnding = x.Status
	s.report.Reruns = true
	var err error
	s.versions.twice, err = s.space.judgedChanges()
	for name := range s.versions.modes {
		if mode, isFile := modeAt(s.space.currentPath(name)); isFile {
			s.versions.modes[name] = withNew(s.versions.modes[name], mode)
		}
	}
	return err
}

// runAgain follows the run of a point, and its check.
func (s *fileSweep) runAgain(ctx context.Context, p *Point, first *execution, l limits) (err error) {
	r := &rerun{}
	if r.before, err = s.space.judgedChanges(); err != nil {
		return err
	}
	leftovers := s.leftovers(first)
	if slices.ContainsFunc(s.report.Points, func(p Point) bool { return p.rerun != nil && p.rerun.hasHung }) {
		l.total = min(l.total, l.afterFault) // waiting that long again would use up the sweep's time
	}
	x := newExecution(s.space, Point{})
	if err := x.run(ctx, s.space.command, l); err != nil {
		return err
	}
	after, err := s.space.judgedChanges()
	if err != nil {
		return err
	}
	r.hasHung = x.hasHung
	r.hasFailed = x.hasHung || x.Status != s.baseline.Status && x.Status != s.secondEnding
	if maps.Equal(r.before, after) {
		r.lock = namedLock(leftovers, x.Output)
	}
	if s.task.Check == "" {
		r.states = statesOf(s.space, s.versions, after, x.files)
		r.wrongModes = wrongModes(s.space, s.versions, after, true)
	}
	for name, content := range r.before {
		fresh, isResult := s.versions.fresh[name]
		r.hadProgress = r.hadProgress || isResult && (content == fresh || s.versions.old(name).Exists || s.versions.varies(name))
	}
	p.rerun = r
	s.observeRerun(p, x)
	return nil
}

// leftovers returns the files and folders that a run has created and left, unlike an undisturbed one.
func (s *fileSweep) leftovers(x *execution) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(x.created)) {
		if !s.versions.fresh[name].Exists && exists(s.space.currentPath(name)) {
			names = append(names, name)
		}
	}
	return names
}

func createsName(call string) bool {
	return slices.Contains([]string{filecall.Create, filecall.Mkdir, filecall.Link, filecall.Rename}, call)
}

var (
	lockWord   = regexp.MustCompile(`(?i)(^|[^bc])lock|\blck\b|\.pid\b`)
	lockSuffix = regexp.MustCompile(`(?i)[._-](lock|lck|pid)$`)
)

// namedLock returns the leftover that some output names as a lock, or "". git names settings.lock as "could not lock config file settings".
func namedLock(leftovers, output []string) string {
	text := strings.Join(output, "\n")
	for _, name := range leftovers {
		stem := lockSuffix.ReplaceAllString(filepath.Base(name), "")
		if strings.Contains(text, cmp.Or(stem, filepath.Base(name))) && lockWord.MatchString(text) {
			return name
		}
	}
	return ""
}

// spoiled returns the files that a second run has not brought to a result of undisturbed runs.
func (r *rerun) spoiled(v *versions) (all []fileState) {
	for _, f := range r.states {
		fresh := v.contentIn(v.fresh, f.name)
		twice := v.contentIn(v.twice, f.name)
		if !fresh.Exists || !twice.Exists || v.sporadic[f.name] || f.now == twice || slices.Contains(v.finalsOf(f.name), f.now) {
			continue
		}
		isStable := twice == fresh && !v.varies(f.name)
		isAsLeft := f.now == v.contentIn(r.before, f.name)
		if f.now.Size == 0 || f.now == f.old || isStable && (isAsLeft || !r.hadProgress) {
			all = append(all, f)
		}
	}
	return all
}
