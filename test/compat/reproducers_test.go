package compat_test

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
)

// describeNotes returns a folder with the release's notes.yaml, an application with a login. With bug=forgets, a restart loses its data.
func describeNotes(t *testing.T, old programs) string {
	t.Helper()
	dir := t.TempDir()
	for _, file := range glob(t, old.source, "test/e2e/testdata/notes*.*") {
		writeFile(t, filepath.Join(dir, filepath.Base(file)), readFile(t, file))
	}
	return dir
}

// checkReproducers uses a failure of the release as a reproducer, a regression test and a known failure.
func checkReproducers(t *testing.T, old, current programs) {
	dir := describeNotes(t, old)
	// The invariant is broken for good, so each failed cycle waits for these limits.
	const broken = "run --system notes.yaml --set bug=forgets --writes 20 --settle-timeout 2s --max-recovery 5s"
	const killed = broken + " --fault kill(node=web)"
	summaryOf := func(t *testing.T, status int, line string) any {
		return decode(t, current.output(t, dir, status, "chaosctl", strings.Fields(line+" --output json")...))
	}
	old.record(t, dir, failed, strings.Fields(killed)...)
	checkFolder(t, old, current, dir, failed)
	writeFile(t, filepath.Join(dir, "bug.yaml"), readFile(t, glob(t, dir, folder+"/reproducers/*.yaml")[0]))

	t.Run("replay", func(t *testing.T) {
		if got := at(summaryOf(t, failed, "replay bug.yaml"), "replay"); at(got, "outcome") != "same_failure" {
			t.Errorf("with the bug: %v", got)
		}
		if got := at(summaryOf(t, inconclusive, "replay bug.yaml --set bug=none --cycles 1"), "replay"); at(got, "outcome") != "unproven" {
			t.Errorf("one cycle after the fix: %v", got)
		}
	})
	t.Run("known", func(t *testing.T) {
		stored := decode(t, readFile(t, filepath.Join(dir, folder, "campaign-summary.json")))
		entries, _ := json.Marshal(at(stored, "failures", 0, "known_entries"))
		accepted := describeNotes(t, old)
		for _, into := range []string{dir, accepted} {
			writeFile(t, filepath.Join(into, "known.yaml"), "known: "+string(entries))
		}
		const known = killed + " --fault none --cycles 1 --known known.yaml"
		released := old.run(t, accepted, "chaosctl", old.campaign(t, accepted, strings.Fields(known)...)...)
		if released.status != passed && released.status != inconclusive { // known failures leave guarantees untested
			t.Fatalf("the release with its known failure: status %d\n%s%s", released.status, released.stderr, released.stdout)
		}
		checkFolder(t, old, current, accepted, released.status)
		if got := at(summaryOf(t, released.status, known), "failures", 0); at(got, "known") != true {
			t.Errorf("the entry %s does not accept %v", entries, got)
		}
	})
	t.Run("regressions", func(t *testing.T) {
		description := filepath.Join(dir, "notes.yaml")
		writeFile(t, description, readFile(t, description)+"regressions: "+folder+"/reproducers\n")
		got := at(summaryOf(t, failed, broken+" --cycles 3 --parallel 1 --fail-fast"), "regressions", 0)
		if at(got, "outcome") != "same_failure" {
			t.Errorf("the regression test: %v", got)
		}
	})
}
