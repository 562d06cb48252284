//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

func runOutcomes(t *testing.T, bug, schedule string) result {
	t.Helper()
	return chaosctl(t, currentUser(), "run", "--system", absolute(t, "testdata/outcomes.yaml"), "--set", "bug="+bug, "--schedule", schedule,
		"--max-recovery", "0", "--settle-timeout", "1s", "--seed", "1")
}

// wantEffects checks that each fault of the first cycle has hit a call.
func (r result) wantEffects(t *testing.T) {
	t.Helper()
	for _, w := range r.records(t)[0].FaultWindows {
		if !w.Effective || w.DiskFailed && w.Point == "" {
			t.Errorf("%s hit %q: %s", w.Fault, w.Point, w.Reason)
		}
	}
}

func TestOutcomesOfCalls(t *testing.T) {
	t.Parallel()
	schedules := map[string]string{
		"open":   "pause(for=10ms) then disk_error(call=open,file=snapshot,during=start,count=1)",
		"read":   "pause(for=10ms) then disk_error(call=read,during=start)",
		"rename": "disk_error(call=rename,file=snapshot.new,for=2s) and after 1s kill",
		"unlink": "disk_error(call=unlink,count=1) then kill",
		"short":  "disk_full(file=journal,short=true,count=1) then kill",
	}
	for bug, schedule := range schedules {
		t.Run(bug, func(t *testing.T) {
			needs.Long(t)
			t.Parallel()
			r := runOutcomes(t, bug, schedule)
			r.wantStatus(t, 1)
			r.wantOutput(t, "acked_lost")
		})
	}
	t.Run("none", func(t *testing.T) {
		t.Parallel()
		r := runOutcomes(t, "none", "disk_error(call=rename) then disk_error(call=unlink,count=1) then disk_full(file=journal,short=true) then "+
			"disk_error(call=open,during=start) then disk_error(call=read,during=start) then disk_full(call=any,during=catch-up,count=1) then "+
			"slow_disk(call=read,during=start,delay=100ms) then kill")
		r.wantStatus(t, 0)
		r.wantEffects(t)
	})
}

func TestSQLitePassesAnErrorAtEachStep(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	steps := []string{
		"call=open,file=*-journal", "call=write,file=*-journal", "short=true,file=*-journal", "call=sync,file=*-journal",
		"call=write,file=rows.db", "short=true,file=rows.db", "call=sync,file=rows.db", "call=unlink", "call=read", "call=read,during=start",
	}
	var rounds []string
	for _, step := range steps {
		rounds = append(rounds, fmt.Sprintf("disk_error(%s,count=1,for=200ms)", step))
	}
	r := runOutcomes(t, "sqlite-delete", strings.Join(rounds, " then ")+" then kill with(writes=200)")
	r.wantStatus(t, 0)
	r.wantEffects(t)
}

func TestFailureThatNeedsAHookIsNotThatOfTheService(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	const note = "ran again without it"
	for _, test := range []struct {
		habit, node, fault string
		wantsNote          bool
	}{
		{habit: "listener", fault: "crash_at(call=write,hold=0s,wait=30s)", wantsNote: true},
		{habit: "timer", fault: "crash_at(call=write,hold=0s,wait=30s)", wantsNote: true},
		{habit: "sanitizer", fault: "crash_at(call=open,during=catch-up,hold=0s,wait=30s)"},
		{habit: "sudo", node: "  user: nobody\n", fault: "crash_at(call=write,hold=0s,wait=30s) then disk_error(call=unlink,count=1)"},
	} {
		t.Run(test.habit, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, "none")
			build := exec.Command("gcc", "-D_GNU_SOURCE", "-w", "-o", filepath.Join(p.dir, "fragile"), "testdata/fragile.c")
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			p.save("outcomes.py", string(fileContent(t, "testdata/outcomes.py")))
			p.save("store.yaml", strings.Replace(string(fileContent(t, "testdata/outcomes.yaml")),
				"  command: python3 -S outcomes.py {{.Port}} {{.Vars.bug}}\n",
				fmt.Sprintf("%s  command: sh -c '%s/fragile %s && exec /usr/bin/python3 -S %[2]s/outcomes.py {{.Port}} none'\n", test.node, p.dir, test.habit), 1))
			for _, path := range []string{p.dir, p.tmp, filepath.Join(p.dir, "outcomes.py")} { // so that the node really runs as its user
				if err := os.Chmod(path, 0o755); err != nil {
					t.Fatal(err)
				}
			}
			s := p.ask(0, "run", "--system", "store.yaml", "--schedule", test.fault)
			if notes := strings.Join(s.Notes, "\n"); strings.Contains(notes, note) != test.wantsNote {
				t.Errorf("got the notes %q", notes)
			}
		})
	}
}
