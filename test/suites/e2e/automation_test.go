//go:build e2e

package e2e_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// TestGatesAndExports misses a gate and looks for the result in every output for other programs.
func TestGatesAndExports(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	old := w.run(t, currentUser(), "run", "--quiet", "--fault", "pause", "--cycles", "1", "--id", "old")
	old.wantStatus(t, 0)

	stepSummary, textfile := filepath.Join(w.dir, "summary.md"), filepath.Join(w.dir, "chaosctl.prom")
	cmd := w.command(t, currentUser(), "run", "--fault", "partition", "--cycles", "2", "--id", "new", "--output", "junit", "--keep", "1",
		"--metrics-textfile", textfile, "--gate", "converge_max<1h", "--gate", "write_p50<1us")
	cmd.Env = append(cmd.Env, "GITHUB_STEP_SUMMARY="+stepSummary)
	var stdout bytes.Buffer
	cmd.Stdout = &stdout
	if err := cmd.Run(); err == nil || cmd.ProcessState.ExitCode() != 1 {
		t.Fatalf("a missed gate: %v, want exit status 1\n%s", err, stdout.String())
	}

	s := w.summary(t) // fails if the old campaign still exists
	if s.CampaignID != "new" || s.Gates[0].Verdict != metrics.Pass || s.Gates[1].Verdict != metrics.Fail || s.Faults[0].Verdict != metrics.Pass {
		t.Errorf("campaign %s, gates %+v, fault %v", s.CampaignID, s.Gates, s.Faults[0].Verdict)
	}
	if s.FailoverP95 == nil || s.ConvergeMax == nil || s.WriteLatency["during"].N == 0 {
		t.Errorf("times are missing in the summary: %+v", s.Times)
	}
	var junit struct {
		Suites []struct {
			Name     string `xml:"name,attr"`
			Failures int    `xml:"failures,attr"`
		} `xml:"testsuite"`
	}
	if err := xml.Unmarshal(stdout.Bytes(), &junit); err != nil || len(junit.Suites) != 2 || junit.Suites[0].Failures != 1 || junit.Suites[1].Failures != 0 {
		t.Errorf("JUnit %+v, %v", junit, err)
	}
	for path, want := range map[string]string{stepSummary: "## ❌ FAIL: `new`", textfile: `chaosctl_gate_met{gate="write_p50<1us"} 0`} {
		text, err := os.ReadFile(path)
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %v, want %q in\n%s", path, err, want, text)
		}
	}

	again := w.run(t, currentUser(), "check", "--quiet", filepath.Join("runs", "new"))
	again.wantStatus(t, 1)
	if !strings.Contains(again.stdout, "gate write_p50<1us: write_p50 is ") {
		t.Errorf("check does not name the gate:\n%s", again.stdout)
	}
	shown := w.explain(t, again.stdout)
	for _, want := range []string{"gate write_p50<1us: write_p50 is ", "Slowest    chaosctl show ", "PASS  cycle "} {
		if !strings.HasPrefix(shown, "FAIL  new") || !strings.Contains(shown, want) {
			t.Errorf("%q is not in\n%s", want, shown)
		}
	}
}

// TestReleaseGateForCI runs the release gate with the outputs for other programs.
func TestReleaseGateForCI(t *testing.T) {
	w := newWorkspace(t, currentUser())
	textfile := filepath.Join(w.dir, "chaosctl.prom")
	r := w.run(t, currentUser(), "campaign", "--fault", "pause", "--cycles", "1", "--output", "junit", "--metrics-textfile", textfile)
	r.wantStatus(t, 0)
	if strings.Count(r.stdout, "<testsuite ") != 2 || strings.Contains(r.stdout, "<failure") || strings.Contains(r.stdout, "<error") {
		t.Errorf("JUnit after a pass:\n%s", r.stdout)
	}
	if text, err := os.ReadFile(textfile); err != nil || !strings.Contains(string(text), `chaosctl_campaign_verdict{verdict="pass"} 1`) {
		t.Errorf("metrics after a pass: %v\n%s", err, text)
	}
}

// TestOutputsForOtherProgramsWithoutAReader closes stdout before chaosctl prints its result, which ends chaosctl.
func TestOutputsForOtherProgramsWithoutAReader(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, command := range []string{"run", "campaign"} {
		t.Run(command, func(t *testing.T) {
			w := newWorkspace(t, currentUser())
			stepSummary, textfile := filepath.Join(w.dir, "summary.md"), filepath.Join(w.dir, "chaosctl.prom")
			cmd := w.command(t, currentUser(), command, "--fault", "pause", "--cycles", "1", "--writes", "20", "--metrics-textfile", textfile)
			cmd.Env = append(cmd.Env, "GITHUB_STEP_SUMMARY="+stepSummary)
			reader, writer, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			cmd.Stdout = writer
			if err := errors.Join(reader.Close(), cmd.Start(), writer.Close()); err != nil {
				t.Fatal(err)
			}
			if err := cmd.Wait(); err == nil {
				t.Error("chaosctl printed its result without a reader")
			}
			for _, path := range []string{stepSummary, textfile} {
				if info, err := os.Stat(path); err != nil || info.Size() == 0 {
					t.Errorf("%s is missing or empty: %v", filepath.Base(path), err)
				}
			}
		})
	}
}
