//go:build e2e

package e2e_test

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// legacySummary is the jq program that summarized the records of the former harness.
const legacySummary = `{total_cycles: length, total_writes: (map(.writes) | add), total_ok: (map(.ok) | add),
	total_quorum_not_met: (map(.quorum_not_met) | add), total_fail: (map(.fail) | add),
	convergence_bound: (((map([(.count_node1 | tonumber? // 0), (.count_node2 | tonumber? // 0)] | min) | add)
		/ (map(.ok) | add)) * 1000 | floor / 1000)}`

func mustOutput(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), name, args...).Output()
	if err != nil {
		t.Fatalf("%s %s: %v", name, strings.Join(args, " "), err)
	}
	return string(out)
}

// TestFormerSummaryProgram summarizes a campaign with the program of the former harness.
func TestFormerSummaryProgram(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--fault", "partition_minority", "--cycles", "2")
	r.wantStatus(t, 0)
	type totals struct {
		TotalCycles       int     `json:"total_cycles"`
		TotalWrites       int     `json:"total_writes"`
		TotalOK           int     `json:"total_ok"`
		TotalQuorumNotMet int     `json:"total_quorum_not_met"`
		TotalFail         int     `json:"total_fail"`
		ConvergenceBound  float64 `json:"convergence_bound"`
	}
	var former totals
	out := mustOutput(t, "jq", "-s", legacySummary, filepath.Join(r.campaign(t), "chaos-report.jsonl"))
	if err := json.Unmarshal([]byte(out), &former); err != nil {
		t.Fatal(err)
	}
	var current totals
	text, err := os.ReadFile(filepath.Join(r.campaign(t), "chaos-summary-partition_minority.json"))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &current); err != nil {
		t.Fatal(err)
	}
	if former != current || former.TotalWrites != 200 {
		t.Errorf("the former program returns %+v, our file has %+v", former, current)
	}
	if got := r.summary(t).Faults[0].Fault; got != "partition_minority" {
		t.Errorf("the fault is named %q, want the name from the command line", got)
	}
}

// TestCron runs without a terminal. With --quiet, a pass prints nothing and a failure prints one block. There are
// no control characters.
func TestCron(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	pass := chaosctl(t, currentUser(), "run", "--quiet", "--fault", "pause", "--cycles", "1")
	pass.wantStatus(t, 0)
	if pass.stdout != "" || pass.stderr != "" {
		t.Errorf("a pass printed %q and %q, want nothing", pass.stdout, pass.stderr)
	}
	passJSON := chaosctl(t, currentUser(), "run", "--quiet", "--output", "json", "--fault", "pause", "--cycles", "1")
	passJSON.wantStatus(t, 0)
	if passJSON.stdout != "" || passJSON.stderr != "" {
		t.Errorf("a pass printed %q and %q as JSON, want nothing", passJSON.stdout, passJSON.stderr)
	}
	fail := chaosctl(t, currentUser(), "run", "--quiet", "--fault", "pause", "--cycles", "1", "--settle-timeout", "1s",
		"--bin", program("tinyserver-ack-before-peers"))
	fail.wantStatus(t, 1)
	if fail.stdout == "" || strings.Contains(strings.TrimSpace(fail.stdout), "\n\n\n") {
		t.Errorf("a failure printed %q, want one block", fail.stdout)
	}
	verbose := chaosctl(t, currentUser(), "run", "--fault", "pause", "--cycles", "2")
	verbose.wantStatus(t, 0)
	for _, text := range []string{fail.stdout, fail.stderr, verbose.stdout, verbose.stderr} {
		if strings.ContainsAny(text, "\r\x1b") {
			t.Errorf("without a terminal it printed control characters: %q", text)
		}
	}
	if got := strings.Count(verbose.stderr, " fault=pause ok="); got != 2 {
		t.Errorf("%d progress lines for 2 cycles:\n%s", got, verbose.stderr)
	}
}

func TestMachineOutput(t *testing.T) {
	t.Parallel()
	lines := chaosctl(t, currentUser(), "run", "--fault", "pause", "--cycles", "2", "--output", "jsonl")
	lines.wantStatus(t, 0)
	if got := decodeRecords(t, bufio.NewReader(strings.NewReader(lines.stdout))); len(got) != 2 {
		t.Errorf("%d records on stdout, want 2", len(got))
	}
	document := chaosctl(t, currentUser(), "run", "--fault", "pause", "--cycles", "1", "--output", "json")
	document.wantStatus(t, 0)
	var s metrics.Summary
	if err := json.Unmarshal([]byte(document.stdout), &s); err != nil || s.Verdict != metrics.Pass {
		t.Errorf("summary %+v, %v", s, err)
	}
	refused := chaosctl(t, currentUser(), "run", "--fault", "nothing", "--output", "json")
	refused.wantStatus(t, 2)
	var problem struct {
		Status int `json:"exit_status"`
		Errors []struct{ Code, Message string }
	}
	if err := json.Unmarshal([]byte(refused.stderr), &problem); err != nil || problem.Status != 2 || len(problem.Errors) != 1 {
		t.Errorf("stderr %q: %v; want one JSON object", refused.stderr, err)
	}
}
