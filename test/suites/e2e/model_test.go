//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
	"chaosctl/test/support/freeport"
	"chaosctl/test/support/needs"
)

// newHabitStore returns a workspace in which store.yaml describes testdata/habits.py.
func newHabitStore(t *testing.T, w workspace, habit string) workspace {
	t.Helper()
	w.writeText(t, "habits.py", string(fileContent(t, "testdata/habits.py")))
	w.writeText(t, "store.yaml", fmt.Sprintf(`name: store
vars: {twin: careless}
node: {port: %d, ready_timeout: 1m, command: "env HOST={{.Host}} python3 habits.py {{.Port}} %s {{.Vars.twin}}"}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
guarantees: {copies: 1, synced: true}
defaults: {nodes: 1, writes: 30, cycles: 1}
`, freeport.New(t), habit))
	return w
}

// runConfined runs chaosctl on the store without capabilities and namespaces.
func (w workspace) runConfined(t *testing.T, command string) result {
	t.Helper()
	return w.runCommand(t, w.confined(t, append(strings.Fields(command), "--system", "store.yaml")...))
}

func ordinaryUser() user { return users()[len(users())-1] }

func TestCrashPointsFindClassicMistakesWithoutPrivileges(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, habit := range []string{"no-sync", "rewrite", "rename-first", "unlink-first", "early-pointer", "wrong-directory", "early-truncate"} {
		t.Run(habit, func(t *testing.T) {
			if habit != "no-sync" && habit != "wrong-directory" {
				needs.Long(t)
			}
			t.Parallel()
			w := newHabitStore(t, newWorkspaceOnAnyHost(t, currentUser()), habit)
			const command = "crash-points --writes 2 --whole-appends --crashes-only --fail-fast --output json"
			crashReport(t, w.runConfined(t, command+" --set twin=careful --id careful"), 0)
			report := crashReport(t, w.runConfined(t, command), 1)
			if failed := report.Points[len(report.Points)-1]; report.Disk != history.ModelDisk || len(failed.Unsynced) == 0 && failed.Fault != "kill" {
				t.Errorf("got %+v", report)
			}
			w.runCommand(t, w.confined(t, "crash-points", report.Dir, "--point", fmt.Sprint(report.FirstFailure))).wantStatus(t, 1)
		})
	}
}

func TestPowerCutsWithoutRoot(t *testing.T) {
	t.Parallel()
	for _, schedule := range []string{"power_cut", "crash_at(call=write,file=log,n=5,hold=0s,end=power_cut)"} {
		t.Run(schedule, func(t *testing.T) {
			t.Parallel()
			command := "run --settle-timeout 1s --schedule " + schedule
			plain := newHabitStore(t, newWorkspaceOnAnyHost(t, currentUser()), "no-sync")
			plain.runConfined(t, command+" --set twin=careful --id careful --verbose").wantOutput(t, "PASS", "synced 1")
			plain.runConfined(t, command).wantOutput(t, "FAIL", "wal/log: ", "written, never synced")
			sandbox := newHabitStore(t, newWorkspace(t, ordinaryUser()), "no-sync")
			sandbox.run(t, ordinaryUser(), strings.Fields(command+" --system store.yaml")...).wantOutput(t, "FAIL", "written, never synced")
		})
	}
}

func TestFailedSyncLosesDataWithoutRoot(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for habit, status := range map[string]int{"careless": 1, "careful": 0} {
		w := newWorkspace(t, ordinaryUser())
		for _, name := range []string{"slots.py", "slots.yaml"} {
			w.writeText(t, name, string(fileContent(t, "testdata/"+name)))
		}
		r := w.run(t, ordinaryUser(), "run", "--system", "slots.yaml", "--set", "habit="+habit, "--max-recovery", "0", "--settle-timeout", "1s",
			"--schedule", "disk_error(for=200ms) then power_cut")
		r.wantStatus(t, status)
		if says(r.stdout, "in a sync that failed") != (status == 1) {
			t.Errorf("%s:\n%s", habit, r.stdout)
		}
	}
}

