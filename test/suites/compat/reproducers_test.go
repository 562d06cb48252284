//go:build e2e

package compat_test

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// describeNotes returns a folder with the release's notes.yaml, an application with a login. With bug=forgets, a restart loses its data.
func describeNotes(t *testing.T, old programs) string {
	t.Helper()
	dir := t.TempDir()
	copyTestData(t, old, "notes*.*", dir)
	return dir
}

// copyReproducer saves the first reproducer of the stored campaign as bug.yaml, and returns its text.
func copyReproducer(t *testing.T, dir string) string {
	t.Helper()
	file := readFile(t, glob(t, dir, folder+"/reproducers/*.yaml")[0])
	writeFile(t, filepath.Join(dir, "bug.yaml"), file)
	return file
}

// checkProofOfFix requires that ten cycles prove the fix of a bug that fails each time.
func checkProofOfFix(t *testing.T, old, current programs) {
	dir := describeLedger(t)
	old.record(t, dir, failed, "run", "--system", "ledger.yaml", "--settle-timeout", "3s", "--fault", "power_cut(down=20ms)")
	measured := regexp.MustCompile(`(?m)^(cycles|failed): .*`).ReplaceAllString(copyReproducer(t, dir), "$1: 10")
	writeFile(t, filepath.Join(dir, "bug.yaml"), measured)
	got := at(current.ask(t, dir, passed, "replay bug.yaml --set habit=careful --cycles 10"), "replay")
	if at(got, "outcome") != "fixed" || at(got, "passed") != 10.0 || at(got, "varied") == nil {
		t.Errorf("want ten passes, and varied ones on top: %v", got)
	}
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
	copyReproducer(t, dir)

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
