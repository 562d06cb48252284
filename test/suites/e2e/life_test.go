//go:build e2e

package e2e_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/runner/crashplan"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/tools/crashpoints"
	"chaosctl/test/support/freeport"
	"chaosctl/test/support/needs"
)

// The requests of testdata/phases.py.
const (
	lifeRows = `write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
`
	lifeApplication = `operations: {order: {request: POST /, body: "{{.Key}}", save: {id: .id}}}
invariants: {orders_are_kept: {each: order, request: "GET /{{.Values.id}}"}}
`
)

func newLifeStore(t *testing.T, bug, requests string) workspace {
	t.Helper()
	w := newWorkspaceOnAnyHost(t, currentUser())
	w.writeText(t, "phases.py", string(fileContent(t, "testdata/phases.py")))
	w.writeText(t, "store.yaml", fmt.Sprintf(`name: store
vars: {bug: %s}
node: {port: %d, ready_timeout: 1m, command: "env HOST={{.Host}} python3 -S phases.py {{.Port}} {{.Vars.bug}}"}
defaults: {nodes: 1, max_recovery: 2s}
%s`, bug, freeport.New(t), requests))
	return w
}

const sweepLife = "crash-points --writes 2 --seed 1 --fail-fast --output json"

func TestCrashPointsCoverAWholeLife(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for name, test := range map[string]struct{ bug, requests, fault, point string }{
		"recovery":    {"unsynced-recovery", lifeRows, "power_cut", "during the recovery"},
		"stop":        {"unsynced-stop", lifeRows, "power_cut", "during the stop"},
		"reopening":   {"unsynced-reopening", lifeRows, "power_cut", "during the reopening"},
		"kill":        {"removed-load", lifeRows + "guarantees: {synced: false}", "kill", "kill before rename of next, during the load"},
		"application": {"unsynced-recovery", lifeApplication, "power_cut", "during the recovery"},
		"error":       {"spoiled-stop", lifeRows, "disk_error", "then the node stops"},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "kill" && name != "application" {
				needs.Long(t)
			}
			t.Parallel()
			w := newLifeStore(t, test.bug, test.requests)
			report := crashReport(t, w.runConfined(t, sweepLife), 1)
			all := slices.Concat(report.Points, report.LivePoints)
			failed := all[slices.IndexFunc(all, func(p crashpoints.Point) bool { return p.Number == report.FirstFailure })]
			if failed.Fault != test.fault || !strings.Contains(failed.String(), test.point) || report.FirstLostWrite != failed.Number {
				t.Errorf("got %v with %+v", failed, failed.Findings)
			}
			if file, err := reproducer.Read(report.Reproducer); err != nil || !strings.HasPrefix(file.Schedule, test.fault) {
				t.Errorf("got the reproducer %+v, %v", file, err)
			}
			w.runCommand(t, w.confined(t, "crash-points", report.Dir, "--point", fmt.Sprint(failed.Number))).wantStatus(t, 1)
			wantPhrases(t, "show", w.runCommand(t, w.confined(t, "show", report.Dir)).stdout, fmt.Sprint("crash point ", failed.Number))
		})
	}
}

// TestRefusalsAfterAnErrorPassCrashPoints has a store that refuses writes after an error of its load, and exits at any other.
func TestRefusalsAfterAnErrorPassCrashPoints(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, requests := range []string{lifeRows, lifeApplication} {
		report := crashReport(t, newLifeStore(t, "none", requests).runConfined(t, sweepLife), 0)
		phases := map[string]bool{}
		for _, p := range report.LivePoints {
			if p.Skipped == "" {
				phases[string(p.Phase)] = true
			}
		}
		if len(phases) != 5 {
			t.Errorf("got errors in the phases %v", phases)
		}
	}
}

