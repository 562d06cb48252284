//go:build e2e

package compat_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// The scripts for sweepSample.
const (
	saveInPlace = "for f in first second; do echo new >$f; done"
	saveSafely  = "for f in first second; do echo new >$f.tmp && sync $f.tmp && mv $f.tmp $f && sync . || exit; done"

	migrateInSteps = `psql -qX -U postgres -v ON_ERROR_STOP=1 -c 'CREATE TABLE t (n int)' -c 'CREATE INDEX i ON t (n)'`
	migrateAtOnce  = migrateInSteps + " -1"
)

// sweepJob returns the arguments of crash-points for the script job.sh.
func sweepJob(out string, flags ...string) []string {
	return slices.Concat([]string{"crash-points", "--out", out, "--seed", "1", "--output", "json"}, flags, []string{"--", "sh", "job.sh"})
}

// jobFolder returns the folder in which the script runs. The results lie beside it, because all its files count as data.
func jobFolder(w written) string { return filepath.Join(w.Dir, "job") }

// resultFolder returns the folder in which the release has stored the result of the script.
func resultFolder(t *testing.T, w written) string {
	t.Helper()
	return fmt.Sprint(at(w.value(t, "crash-points"), "folder"))
}

// writeCommandResult lets the release fail the script job.sh among some files, and keeps the output of some readers of that result.
func writeCommandResult(t *testing.T, old programs, files map[string]string, readers []string, flags ...string) written {
	t.Helper()
	needs.Namespaces(t)
	w := newWritten(t.TempDir())
	for name, text := range files {
		writeFile(t, filepath.Join(jobFolder(w), name), text)
	}
	sweep := sweepJob(filepath.Join(w.Dir, "results"), flags...)
	w.Printed["crash-points"] = printed{failed, old.output(t, jobFolder(w), failed, "chaosctl", sweep...)}
	for _, line := range readers {
		w.keep(t, old, line, append(strings.Fields(line), resultFolder(t, w))...)
	}
	return w
}

// replayCommand requires that a result fails again, and passes with the fixed script. It returns the result of that pass.
func replayCommand(t *testing.T, current programs, w written, fixed string) any {
	t.Helper()
	replay := "replay " + resultFolder(t, w)
	requireAll(t, "replay", fields(w.value(t, "crash-points")), fields(current.ask(t, jobFolder(w), failed, replay)))
	writeFile(t, filepath.Join(jobFolder(w), "job.sh"), fixed)
	return current.ask(t, jobFolder(w), passed, replay)
}

// commandResultSample opens and replays the crash points of a script that overwrites a file, and then proves its fix.
func commandResultSample() sample {
	const showJSON = "show --output json"
	readers := []string{"show", "check", "verify", "export --format junit", "export --format markdown"}
	write := func(t *testing.T, old programs) written {
		files := map[string]string{"settings": "old\n", "job.sh": "echo new >settings\n"}
		return writeCommandResult(t, old, files, append(readers, showJSON))
	}
	open := func(t *testing.T, current programs, w written) {
		stored := resultFolder(t, w)
		for _, line := range readers {
			out := current.output(t, w.Dir, w.result(t, line).Status, "chaosctl", append(strings.Fields(line), stored)...)
			if !strings.Contains(out, "settings") {
				t.Errorf("%s does not name the damaged file:\n%s", line, out)
			}
		}
		shown := current.run(t, w.Dir, "chaosctl", append(strings.Fields(showJSON), stored)...)
		requireValues(t, "show", w.value(t, showJSON), decode(t, shown.stdout))
		replayCommand(t, current, w, "echo new >next && sync next && mv next settings && sync .\n")
	}
	return sample{name: "command_result", write: write, open: open}
}

// sweepSample has a result of crash-points with the problems of a script.
func sweepSample(name, broken, fixed string, flags ...string) sample {
	readers := []string{"show --output json", "check --output json", "verify --output json"}
	write := func(t *testing.T, old programs) written {
		return writeCommandResult(t, old, map[string]string{"job.sh": broken, "first": "old\n", "second": "old\n"}, readers, flags...)
	}
	open := func(t *testing.T, current programs, w written) {
		for _, line := range readers {
			got := current.output(t, w.Dir, w.result(t, line).Status, "chaosctl", append(strings.Fields(line), resultFolder(t, w))...)
			requireValues(t, line, w.value(t, line), decode(t, got), "written_by", "format") // Both describe the program that prints.
		}
	}
	rerun := func(t *testing.T, current programs, w written) {
		var entries []map[string]any
		problems, _ := at(w.value(t, "crash-points"), "problems").([]any)
		for _, problem := range problems {
			entries = append(entries, map[string]any{"signature": at(problem, "signature")})
		}
		known := filepath.Join(t.TempDir(), "known.yaml")
		writeFile(t, known, "known: "+encode(t, entries))
		withKnown := sweepJob(t.TempDir(), slices.Concat(flags, []string{"--known", known})...)
		if got := current.run(t, jobFolder(w), "chaosctl", withKnown...); got.status == failed || at(decode(t, got.stdout), "known_failed") == nil {
			t.Errorf("the entries %v do not accept the failure: %.2000s", entries, got.stdout)
		}
		if got := at(replayCommand(t, current, w, fixed), "summary"); !strings.HasPrefix(fmt.Sprint(got), "fixed") {
			t.Errorf("after the fix: %v", got)
		}
	}
	return sample{name, write, open, rerun}
}
