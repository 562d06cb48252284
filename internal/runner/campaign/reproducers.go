package campaign

import (
	"fmt"
	"path/filepath"

	"chaosctl/internal/runner/repeat"
	"chaosctl/internal/runner/reproducer"
	"chaosctl/metrics"
	"chaosctl/reports"
)

// knownPrefix begins the file name of a known failure, because a new loss may have the same signature.
const knownPrefix = "known-"

func reproducerPath(dir string, r metrics.Record, s metrics.Symptom) string {
	name := reproducer.Name(s.Signature)
	if isKnown(r, s) {
		name = knownPrefix + name
	}
	return filepath.Join(dir, reports.ReproducersFolder, name)
}

// addReproducers gives each failure of a summary its file. A problem becomes a note, because the verdict stands without the files.
func addReproducers(p *Plan, s *metrics.Summary) {
	hasFailed := false
	for i, failure := range s.Failures {
		if failure.Verdict != metrics.Fail {
			continue
		}
		hasFailed = true
		path, err := reproducerFor(p, s, failure)
		if err != nil {
			s.Notes = append(s.Notes, fmt.Sprintf("cycle %d has no reproducer: %v", failure.Cycle, err))
			continue
		}
		s.Failures[i].Reproducer = path
		s.Failures[i].Entries = narrowed(failure.Entries, neededKinds(p, path))
	}
	if !hasFailed {
		return
	}
	if err := storeInputs(p); err != nil {
		s.Notes = append(s.Notes, fmt.Sprintf("a replay may not notice a change of the service: %v", err))
	}
}

// reproducerFor returns the file that has brought a failure back, or that the search has reduced. Otherwise it writes one.
func reproducerFor(p *Plan, s *metrics.Summary, failure metrics.Failure) (path string, err error) {
	if p.replayed.file != "" && p.Repeat.Signature.Matches(failure.Signature) {
		return p.replayed.file, nil
	}
	for _, r := range s.Regressions {
		if r.Outcome == metrics.SameFailure && r.Signature.Matches(failure.Signature) {
			return filepath.Join(p.Service.Regressions, r.Reproducer), nil
		}
	}
	record := recordOf(p.Dir, failure.Schedule, failure.Cycle)
	symptom, isFound := repeat.Find(record, failure.Signature)
	if !isFound {
		return "", ErrNoFailure
	}
	f, err := newFailure(p, record, symptom)
	if err != nil {
		return "", err
	}
	stored, err := reproducer.Read(f.File.Path)
	if hasRecurred := stored.Failed > 1; err == nil && (hasRecurred || stored.FoundIn == f.File.FoundIn) {
		return stored.Path, nil
	}
	return f.File.Path, f.File.Write()
}
