//go:build e2e

package compat_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/needs"
)

// describeShop returns a folder with the release's application on PostgreSQL, and with some lines more in its shop.yaml.
func describeShop(t *testing.T, old programs, lines string) string {
	t.Helper()
	needs.Namespaces(t)
	dir := t.TempDir()
	if err := gobuild.ProgramsOf(t.Context(), old.source, dir, "./test/sqlshop"); err != nil {
		t.Fatal(err)
	}
	description := readFile(t, filepath.Join(old.source, "test/sqlshop/postgres.yaml"))
	writeFile(t, filepath.Join(dir, "shop.yaml"), strings.ReplaceAll(description, "command: sqlshop", "command: ./sqlshop")+lines)
	return dir
}

func runAlone(bug, operation, request string) []string {
	schedule := fmt.Sprintf(`on operation %q drop_acks(request=%q,count=1,for=4s) with(burst=1)`, operation, request)
	return []string{"run", "--system", "shop.yaml", "--set", "bugs=" + bug, "--max-recovery", "3s", "--schedule", schedule}
}

// checkListedDifference has a difference in the database that the release has listed under a pass.
func checkListedDifference(t *testing.T, old, current programs) {
	dir := describeShop(t, old, "")
	old.record(t, dir, passed, runAlone("double_deposit", "deposit", "UPDATE accounts")...)
	checkFolder(t, old, current, dir, passed)
	stored := pick(t, at(storedSummary(t, dir), "database"), "compared", "differences")
	requireValues(t, "check", stored, at(current.ask(t, dir, passed, "check "+folder), 0, "summary", "database"))
	if text := current.output(t, dir, passed, "chaosctl", "check", folder); !strings.Contains(text, "deposit is done twice") {
		t.Errorf("check does not list the difference:\n%s", text)
	}
}

// checkFailedDifference has one that fails because of all_or_nothing.
func checkFailedDifference(t *testing.T, old, current programs) {
	dir := describeShop(t, old, "all_or_nothing: {except: [visits]}\n")
	run := runAlone("half_user", "signup", "INSERT INTO users")
	old.record(t, dir, failed, run...)
	checkFolder(t, old, current, dir, failed)
	requireSameFailures(t, current, dir, "signature", "title", "interruption", "request", "known_entries")
	copyReproducer(t, dir)
	requireSameFailureInReplay(t, current, dir)
	checkPrintedEntries(t, current, dir, run)
}

// checkSweep returns the check of a stored result of crash-points, whose command runs the script job.sh.
func checkSweep(broken, fixed string, flags ...string) func(*testing.T, programs, programs) {
	return func(t *testing.T, old, current programs) {
		needs.Namespaces(t)
		dir := t.TempDir()
		for name, text := range map[string]string{"job.sh": broken, "first": "old\n", "second": "old\n"} {
			writeFile(t, filepath.Join(dir, name), text)
		}
		sweep := slices.Concat([]string{"crash-points", "--out", t.TempDir(), "--seed", "1", "--output", "json"}, flags)
		command := []string{"--", "sh", "job.sh"}
		want := decode(t, old.output(t, dir, failed, "chaosctl", slices.Concat(sweep, command)...))
		stored := fmt.Sprint(at(want, "folder"))
		for _, line := range []string{"show", "check", "verify"} {
			ask := func(p programs) result { return p.run(t, dir, "chaosctl", line, stored, "--output", "json") }
			released, got := ask(old), ask(current)
			if got.status != released.status {
				t.Errorf("%s: status %d, want %d\n%s", line, got.status, released.status, got.stderr)
			}
			requireValues(t, line, decode(t, released.stdout), decode(t, got.stdout), "written_by")
		}

		var entries []map[string]any
		problems, _ := at(want, "problems").([]any)
		for _, problem := range problems {
			entries = append(entries, map[string]any{"signature": at(problem, "signature")})
		}
		text, _ := json.Marshal(entries)
		known := filepath.Join(t.TempDir(), "known.yaml")
		writeFile(t, known, "known: "+string(text))
		withKnown := slices.Concat(sweep, []string{"--known", known}, command)
		if got := current.run(t, dir, "chaosctl", withKnown...); got.status == failed || at(decode(t, got.stdout), "known_failed") == nil {
			t.Errorf("the entries %s do not accept the failure: %.2000s", text, got.stdout)
		}

		requireAll(t, "replay", fields(want), fields(current.ask(t, dir, failed, "replay "+stored)))
		writeFile(t, filepath.Join(dir, "job.sh"), fixed)
		if got := at(current.ask(t, dir, passed, "replay "+stored), "summary"); !strings.HasPrefix(fmt.Sprint(got), "fixed") {
			t.Errorf("after the fix: %v", got)
		}
	}
}

// The scripts for checkSweep.
const (
	saveInPlace = "for f in first second; do echo new >$f; done"
	saveSafely  = "for f in first second; do echo new >$f.tmp && sync $f.tmp && mv $f.tmp $f && sync . || exit; done"

	migrateInSteps = `psql -qX -U postgres -v ON_ERROR_STOP=1 -c 'CREATE TABLE t (n int)' -c 'CREATE INDEX i ON t (n)'`
	migrateAtOnce  = migrateInSteps + " -1"
)