func TestHiddenCallsLeaveSyncedUntested(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for habit, reason := range map[string]string{"aio": "the node uses AIO", "undumpable": "cannot be inspected", "needed-ring": "io_uring"} {
		t.Run(habit, func(t *testing.T) {
			t.Parallel()
			if habit == "needed-ring" {
				needs.Ring(t)
			}
			w := newHabitStore(t, newWorkspaceOnAnyHost(t, currentUser()), habit)
			if habit == "undumpable" { // the plain lab cannot confine such a node, nor one with a ring
				w.runConfined(t, "run --fault none").wantOneError(t, "cannot be inspected", "--allow all")
			}
			r := w.runConfined(t, "run --fault power_cut --allow all")
			wantPhrases(t, "the result", r.stdout, "could only kill", reason)
			r.wantStatus(t, 3)
			if record := r.records(t)[0]; record.Verdict != metrics.Inconclusive || record.Guarantees["synced"] != metrics.Untested {
				t.Errorf("got %v with the guarantees %v", record.Verdict, record.Guarantees)
			}
			points := w.runConfined(t, "crash-points --writes 2 --allow all")
			points.wantStatus(t, 3)
			wantPhrases(t, "the error", points.stderr, reason)
		})
	}
}

func TestCrashPointsFallBackToTheDrive(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	for _, habit := range []string{"aio", "own-listener"} {
		w := newHabitStore(t, newWorkspace(t, 0), habit)
		report := crashReport(t, w.run(t, 0, "crash-points", "--system", "store.yaml", "--writes", "2", "--output", "json"), 1)
		if report.Disk != history.DriveDisk {
			t.Errorf("got %+v", report)
		}
		w.run(t, 0, "crash-points", report.Dir, "--point", fmt.Sprint(report.FirstFailure)).wantStatus(t, 1)
	}
}

// The drive alone keeps a rename whose directory was not synced, and the model alone is blind to the other habits.
func TestPowerCutAsRootFindsTheBugsOfBothDisks(t *testing.T) {
	t.Parallel()
	needRoot(t)
	for habit, disk := range map[string]string{
		"wrong-directory": history.ModelDisk, "aio": history.DriveDisk, "needed-ring": history.DriveDisk, "own-listener": history.DriveDisk,
	} {
		t.Run(habit, func(t *testing.T) {
			if habit != "wrong-directory" {
				needs.Long(t)
			}
			if habit == "needed-ring" {
				needs.Ring(t)
			}
			t.Parallel()
			w := newHabitStore(t, newWorkspace(t, 0), habit)
			const idleCut = "on idle after 200ms power_cut" // under load, the sync of the next write often saves the last rename
			const schedule = idleCut + " then " + idleCut + " with(burst=8,clients=1)"
			args := []string{"run", "--system", "store.yaml", "--settle-timeout", "1s", "--schedule", schedule}
			r := w.run(t, 0, args...)
			r.wantStatus(t, 1)
			if disks := repeat.CutOn(r.records(t)[0]); !slices.Equal(disks, []string{disk}) {
				t.Errorf("the power was cut on %q, want the %s", disks, disk)
			}
			w.run(t, 0, append(args, "--set", "twin=careful", "--verbose")...).wantOutput(t, "PASS", "synced 1")
		})
	}
}

