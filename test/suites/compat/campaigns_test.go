//go:build e2e

package compat_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/support/needs"
)

// Exit status of chaosctl.
const (
	passed       = 0
	failed       = 1
	inconclusive = 3
)

const (
	folder      = "runs/old" // of the campaign in the directory of a test
	recordsFile = "chaos-report.jsonl"
)

// pausePeer leaves a quorum, and lasts long enough to meet writes on a busy machine.
const pausePeer = "pause(node=2,for=2s)"

// campaign returns the arguments of a command for one cycle, with limits that a busy machine meets. The given flags replace these.
func (p programs) campaign(t *testing.T, dir string, args ...string) []string {
	t.Helper()
	all := []string{args[0], "--id", "old", "--seed", "1", "--quiet"}
	help := p.output(t, dir, 0, "chaosctl", "help", args[0])
	for _, flag := range [][]string{{"--cycles", "1"}, {"--quorum-timeout", "5s"}, {"--settle-timeout", "1m"}, {"--max-recovery", "1m"}} {
		if strings.Contains(help, flag[0]) && !slices.Contains(args, flag[0]) {
			all = append(all, flag...)
		}
	}
	return append(all, args[1:]...)
}

// record stores a campaign, which must end with the given exit status.
func (p programs) record(t *testing.T, dir string, status int, args ...string) {
	t.Helper()
	p.output(t, dir, status, "chaosctl", p.campaign(t, dir, args...)...)
}

func passedSample() sample {
	write := func(t *testing.T, old programs) written {
		needs.Namespaces(t)
		dir := t.TempDir()
		old.record(t, dir, passed, "run", "--fault", "kill_primary_mid_write", "--fault", "partition(nodes=2,for=2s)", "--workload", "mixed")
		return keepCampaign(t, old, dir, passed)
	}
	open := func(t *testing.T, current programs, w written) {
		openCampaign(t, current, w)
		checkResume(t, current, w.Dir, 2, passed)
	}
	return sample{name: "passed_campaign", write: write, open: open}
}

// linkBrokenServer gives a folder a server that truncates values, unless it has one. It returns its path.
func linkBrokenServer(t *testing.T, p programs, dir string) string {
	t.Helper()
	broken := filepath.Join(dir, "tinyserver-truncate")
	if err := os.Link(filepath.Join(p.bin, "tinyserver"), broken); err != nil && !errors.Is(err, os.ErrExist) {
		t.Fatal(err)
	}
	return broken
}

func failedSample() sample {
	write := func(t *testing.T, old programs) written {
		dir := t.TempDir()
		broken := linkBrokenServer(t, old, dir)
		// The server truncates by its count of stored rows. Concurrent writes see the same count, so all of them may stay whole.
		old.record(t, dir, failed, "run", "--bin", broken, "--fault", "pause(node=2)", "--concurrency", "1", "--settle-timeout", "2s")
		return keepCampaign(t, old, dir, failed)
	}
	open := func(t *testing.T, current programs, w written) {
		linkBrokenServer(t, current, w.Dir) // checked-in files have no programs
		openCampaign(t, current, w)
		checkForgedPass(t, current, w.Dir)
		checkResume(t, current, w.Dir, 1, failed)
		checkGuarantees(t, "replay", current.ask(t, w.Dir, failed, "replay "+folder+" --cycle 1"))
	}
	return sample{name: "failed_campaign", write: write, open: open}
}

// checkForgedPass requires that the history refutes a copy of a failed campaign whose record and summary claim a pass.
func checkForgedPass(t *testing.T, current programs, dir string) {
	t.Helper()
	forged := filepath.Join(dir, "forged")
	if err := os.CopyFS(forged, os.DirFS(filepath.Join(dir, folder))); err != nil {
		t.Fatal(err)
	}
	forger := strings.NewReplacer(`:"fail"`, `:"pass"`, `: "fail"`, `: "pass"`, `"overall_pass": false`, `"overall_pass": true`)
	for _, name := range []string{recordsFile, "campaign-summary.json"} {
		path := filepath.Join(forged, name)
		writeFile(t, path, forger.Replace(readFile(t, path)))
	}
	current.output(t, dir, failed, "chaosctl", "verify", forged)
}

