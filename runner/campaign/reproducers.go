package campaign

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

// knownPrefix begins the file name of a known failure, because a new loss may have the same signature.
const knownPrefix = "known-"

func reproducerPath(dir string, r metrics.Record, s metrics.Symptom) string {
	name := reproducer.Name(s.ID())
	if metrics.IsKnown(r, s) {
		name = knownPrefix + name
	}
	return filepath.Join(dir, reports.ReproducersFolder, name)
}

// addReproducers gives each failure of a summary its file. A problem becomes a note, because the verdict stands without the files.
func addReproducers(p *Plan, s *metrics.Summary) {
	hasFailed := false
	for i, failed := range s.Failures {
		if failed.Verdict != metrics.Fail {
			continue
		}
		hasFailed = true
		path, err := reproducerFor(p, s, failed)
		if err != nil {
			s.Notes = append(s.Notes, fmt.Sprintf("cycle %d has no reproducer: %v", failed.Cycle, err))
			continue
		}
		s.Failures[i].Reproducer = path
		file, _ := reproducer.Read(path) // replay names a mistake
		s.Failures[i].Needs = file.Needs
	}
	if !hasFailed {
		return
	}
	if err := storeInputs(p); err != nil {
		s.Notes = append(s.Notes, fmt.Sprintf("a replay may not notice a change of the service: %v", err))
	}
}

// reproducerFor returns the file that has brought a failure back, or that the search has reduced. Otherwise it writes one.
func reproducerFor(p *Plan, s *metrics.Summary, failed metrics.Failure) (path string, err error) {
	if p.replayed.file != "" && p.Repeat.ID().Is(failed.ID(), failure.Alike) {
		return p.replayed.file, nil
	}
	for _, r := range s.Regressions {
		if r.Outcome == metrics.SameFailure && r.Signature.Matches(failed.Signature) {
			path := filepath.Join(cmp.Or(p.replayed.folder, p.Service.Regressions), r.Reproducer)
			test, _ := reproducer.Read(path) // it has just run
			if test.ID().Is(failed.ID(), failure.Alike|failure.OtherSignature) {
				return path, nil
			}
		}
	}
	record, symptom, isFound := exampleOf(p, failed)
	if !isFound {
		return "", ErrNoFailure
	}
	f, err := newFailure(p, record, symptom)
	if err != nil {
		return "", err
	}
	stored, err := reproducer.Read(f.File.Path)
	hasRecurred := stored.Failed > 1
	if err == nil && (stored.FoundIn == f.File.FoundIn || hasRecurred && !isHarsher(p, stored, record)) {
		return stored.Path, nil
	}
	return f.File.Path, f.write(p)
}

// isHarsher reports whether a reproducer still has a kind of fault that makes its cycle harsher than the example of its failure.
func isHarsher(p *Plan, stored reproducer.File, example metrics.Record) bool {
	kinds := neededKinds(p, stored)
	for r, err := range reports.Records(p.Dir) {
		if err != nil || origin(p, r) != stored.FoundIn {
			continue
		}
		return slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool {
			isNeeded := kinds == nil || slices.Contains(kinds, faultexpr.Read(w.Fault).Kind)
			return isNeeded && harshness.Of(w) > harshness.Of(example.FaultWindows...)
		})
	}
	return false
}

// neededKinds returns the kinds of faults with which the reproducer of a search has failed again, or none.
func neededKinds(p *Plan, file reproducer.File) (kinds []string) {
	if p.Search == nil || file.Failed < 2 || len(file.Before) > 0 {
		return nil
	}
	s, _ := schedule.Parse(p.Registry.Faults, file.Schedule) // replay names a mistake
	for _, f := range s.Faults() {
		kinds = append(kinds, metrics.KindsIn(f.String())...)
	}
	return kinds
}
