//go:build e2e

package compat_test

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// checkPrintedEntries repeats the stored campaign with the entries that the release has printed. They must accept its failure.
func checkPrintedEntries(t *testing.T, current programs, dir string, run []string) {
	t.Helper()
	entries, _ := json.Marshal(at(storedSummary(t, dir), "failures", 0, "known_entries"))
	requireAccepted(t, current, dir, "known: "+string(entries), run)
}

// requireAccepted runs a campaign that fails without the given known entries.
func requireAccepted(t *testing.T, current programs, dir, entries string, run []string) {
	t.Helper()
	writeFile(t, filepath.Join(dir, "known.yaml"), entries)
	args := current.campaign(t, dir, slices.Concat(run[:1], strings.Fields("--known known.yaml --out new --output json"), run[1:])...)
	summary := decode(t, current.output(t, dir, inconclusive, "chaosctl", args...)) // known failures leave guarantees untested
	if got := at(summary, "failures", 0); at(got, "known") != true {
		t.Errorf("the entries %s do not accept %v", entries, got)
	}
}

// checkEarlyInvariant has an invariant that breaks before the fault. The entry of 0.6.0 names that fault, and that of 0.7.0 has "none".
func checkEarlyInvariant(t *testing.T, old, current programs) {
	description := strings.Replace(till, ". == 0", `"$acked | length < 20"`, 1)
	run := []string{"run", "--system", "till.yaml", "--writes", "30", "--fault", "after 2s pause(node=shop,for=100ms)"}
	dir := describeTill(t, description)
	old.record(t, dir, failed, run...)
	if entries, _ := json.Marshal(at(storedSummary(t, dir), "failures", 0, "known_entries")); strings.Contains(string(entries), "pause") {
		// That entry would also accept a bug that needs no fault. So it fails now, and the result prints its replacement.
		dir = describeTill(t, description+"known: "+string(entries))
		current.record(t, dir, failed, run...)
	}
	checkPrintedEntries(t, current, dir, run)

	// The releases disagree about this entry, and the campaign of each keeps its verdict.
	dir = describeTill(t, description+`known: [{signature: "invariant: charged_once", faults: [pause]}]`)
	released := old.run(t, dir, "chaosctl", old.campaign(t, dir, run...)...)
	checkFolder(t, old, current, dir, released.status)
}