func interruptedSample() sample {
	write := func(t *testing.T, old programs) written {
		dir := t.TempDir()
		campaign := old.start(t, dir, "chaosctl", old.campaign(t, dir, "run", "--fault", "pause(node=2,for=1s)", "--cycles", "3")...)
		waitFor(t, "the first record", func() bool {
			records, _ := os.ReadFile(filepath.Join(dir, folder, recordsFile))
			return len(records) > 0 || campaign.hasEnded()
		})
		campaign.stop(t, syscall.SIGINT)
		return newWritten(dir)
	}
	open := func(t *testing.T, current programs, w written) {
		checkResume(t, current, w.Dir, 3, passed, inconclusive) // load can leave a new cycle without evidence
	}
	return sample{name: "interrupted_campaign", write: write, open: open}
}

func checkReleaseGate(t *testing.T, old, current programs) {
	dir := t.TempDir()
	old.record(t, dir, passed, "campaign", "--fault", pausePeer)
	checkFolder(t, old, current, dir, passed)
}

// checkFolder requires that every reader opens a campaign, with all its histories and the verdict of the release.
func checkFolder(t *testing.T, old, current programs, dir string, status int) {
	t.Helper()
	requireOutcome(t, current, dir, status, at(old.ask(t, dir, status, "check "+folder), 0))
}

// requireOutcome is checkFolder for the result of the release's check. It returns that of this tree.
func requireOutcome(t *testing.T, current programs, dir string, status int, released any) any {
	t.Helper()
	outcome := func(checked any) any {
		faults, _ := at(checked, "summary", "faults").([]any)
		var totals []any
		for _, fault := range faults {
			totals = append(totals, pick(t, fault, "fault", "verdict", "cycles", "total_writes", "total_ok"))
		}
		return map[string]any{"run": pick(t, checked, "histories", "differences"), "summary": pick(t, at(checked, "summary"), "verdict"), "faults": totals}
	}
	checked := at(current.ask(t, dir, status, "check "+folder), 0)
	requireValues(t, "check", outcome(released), outcome(checked))
	if verified := decode(t, current.output(t, dir, status, "chaosctl", "verify", "--output", "json", folder)); at(verified, 0, "differs") != false {
		t.Errorf("verify disagrees with the stored verdict: %v", verified)
	}
	for _, line := range []string{
		"show --cycle 1", "report", "compare " + folder,
		"export --format junit", "export --format markdown", "export --format prometheus", "export --format csv",
	} {
		if r := current.run(t, dir, "chaosctl", append(strings.Fields(line), folder)...); r.status != 0 && r.status != status || r.stdout == "" || r.stderr != "" {
			t.Errorf("chaosctl %s: status %d\n%s%.1000s", line, r.status, r.stderr, r.stdout)
		}
	}
	return checked
}

// pick returns some fields of an object. They must exist.
func pick(t *testing.T, object any, names ...string) map[string]any {
	t.Helper()
	picked := map[string]any{}
	for _, name := range names {
		if picked[name] = at(object, name); picked[name] == nil {
			t.Fatalf("no field %s in %.500v", name, object)
		}
	}
	return picked
}

// checkResume requires that a resumed campaign keeps its records and guarantees, and ends with the planned number of cycles.
func checkResume(t *testing.T, current programs, dir string, cycles int, statuses ...int) {
	t.Helper()
	checkGuarantees(t, "run --resume", resume(t, current, dir, cycles, statuses...))
}

// resume is checkResume for a service with other guarantees. It returns the summary.
func resume(t *testing.T, current programs, dir string, cycles int, statuses ...int) any {
	t.Helper()
	file := filepath.Join(dir, folder, recordsFile)
	var before string
	for record := range strings.Lines(readFile(t, file)) {
		if !strings.Contains(record, "the cycle was interrupted") { // such a cycle runs again
			before += record
		}
	}
	r := current.run(t, dir, "chaosctl", "run", "--resume", folder, "--output", "json")
	if !slices.Contains(statuses, r.status) {
		t.Fatalf("run --resume: status %d, want one of %v\n%s%.2000s", r.status, statuses, r.stderr, r.stdout)
	}
	after := readFile(t, file)
	if count := strings.Count(after, "\n"); count != cycles || !strings.HasPrefix(after, before) {
		t.Errorf("run --resume left %d records, want %d that begin with the %d of the release", count, cycles, strings.Count(before, "\n"))
	}
	current.output(t, dir, r.status, "chaosctl", "verify", folder)
	return decode(t, r.stdout)
}

// checkGuarantees requires the guarantees that all releases check by default. Without them, any server would pass.
func checkGuarantees(t *testing.T, command string, summary any) {
	t.Helper()
	for _, name := range []string{"durable", "convergent", "catches_up"} {
		if guarantees := at(summary, "config", "guarantees"); at(guarantees, name) != true {
			t.Errorf("%s lost the guarantee %s: %v", command, name, guarantees)
		}
	}
}
