//go:build e2e

package compat_test

import (
	"testing"
)

// sample is a check whose part for the release comes first. So its files can be checked in, and opened without that release.
type sample struct {
	name string
	// write lets the release store some files.
	write func(t *testing.T, old programs) written
	// open runs for each change, so it takes seconds. It has neither the programs nor the source of the release.
	open func(t *testing.T, current programs, w written)
	// rerun has the checks that take longer, or that need the programs or the source of the release. It may be nil.
	rerun func(t *testing.T, current programs, w written)
}

// samples returns those that a release can write. The names are those of their tests and of their files in testdata/releases.
func samples(r release) []sample {
	all := []sample{migrationsSample(), sqliteSample(), passedSample(), failedSample(), interruptedSample()}
	if r == newestRelease() { // its manual is the contract
		all = append(all, manualSample())
	}
	if r.hasReproducers {
		all = append(all, notesSample("login", "notes.yaml"), notesSample("drivers", "notes_driven.yaml"),
			coordinatorSample("watches", "watch"), coordinatorSample("locks", "lock"), plainLabSample())
	}
	if r.hasChains {
		all = append(all, chainSample(), archiveSample())
	}
	if r.hasRequests {
		all = append(all, commandResultSample())
	}
	if r.hasRoles {
		all = append(all, guiltyRequestSample(), listedDifferenceSample(r), failedDifferenceSample(),
			sweepSample("command_problems", saveInPlace, saveSafely),
			sweepSample("migration_result", migrateInSteps, migrateAtOnce, "--system", "postgres", "--fault", "kill"))
	}
	if r.hasRaces {
		all = append(all, damageSample(), raceSample(), duplicateSample(), suiteSample(), interruptedSearchSample())
	}
	return all
}

// check runs all parts of a sample with a release that was built. With the flag -store, it also replaces the sample's checked-in files.
func (s sample) check(t *testing.T, r release, old, current programs) {
	w := s.write(t, old)
	w.release = r
	if *store {
		pack(t, w, old, storedFile(r, s))
	}
	s.open(t, current, w)
	if s.rerun != nil {
		s.rerun(t, current, w)
	}
}

// written is a folder with the files of a release, and the output of that release about them.
type written struct {
	Dir     string             `json:"dir"`
	Printed map[string]printed `json:"printed"` // by a name that the sample chooses
	release release
}

// printed is the result of a command of a release.
type printed struct {
	Status int    `json:"status"`
	Stdout string `json:"stdout"`
}

func newWritten(dir string) written { return written{Dir: dir, Printed: map[string]printed{}} }

// keep runs chaosctl in the folder, and adds its result under a name.
func (w written) keep(t *testing.T, old programs, name string, args ...string) {
	t.Helper()
	r := old.run(t, w.Dir, "chaosctl", args...)
	w.Printed[name] = printed{r.status, r.stdout}
}

// keepValue adds a value that the test has collected from the release.
func (w written) keepValue(t *testing.T, name string, value any) {
	t.Helper()
	w.Printed[name] = printed{Stdout: encode(t, value)}
}

// result returns what keep has added.
func (w written) result(t *testing.T, name string) printed {
	t.Helper()
	result, exists := w.Printed[name]
	if !exists {
		t.Fatalf("the files of %s lack the output %q: store them again, as docs/contributing/releasing.md says", w.release.commit, name)
	}
	return result
}

// value decodes the JSON that keep or keepValue has added.
func (w written) value(t *testing.T, name string) any {
	t.Helper()
	return decode(t, w.result(t, name).Stdout)
}
