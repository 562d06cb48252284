//go:build e2e

package compat_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// checkLossInChain requires that each reader still blames the unsynced file, whether or not the release has run trials.
func checkLossInChain(t *testing.T, old, current programs) {
	const chain = "pause(for=100ms) then at once power_cut(down=20ms) with(burst=8)"
	dir := describeLedger(t)
	old.record(t, dir, failed, "run", "--system", "ledger.yaml", "--settle-timeout", "1s", "--fault", chain)
	checkFolder(t, old, current, dir, failed)
	stored := storedSummary(t, dir)
	checked := at(current.ask(t, dir, failed, "check "+folder), 0, "summary")
	requireValues(t, "check", pick(t, stored, "broken_guarantees"), checked)
	failure := pick(t, at(stored, "failures", 0), "signature", "disk", "loss", "power_cut")
	requireValues(t, "check", failure, at(checked, "failures", 0))
	shown := current.run(t, dir, "chaosctl", "show", folder, "--cycle", "1", "--output", "json")
	requireValues(t, "show", failure, at(decode(t, shown.stdout), "failures", 0))

	texts := map[string]string{}
	for _, line := range []string{"show", "export --format markdown", "export --format junit"} {
		texts[line] = current.run(t, dir, "chaosctl", append(strings.Fields(line), folder)...).stdout
	}
	current.run(t, dir, "chaosctl", "report", "--out", "site", folder)
	for _, page := range glob(t, dir, "site/*/*/*.html") {
		texts[filepath.Base(page)] = readFile(t, page)
	}
	for reader, text := range texts {
		if !strings.Contains(text, "never synced") {
			t.Errorf("%s names no unsynced file:\n%.2000s", reader, text)
		}
	}
}
