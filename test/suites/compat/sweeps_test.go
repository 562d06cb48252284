//go:build e2e

package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/support/needs"
)

// describeFromTests returns a folder with the files of the release's end-to-end tests that match a pattern.
func describeFromTests(t *testing.T, old programs, pattern string) string {
	t.Helper()
	needs.Namespaces(t)
	dir := t.TempDir()
	copyTestData(t, old, pattern, dir)
	return dir
}

// operationFailure is a failure that the sweep of an application's operations finds.
type operationFailure struct {
	describe  func(t *testing.T, old programs) string // returns a folder with the service
	service   string                                  // the flags that select the service and its bug
	faults    []string                                // the flags that lead to the failure
	command   []string                                // the test suite after "--", if any
	signature string
}

func (f operationFailure) run(faults ...string) []string {
	return slices.Concat([]string{"run", "--max-recovery", "3s"}, strings.Fields(f.service), faults, f.command)
}

func (f operationFailure) write(t *testing.T, old programs) written {
	dir := f.describe(t, old)
	old.record(t, dir, failed, f.run(f.faults...)...)
	if got := at(storedSummary(t, dir), "failures", 0, "signature"); got != f.signature {
		t.Fatalf("the release has found %v, want %s", got, f.signature)
	}
	return keepCampaign(t, old, dir, failed)
}

// repeat requires the same failure from the reproducer, and that the entry in the release's result accepts it.
func (f operationFailure) repeat(t *testing.T, current programs, w written) {
	copyReproducer(t, w.Dir)
	requireSameFailureInReplay(t, current, w.Dir)
	schedule := fmt.Sprint(at(storedSummary(t, w.Dir), "failures", 0, "schedule"))
	requireAccepted(t, current, w.Dir, knownBlock(t, w.result(t, "check --verbose").Stdout), f.run("--schedule", schedule))
}

// damageSample has a difference in the database that fails by default.
func damageSample() sample {
	f := operationFailure{
		describe:  func(t *testing.T, old programs) string { return describeShop(t, old, "") },
		service:   "--system shop.yaml --set bugs=double_deposit",
		faults:    []string{"--schedule", loseResponse("deposit", "UPDATE accounts")},
		signature: "done twice: deposit",
	}
	return sample{"damage", f.write, openCampaign, f.repeat}
}

func raceSample() sample {
	f := operationFailure{
		describe:  func(t *testing.T, old programs) string { return describeFromTests(t, old, "invoices.*") },
		service:   "--system invoices.yaml --set guard=none",
		faults:    []string{"--schedule", `on operation "pay" race(step=2,holds=first) with(burst=1,clients=1)`},
		signature: "done twice: pay",
	}
	return sample{"race", f.write, openCampaign, f.repeat}
}

// duplicateSample has a second charge at a provider. Its service needs no database, so it is fast enough to run for each change.
func duplicateSample() sample {
	f := operationFailure{
		describe:  func(t *testing.T, old programs) string { return describeFromTests(t, old, "payments.*") },
		service:   "--system payments.yaml --set mode=blind",
		faults:    []string{"--schedule", loseResponse("order", "POST /charges")},
		signature: "done twice: shop → provider: POST /charges",
	}
	open := func(t *testing.T, current programs, w written) {
		openCampaign(t, current, w)
		f.repeat(t, current, w)
	}
	return sample{name: "duplicate", write: f.write, open: open}
}

// suiteSample has a search, so it also has the recordings of the suite's calls.
func suiteSample() sample {
	f := operationFailure{
		describe:  func(t *testing.T, old programs) string { return describeFromTests(t, old, "suite/*") },
		service:   "--system app.yaml --set bug=two_commits",
		faults:    strings.Fields("--cycles 20 --parallel 1 --fail-fast"),
		command:   []string{"--", systemPython, "-B", "-m", "unittest", "api.SignUp"},
		signature: "half done: PUT /users/*",
	}
	return sample{"suite", f.write, openCampaign, f.repeat}
}

// interruptedSearchSample stops the search of an application after its undisturbed cycle and one cycle of its sweep.
func interruptedSearchSample() sample {
	const finished, planned = 2, 4
	write := func(t *testing.T, old programs) written {
		dir := describeFromTests(t, old, "payments.*")
		// A search stores the faults that its host allows. Without those that need a cgroup, every user can resume it.
		const line = "run --system payments.yaml --parallel 1 --without cpu_pressure --without memory_limit"
		run := old.campaign(t, dir, append(strings.Fields(line), "--cycles", fmt.Sprint(planned))...)
		search := old.start(t, dir, "chaosctl", run...)
		var records []byte
		waitFor(t, "the records of the sweep", func() bool {
			records, _ = os.ReadFile(filepath.Join(dir, folder, recordsFile))
			return strings.Count(string(records), "\n") >= finished || search.hasEnded()
		})
		search.stop(t, syscall.SIGINT)
		if !strings.Contains(string(records), "on operation") {
			t.Fatalf("the release has not begun its sweep:\n%.2000s", records)
		}
		return keepCampaign(t, old, dir, inconclusive)
	}
	open := func(t *testing.T, current programs, w written) {
		openCampaign(t, current, w)
		settings := pick(t, at(storedSummary(t, w.Dir), "config"), "guarantees", "seed", "workload")
		resumed := resume(t, current, w.Dir, planned, passed, inconclusive) // so few cycles need not exercise every guarantee
		requireValues(t, "run --resume", settings, at(resumed, "config"))
	}
	return sample{name: "interrupted_search", write: write, open: open}
}