func TestFixCountsOnlyOnADiskThatHasFailed(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	w := newHabitStore(t, newWorkspace(t, 0), "aio")
	w.run(t, 0, "run", "--system", "store.yaml", "--fault", "power_cut", "--settle-timeout", "1s", "--cycles", "3", "--id", "bug").wantStatus(t, 1)
	paths, _ := filepath.Glob(w.dir + "/runs/bug/*/*.yaml")
	if len(paths) != 1 {
		t.Fatalf("got the reproducers %q", paths)
	}
	if file, err := reproducer.Read(paths[0]); err != nil || fmt.Sprint(file.CutOn) != "[drive]" {
		t.Fatalf("got %+v, %v", file, err)
	}
	fixed := strings.Replace(string(fileContent(t, "testdata/habits.py")), `sys.argv[3] == "careful"`, "True", 1)
	fixed = strings.Replace(fixed, `habit == "aio"`, "False", 1) // so that the model could test it too
	if err := os.WriteFile(w.dir+"/habits.py", []byte(fixed), 0o600); err != nil {
		t.Fatal(err)
	}
	onModel := w.run(t, 0, "replay", paths[0], "--lab", "plain")
	onModel.wantStatus(t, 3)
	wantPhrases(t, "the result", onModel.stdout, "failed only on the drive")
	w.run(t, 0, "replay", paths[0]).wantStatus(t, 0)
}

func TestMappingOfAReadOnlyDescriptorSyncsNothing(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := newHabitStore(t, newWorkspaceOnAnyHost(t, currentUser()), "read-only-map")
	const command = "run --settle-timeout 1s --fault power_cut"
	w.runConfined(t, command+" --set twin=careful --verbose").wantOutput(t, "PASS", "synced 1")
	w.runConfined(t, command).wantOutput(t, "FAIL", "written, never synced")
}

func TestIdleRingHidesNoMissingSync(t *testing.T) {
	t.Parallel()
	w := newHabitStore(t, newWorkspaceOnAnyHost(t, currentUser()), "idle-ring")
	const command = "run --settle-timeout 1s --fault power_cut"
	w.runConfined(t, command+" --set twin=careful --id careful --verbose").wantOutput(t, "PASS", "synced 1", "refused io_uring")
	w.runConfined(t, command).wantOutput(t, "FAIL", "written, never synced")
}

func TestDataThatNoCutTakesLeavesSyncedUntested(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const (
		read = "a restarted node read"
		kept = `kept a change of "wal/log"`
	)
	for habit, reason := range map[string]string{
		"outside": read, "outside-late": read, "outside-renamed": read, "linked-outside": kept, "short-copy": kept,
	} {
		t.Run(habit, func(t *testing.T) {
			t.Parallel()
			w := newHabitStore(t, newWorkspaceOnAnyHost(t, currentUser()), habit)
			r := w.runConfined(t, "run --fault power_cut")
			wantPhrases(t, "the result", r.stdout, reason)
			isSynced := func(g metrics.GuaranteeSummary) bool { return g.Guarantee == "synced" && g.Exercised > 0 }
			if slices.ContainsFunc(r.summary(t).Guarantees, isSynced) {
				t.Errorf("synced counts as tested:\n%s", r.stdout)
			}
			if habit == "outside" {
				w.runConfined(t, "crash-points --writes 2 --crashes-only").wantOutput(t, "synced is not tested", reason)
				w.runConfined(t, "run --fault power_cut --set twin=careful --id careful --verbose").wantOutput(t, "PASS", "synced 1")
			}
		})
	}
}

func TestReproducerOfTheModelRunsOnItAsRoot(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	w := newHabitStore(t, newWorkspace(t, 0), "no-sync")
	w.runConfined(t, "run --fault power_cut --settle-timeout 1s --id bug").wantStatus(t, 1)
	paths, _ := filepath.Glob(w.dir + "/runs/bug/*/*.yaml")
	if len(paths) == 0 {
		t.Fatal("there is no reproducer")
	}
	w.run(t, 0, "replay", paths[0], "--lab", "sandbox", "--cycles", "3").wantStatus(t, 1)
	fixed := w.run(t, 0, "replay", paths[0], "--lab", "sandbox", "--cycles", "2", "--set", "twin=careful", "--output", "json")
	var summary metrics.Summary
	if err := json.Unmarshal([]byte(fixed.stdout), &summary); err != nil || summary.Replay.Passed == 0 {
		t.Errorf("no cycle counts towards a fix: %v\n%s", err, fixed.stdout)
	}
}
