//go:build e2e

package compat_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"chaosctl/test/support/needs"
)

const ledger = `name: ledger
vars: {habit: careless}
node: {command: "python3 -SB ledger.py {{.Port}} {{.Dir}} {{.Vars.habit}}", ready_timeout: 1m}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
guarantees: {copies: 1}
defaults: {nodes: 1, writes: 30, concurrency: 2}
`

// cutLedger loses writes, so it waits for the whole limit.
const cutLedger = "run --system ledger.yaml --fault power_cut --settle-timeout 1s"

func describeLedger(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "ledger.py"), readFile(t, "testdata/ledger.py"))
	writeFile(t, filepath.Join(dir, "ledger.yaml"), ledger)
	return dir
}

// ask returns the result of a command of chaosctl, which must end with the given status.
func (p programs) ask(t *testing.T, dir string, status int, line string) any {
	t.Helper()
	return decode(t, p.output(t, dir, status, "chaosctl", strings.Fields(line+" --output json")...))
}

func storedSummary(t *testing.T, dir string) any {
	t.Helper()
	return decode(t, readFile(t, filepath.Join(dir, folder, "campaign-summary.json")))
}

// useAIO lets the ledger begin asynchronous I/O, which the disk model cannot follow.
func useAIO(t *testing.T, dir string) {
	t.Helper()
	file := filepath.Join(dir, "ledger.py")
	setup := fmt.Sprintf("import ctypes\nassert ctypes.CDLL(None).syscall(%d, 1, ctypes.byref(ctypes.c_ulong())) == 0\n", unix.SYS_IO_SETUP)
	writeFile(t, file, setup+readFile(t, file))
}

// checkPowerCut replays a loss on one of the two disks. Root has the drive in the sandbox, and the model in the plain lab.
func checkPowerCut(r release, disk, lab string) func(*testing.T, programs, programs) {
	return func(t *testing.T, old, current programs) {
		needs.Disks(t)
		dir := describeLedger(t)
		if disk == "drive" && r.hasRaces { // such a release prefers the model also as root
			useAIO(t, dir)
		}
		old.record(t, dir, failed, strings.Fields(cutLedger+" --lab "+lab)...)
		checkFolder(t, old, current, dir, failed)
		file := copyReproducer(t, dir)
		if _, disks, _ := strings.Cut(file, "cut_on:"); !strings.Contains(disks, disk) {
			t.Fatalf("the reproducer does not name the %s:\n%s", disk, file)
		}
		replay := "replay bug.yaml --lab " + lab
		if got := at(current.ask(t, dir, failed, replay), "replay"); at(got, "outcome") != "same_failure" {
			t.Errorf("with the bug: %v", got)
		}
		if got := at(current.ask(t, dir, inconclusive, replay+" --set habit=careful --cycles 3"), "replay"); fmt.Sprint(at(got, "passed")) == "0" {
			t.Errorf("no pass counts after the fix: %v", got)
		}
	}
}

// checkNarrowedEntry requires that the printed entry accepts its loss, and that its key disk still narrows it.
func checkNarrowedEntry(t *testing.T, old, current programs) {
	dir := describeLedger(t)
	old.record(t, dir, failed, strings.Fields(cutLedger)...)
	entry := pick(t, at(storedSummary(t, dir), "failures", 0, "known_entries", 0), "signature", "faults", "disk")
	for disk, status := range map[any]int{entry["disk"]: inconclusive, "intact": failed} {
		entry["disk"] = disk
		text, _ := json.Marshal(entry)
		writeFile(t, filepath.Join(dir, "known.yaml"), fmt.Sprintf("known: [%s]", text))
		got := at(current.ask(t, dir, status, cutLedger+" --cycles 1 --max-recovery 1m --known known.yaml"), "failures", 0)
		if isKnown := at(got, "known") == true; isKnown != (status == inconclusive) {
			t.Errorf("with the entry %s: %v", text, got)
		}
	}
}

// checkRecording requires the same points with the same verdicts from a stored recording.
func checkRecording(t *testing.T, old, current programs) {
	needs.Namespaces(t)
	sweep := "crash-points --system ledger.yaml --writes 2 --seed 1 --id old"
	if strings.Contains(old.wholeHelp(t, t.TempDir(), "chaosctl", "crash-points"), "--crashes-only") {
		sweep += " --crashes-only" // checkWholeLife has the errors
	}
	for habit, status := range map[string]int{"careful": passed, "careless": failed} {
		dir := describeLedger(t)
		verdicts := func(report any) (all []any) {
			for _, point := range pick(t, report, "points")["points"].([]any) {
				all = append(all, at(point, "verdict"))
			}
			return all
		}
		released := old.ask(t, dir, status, sweep+" --set habit="+habit)
		repeated := current.ask(t, dir, status, "crash-points "+sweepFolder)
		requireValues(t, habit, pick(t, released, "crash_points", "checked", "failed", "flushes"), repeated)
		checkCounts(t, repeated, 2)
		want := verdicts(released)
		got := verdicts(repeated)
		if len(want) == 0 || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: got the verdicts %v, want %v", habit, got, want)
		}
	}
}

// archiveSample replays the release's archive in another folder, and the archive that this tree makes of the release's campaign.
func archiveSample() sample {
	const archive = "bug.tar.gz"
	export := func(t *testing.T, p programs, dir string) string {
		return p.output(t, dir, 0, "chaosctl", "export", "--format", "archive", "--with-data", folder)
	}
	replay := func(t *testing.T, current programs, content string) {
		other := t.TempDir()
		writeFile(t, filepath.Join(other, archive), content)
		runTool(t, other, "tar", "-xzf", archive, "--strip-components=1")
		glob(t, other, "node-data/node0/ledger")
		if got := at(current.ask(t, other, failed, "replay reproducer.yaml"), "replay"); at(got, "outcome") != "same_failure" {
			t.Errorf("the replay of the archive: %v", got)
		}
	}
	return sample{
		name: "archive",
		write: func(t *testing.T, old programs) written {
			dir := describeLedger(t)
			old.record(t, dir, failed, strings.Fields(cutLedger)...)
			writeFile(t, filepath.Join(dir, archive), export(t, old, dir))
			return keepCampaign(t, old, dir, failed)
		},
		open: func(t *testing.T, current programs, w written) {
			openCampaign(t, current, w)
			replay(t, current, readFile(t, filepath.Join(w.Dir, archive)))
		},
		rerun: func(t *testing.T, current programs, w written) { replay(t, current, export(t, current, w.Dir)) },
	}
}