func TestErrorPointsReplay(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for bug, call := range map[string]string{"ignores-read": "read", "goes-on": "write"} {
		t.Run(bug, func(t *testing.T) {
			if bug == "ignores-read" {
				needs.Long(t)
			}
			t.Parallel()
			w := newLifeStore(t, bug, lifeRows)
			schedule := "disk_error(call=" + call + ",file=journal) with(crash_points=all,writes=2,clients=1)"
			w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--fault", schedule, "--cycles", "1", "--id", "bug")).wantStatus(t, 1)
			w.runCommand(t, w.confined(t, "replay", "runs/bug")).wantStatus(t, 1)
			w.runCommand(t, w.confined(t, "replay", "runs/bug", "--set", "bug=none", "--cycles", "1")).wantOutput(t, "1 cycles passed")
		})
	}
}

func TestErrorPointsHaveShortWritesAndAFullDisk(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for bug, test := range map[string]struct{ fault, point string }{
		"ignores-count": {"disk_error(call=write,file=journal)", "after half of its bytes"},
		"frees-space":   {"disk_full", "full disk at write of"},
	} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			w := newLifeStore(t, bug, lifeRows)
			schedule := test.fault + " with(crash_points=all,writes=2,clients=1)"
			r := w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--fault", schedule, "--cycles", "1", "--id", "bug"))
			r.wantStatus(t, 1)
			wantPhrases(t, "the result", strings.Join(strings.Fields(r.stdout), " "), test.point)
			w.runCommand(t, w.confined(t, "replay", "runs/bug")).wantStatus(t, 1)
		})
	}
}

func TestErrorIsNotBlamedForItsEnding(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := newHabitStore(t, newWorkspaceOnAnyHost(t, currentUser()), "no-sync")
	const schedule = "disk_error(call=write) with(crash_points=all,writes=2,clients=1)"
	r := w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--fault", schedule))
	r.wantStatus(t, 1)
	wantPhrases(t, "the result", r.stdout, "disk: power_cut")
}

func TestKnownFailureHidesNoLaterCrashPoint(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const known = `known: [{signature: "data loss", faults: [power_cut], disk: power_cut}]`
	for bugs, status := range map[string]int{"unsynced-load": 3, "unsynced-load+removed-stop": 1} {
		w := newLifeStore(t, bugs, lifeRows+known)
		const schedule = "power_cut with(crash_points=all,writes=2,clients=1)"
		w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--fault", schedule, "--cycles", "1")).wantStatus(t, status)
	}
}

func TestPassedKillPointsAreConclusive(t *testing.T) {
	t.Parallel()
	w := newLifeStore(t, "none", lifeRows)
	w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--fault", "kill with(crash_points=1s)", "--cycles", "1")).wantStatus(t, 0)
}

func TestCrashPointsOfAnUnsyncedStoreAreConclusive(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := newLifeStore(t, "none", lifeRows+"guarantees: {synced: false}")
	const schedule = "power_cut with(crash_points=all,writes=2,clients=1)"
	w.runCommand(t, w.confined(t, "run", "--system", "store.yaml", "--fault", schedule, "--cycles", "1")).wantStatus(t, 0)
}

// The node puts a folder in the place of the report, which then cannot be stored, as on a full disk.
func TestSweepWithoutItsResultKeepsItsPoints(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := newLifeStore(t, "unsynced-recovery", lifeRows)
	run := filepath.Join(w.dir, "runs", "crash-points", "a")
	obstacle := fmt.Sprintf("import os\nos.makedirs(%q, exist_ok=True)\n", filepath.Join(run, crashplan.ReportFile))
	w.writeText(t, "phases.py", obstacle+string(fileContent(t, "testdata/phases.py")))
	w.runConfined(t, sweepLife+" --id a").wantStatus(t, 1)
	checked := w.runCommand(t, w.confined(t, "check", run))
	checked.wantStatus(t, 1)
	wantPhrases(t, "check", checked.stdout, "the sweep did not finish", "1 lost a write")
	wantPhrases(t, "show", w.runCommand(t, w.confined(t, "show", run)).stdout, "the sweep did not finish", "during the recovery")
}
