//go:build e2e

package compat_test

import (
	"fmt"
	"html"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/runner/reproducer"
)

// keepCampaign returns a folder with a campaign that has the given status, and what the release prints about it.
func keepCampaign(t *testing.T, old programs, dir string, status int) written {
	t.Helper()
	w := newWritten(dir)
	w.Printed["check"] = printed{status, old.output(t, dir, status, "chaosctl", "check", "--output", "json", folder)}
	w.keep(t, old, "check --verbose", "check", "--verbose", folder)
	w.keep(t, old, "show", "show", "--output", "json", folder)
	return w
}

// openCampaign is checkFolder for the result of keepCampaign.
func openCampaign(t *testing.T, current programs, w written) {
	t.Helper()
	status := w.result(t, "check").Status
	checked := requireOutcome(t, current, w.Dir, status, at(w.value(t, "check"), 0))
	if !w.release.hasStoredFiles { // earlier releases have had other names
		return
	}
	released := at(w.value(t, "check"), 0, "summary")
	requireValues(t, "check", evidence(released), at(checked, "summary"))
	if status != failed {
		return
	}
	shown := current.run(t, w.Dir, "chaosctl", "show", "--output", "json", folder)
	requireValues(t, "show", evidence(pick(t, w.value(t, "show"), "failures")), decode(t, shown.stdout))
	verbose := current.output(t, w.Dir, failed, "chaosctl", "check", "--verbose", folder)
	if got, want := knownBlock(t, verbose), knownBlock(t, w.result(t, "check --verbose").Stdout); got != want {
		t.Errorf("check prints the entries\n%s\nbut the release has printed\n%s", got, want)
	}
	for _, failure := range pick(t, released, "failures")["failures"].([]any) {
		requireTitle(t, current, w.Dir, fmt.Sprint(at(failure, "title")))
		requireReproducer(t, current, w.Dir, failure)
	}
}

// evidence returns the parts of a summary that name its failures and differences. Users have copied those into their own files.
func evidence(summary any) map[string]any {
	parts := pickPresent(summary, "broken_guarantees", "database", "races")
	if failures, ok := at(summary, "failures").([]any); ok {
		var names []any
		for _, failure := range failures {
			names = append(names, pickPresent(failure, "signature", "title", "checker", "request", "interruption", "known_entries"))
		}
		parts["failures"] = names
	}
	return parts
}

// pickPresent is pick for fields that may be absent.
func pickPresent(object any, names ...string) map[string]any {
	picked := map[string]any{}
	for _, name := range names {
		if value := at(object, name); value != nil {
			picked[name] = value
		}
	}
	return picked
}

// knownBlock returns the lines of a result that a user pastes to accept its failures.
func knownBlock(t *testing.T, result string) string {
	t.Helper()
	const head = "known:\n"
	_, rest, _ := strings.Cut(result, "\n"+head)
	block := head
	for line := range strings.Lines(rest) {
		if !strings.HasPrefix(line, " ") {
			break
		}
		block += line
	}
	if block == head {
		t.Fatalf("the result has no known entry:\n%s", result)
	}
	return block
}

// requireTitle looks for the title of a failure in each format, which may have wrapped or escaped it.
func requireTitle(t *testing.T, current programs, dir, title string) {
	t.Helper()
	site := t.TempDir()
	current.run(t, dir, "chaosctl", "report", "--out", site, folder)
	texts := map[string]string{"report": readFile(t, filepath.Join(site, folder, "index.html"))}
	for _, line := range []string{"show", "export --format junit", "export --format markdown"} {
		texts[line] = current.run(t, dir, "chaosctl", append(strings.Fields(line), folder)...).stdout
	}
	for line, text := range texts {
		plain := strings.Join(strings.Fields(strings.ReplaceAll(html.UnescapeString(text), `\`, "")), " ")
		if !strings.Contains(plain, title) {
			t.Errorf("%s lacks the title %q:\n%.2000s", line, title, text)
		}
	}
}

// requireReproducer requires that the reproducer of a failure opens with its names, and that its schedule is still valid.
func requireReproducer(t *testing.T, current programs, dir string, failure any) {
	t.Helper()
	name := filepath.Base(fmt.Sprint(at(failure, "reproducer")))
	file, err := reproducer.Read(filepath.Join(dir, folder, "reproducers", name))
	if err != nil {
		t.Fatal(err)
	}
	read := map[string]any{"signature": string(file.Signature), "title": file.Title, "checker": file.Checker}
	requireValues(t, name, pick(t, failure, "signature", "title", "checker"), read)
	if file.System.Set["test_command"] != "" { // plan takes no test suite, so only a replay can parse this schedule
		return
	}
	plan := []string{"plan", "--fault", file.Schedule}
	if description := file.System.Description.Path; description != "" {
		plan = append(plan, "--system", description)
	}
	current.output(t, dir, 0, "chaosctl", plan...)
}
