package cli_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/cmd/cli"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/timeline"
	"chaosctl/runner/catalog"
	"chaosctl/runner/tools/selftest"
)

// mutantsDir has one history per mutant of the self-test, and the line that show must mark in it. To record a mutant again, run
// chaosctl selftest --mutant NAME and this test with -selftest FOLDER.
const mutantsDir = "testdata/mutants"

var selftestDir = flag.String("selftest", "", "replace the stored histories of the mutants by those of the self-test in this folder")

// TestShowMarksTheDecisiveEventOfEachMutant runs show on a failed cycle of each mutant. It is not parallel, because urfave/cli has
// global flags.
func TestShowMarksTheDecisiveEventOfEachMutant(t *testing.T) {
	for _, m := range selftest.Mutants() {
		t.Run(m.Name, func(t *testing.T) {
			file := filepath.Join(mutantsDir, m.Name+".hist.gz")
			if *selftestDir != "" {
				recordMutant(t, m, file)
			}
			encoded, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			run := t.TempDir()
			if err := reports.WriteHistory(run, m.Name, 1, encoded); err != nil {
				t.Fatal(err)
			}
			lines := strings.Split(show(t, run), "\n")
			marked := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, "◀") })
			if marked < 0 || marked >= 30 {
				t.Fatalf("line %d is marked, want one of the first 30:\n%s", marked+1, strings.Join(lines, "\n"))
			}
			got := strings.TrimSpace(lines[marked])
			if strings.HasPrefix(got, "◀") { // a long event
				got = strings.TrimSpace(lines[marked-1]) + "  " + got
			}
			expected := filepath.Join(mutantsDir, m.Name+".txt")
			if *selftestDir != "" {
				if err := os.WriteFile(expected, []byte(got+"\n"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if want, err := os.ReadFile(expected); err != nil || got+"\n" != string(want) {
				t.Errorf("got  %s\nwant %s%v\n%s", got, want, err, strings.Join(lines, "\n"))
			}
			wantPointedAt(t, m, show(t, run, "--output", "json"))
		})
	}
}

// wantPointedAt checks that a checker that points at the bug names the key whose events are shown, or is itself explained.
func wantPointedAt(t *testing.T, m selftest.Mutant, shown string) {
	t.Helper()
	var l struct {
		Checker, Key string
		Findings     []metrics.Finding
	}
	if err := json.Unmarshal([]byte(shown), &l); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(l.Findings, func(f metrics.Finding) bool {
		return slices.Contains(m.Checkers, f.Checker) && (f.Checker == l.Checker || slices.Contains(f.Keys, l.Key))
	}) {
		t.Errorf("the events of %q explain %s, want one of %v", l.Key, l.Checker, m.Checkers)
	}
}

func show(t *testing.T, args ...string) string {
	t.Helper()
	var out, problems bytes.Buffer
	status := cli.Main(t.Context(), cli.Env{
		Registry: catalog.Builtin(),
		Args:     append([]string{"chaosctl", "show"}, args...), Stdout: &out, Stderr: &problems,
		Getenv: func(name string) string { return map[string]string{"LANG": "C.UTF-8"}[name] },
	})
	if status != cli.ExitPass {
		t.Fatalf("exit status %d: %s", status, &problems)
	}
	return out.String()
}

// recordMutant stores the cycle in which a self-test caught a mutant. To keep the file small, it leaves out the operations and rows of
// most keys that are not affected.
func recordMutant(t *testing.T, m selftest.Mutant, file string) {
	t.Helper()
	runs, err := filepath.Glob(filepath.Join(*selftestDir, m.Name+"-[0-9]*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range runs {
		for record, err := range reports.Records(run) {
			if err != nil {
				t.Fatal(err)
			}
			if !m.Catches(record) {
				continue
			}
			info, h, err := reports.ReadCycle(run, reports.CycleSelector{Cycle: record.Cycle, Faults: []string{record.FaultSpec}})
			if err != nil {
				t.Fatal(err)
			}
			keepKeys(&h, timelineOf(info, &h))
			var encoded bytes.Buffer
			if err := history.Encode(&encoded, info, &h); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, encoded.Bytes(), 0o644); err != nil {
				t.Fatal(err)
			}
			return
		}
	}
	t.Skipf("%s has no cycle that caught the mutant", *selftestDir)
}

// keepKeys removes the operations and rows of all keys but those that a timeline names. If it names none, it removes all ids and
// values instead.
func keepKeys(h *history.History, l timeline.Timeline) {
	if l.Key == "" {
		for i := range h.Operations {
			h.Operations[i].ID, h.Operations[i].Hash = "", ""
		}
		for _, o := range h.Observations {
			for i := range o.Rows {
				o.Rows[i].ID, o.Rows[i].Hash = "", ""
			}
		}
		return
	}
	isNamed := func(key string) bool {
		return slices.ContainsFunc(append(l.OtherKeys[:min(len(l.OtherKeys), 3)], l.Key), func(name string) bool {
			name = name[strings.LastIndexByte(name, '/')+1:]
			return name == key || strings.HasPrefix(name, key+".")
		})
	}
	h.Operations = slices.DeleteFunc(h.Operations, func(op history.Operation) bool { return !isNamed(op.Key) })
	h.Expectations.Writes = len(h.Operations)
	for i, o := range h.Observations {
		h.Observations[i].Rows = slices.DeleteFunc(slices.Clone(o.Rows), func(r history.Row) bool { return !isNamed(r.Key) })
	}
}

// TestMutantsFailByTheirHistories makes sure that the stored histories are those of failed cycles.
func TestMutantsFailByTheirHistories(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(mutantsDir, "*.hist.gz"))
	if err != nil || len(files) != len(selftest.Mutants()) {
		t.Errorf("%d histories for %d mutants, %v", len(files), len(selftest.Mutants()), err)
	}
	for _, file := range files {
		info, h, err := reports.ReadHistory(file)
		if err != nil {
			t.Fatal(err)
		}
		if l := timelineOf(info, &h); l.Verdict != metrics.Fail {
			t.Errorf("%s: verdict %v", file, l.Verdict)
		}
	}
}

func timelineOf(info history.CycleInfo, h *history.History) timeline.Timeline {
	_, findings := check.Evaluate(h)
	return timeline.FromFindings(info, h, findings, timeline.Options{})
}
