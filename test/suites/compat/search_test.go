//go:build e2e

package compat_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// checkSearch opens a short search, and replays one of its schedules. So few cycles need not exercise every guarantee.
func checkSearch(t *testing.T, old, current programs) {
	dir := t.TempDir()
	search := old.run(t, dir, "chaosctl", old.campaign(t, dir, "run", "--cycles", "2", "--parallel", "1", "--nodes", "3", "--writes", "100")...)
	if search.status != passed && search.status != inconclusive {
		t.Fatalf("the search of the release: status %d\n%s%s", search.status, search.stderr, search.stdout)
	}
	checkFolder(t, old, current, dir, search.status)
	checkResume(t, current, dir, 2, search.status)

	line, _, _ := strings.Cut(readFile(t, filepath.Join(dir, folder, recordsFile)), "\n")
	stored := pick(t, decode(t, line), "cycle", "generated", "fault_spec")
	replay := current.run(t, dir, "chaosctl", "replay", folder, "--cycle", fmt.Sprint(stored["cycle"]), "--output", "jsonl")
	if replay.status != passed && replay.status != inconclusive {
		t.Fatalf("replay: status %d\n%s%s", replay.status, replay.stderr, replay.stdout)
	}
	line, _, _ = strings.Cut(replay.stdout, "\n")
	requireValues(t, "replay", stored, decode(t, line))
}

// checkProfile interrupts a search once it has stored a profile, from which this tree must then take its targets.
func checkProfile(t *testing.T, old, current programs) {
	needs.Namespaces(t)
	dir := t.TempDir()
	search := old.start(t, dir, "chaosctl", old.campaign(t, dir, "run", "--cycles", "3", "--parallel", "1", "--nodes", "3", "--writes", "100")...)
	waitFor(t, "a record with a profile", func() bool {
		records, _ := os.ReadFile(filepath.Join(dir, folder, recordsFile))
		return strings.Contains(string(records), `"profile":`) || search.hasEnded()
	})
	search.stop(t, syscall.SIGINT)
	line, _, _ := strings.Cut(readFile(t, filepath.Join(dir, folder, recordsFile)), "\n")
	var record metrics.Record
	if err := json.Unmarshal([]byte(line), &record); err != nil {
		t.Fatal(err)
	}
	read, _ := json.Marshal(record)
	requireValues(t, "record", pick(t, decode(t, line), "profile"), decode(t, string(read)))
	checkResume(t, current, dir, 3, passed, inconclusive)
	summary := decode(t, readFile(t, filepath.Join(dir, folder, "campaign-summary.json")))
	if seen := at(summary, "search", "targets", "seen"); seen == nil || fmt.Sprint(seen) == "0" {
		t.Errorf("the resumed search has %v targets", seen)
	}
}

// chainSample has a cycle whose rounds follow each other without settling.
func chainSample() sample {
	write := func(t *testing.T, old programs) written {
		const chain = "kill(down=20ms) then at once pause(for=300ms) then at once kill(down=20ms) with(burst=4)"
		dir := describeLedger(t)
		old.record(t, dir, passed, "run", "--system", "ledger.yaml", "--set", "habit=careful", "--settle-timeout", "3s", "--schedule", chain)
		return keepCampaign(t, old, dir, passed)
	}
	return sample{"chains", write, openCampaign, replayChain}
}

func replayChain(t *testing.T, current programs, w written) {
	dir := w.Dir
	stored := pick(t, decode(t, readFile(t, filepath.Join(dir, folder, recordsFile))), "fault_spec", "verdict")
	line, _, _ := strings.Cut(current.output(t, dir, passed, "chaosctl", "replay", folder, "--cycle", "1", "--output", "jsonl"), "\n")
	replayed := decode(t, line)
	requireValues(t, "replay", stored, replayed)
	if windows, _ := at(replayed, "fault_windows").([]any); len(windows) != 3 {
		t.Errorf("the replay has the faults %v, want three", windows)
	}
}
