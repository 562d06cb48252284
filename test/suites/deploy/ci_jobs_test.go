//go:build e2e

package deploy_test

import (
	"bufio"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/support/needs"
)

// shellCode is a valid file name. A shell that evaluates it creates the file "evaluated".
const shellCode = "a $(touch evaluated) `touch evaluated`; *"

func (r *ciRunner) want(t *testing.T, status int, text string) {
	t.Helper()
	if r.status != status || !strings.Contains(r.log, text) {
		t.Fatalf("got status %d, want %d and %q:\n%s", r.status, status, text, r.log)
	}
	if _, err := os.Stat(filepath.Join(r.workspace, "evaluated")); err == nil {
		t.Error("an input ran as code")
	}
}

// wantArtifact looks for a text in the uploaded files that match a pattern.
func (r *ciRunner) wantArtifact(t *testing.T, pattern, text string) {
	t.Helper()
	for _, folder := range r.artifacts {
		for _, file := range installedFiles(t, filepath.Join(r.workspace, folder)) {
			if matches, _ := filepath.Match(pattern, file); matches && strings.Contains(readFile(t, r.workspace, folder, file), text) {
				return
			}
		}
	}
	t.Errorf("%q have no %s with %q:\n%s", r.artifacts, pattern, text, r.log)
}

func TestCIJobs(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const title = "Acknowledged writes are lost"
	for service, run := range map[string]func(*ciRunner, *testing.T, string, map[string]string){
		"github": (*ciRunner).github, "gitlab": (*ciRunner).gitlab,
	} {
		t.Run(service+" finds a bug", func(t *testing.T) {
			r := newRunner(t)
			run(r, t, "search", map[string]string{"flags": "--fail-fast --seed 1 --parallel 1"})
			r.want(t, 1, title)
			r.wantArtifact(t, "runs/*/index.html", title)
			r.wantArtifact(t, "*.yaml", title)
			r.wantArtifact(t, "*.xml", "<failure")
		})
		t.Run(service+" verifies its fix", func(t *testing.T) {
			r := newRunner(t)
			r.shell(t, "mv regressions '"+shellCode+"'")
			run(r, t, "regressions", map[string]string{"regressions": shellCode, "flags": "--set 'database=" + shellCode + "'"})
			r.want(t, 0, "fixed: ")
			settings, _ := filepath.Glob(filepath.Join(r.workspace, "chaos-results/runs/*/campaign.json"))
			replayed, _ := filepath.Glob(filepath.Join(r.workspace, "chaos-results/runs/replays/*/campaign.json"))
			if !slices.ContainsFunc(append(settings, replayed...), func(path string) bool { return strings.Contains(readFile(t, path), shellCode) }) {
				t.Errorf("none of %q and %q has the value of --set:\n%s", settings, replayed, r.log)
			}
			r.wantArtifact(t, "*.xml", `failures="0"`)
		})
	}
}

// newScriptRunner returns a runner that has chaosctl and the script "job" in its PATH.
func newScriptRunner(t *testing.T) *ciRunner {
	t.Helper()
	r := newRunner(t)
	r.env["PATH"] = prefix + "/bin:" + r.repository + "/deploy/ci:" + os.Getenv("PATH")
	r.setInputs(map[string]string{"system": "service.yaml", "mode": "regressions"})
	return r
}

func TestCIScript(t *testing.T) {
	t.Parallel()
	const addUnproven = `sed 's/"kill"/"pause(node=0)"/' regressions/loss.yaml >regressions/pause.yml; CHAOS_FLAGS='--cycles 1' `
	const addRefused = `sed 's/"kill"/"power_cut(silent=true)"/' regressions/loss.yaml >regressions/cut.yaml; CHAOS_FLAGS='--lab plain' `
	for name, test := range map[string]struct {
		script string
		status int
		says   string
	}{
		"no system":       {"CHAOS_SYSTEM= job", 2, "the system is not set"},
		"missing system":  {"CHAOS_SYSTEM='" + shellCode + "' job", 2, "E_USAGE"},
		"unknown mode":    {"CHAOS_MODE=nightly job", 2, "must be search or regressions"},
		"missing folder":  {"CHAOS_REGRESSIONS=typo job", 2, `"typo" does not exist`},
		"unmatched quote": {`CHAOS_FLAGS="--set 'a" job`, 2, "unmatched quote"},
		"earlier results": {"mkdir chaos-results; job", 2, "chaos-results exists"},
		"no reproducers":  {"rm regressions/*; job", 0, "has no reproducers"},
		"a suite":         {"CHAOS_MODE=search CHAOS_FLAGS='-- false' job", 3, "chaos-results/runs/"},
		"an unproven fix": {"CHAOS_FLAGS='--cycles 1 --set database=db' job", 3, "INCONCLUSIVE"},
		"a refused file":  {addRefused + "job", 1, "E_FAULT_UNSUPPORTED"},
		"a failure stays": {addUnproven + "job", 1, "2 campaigns"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newScriptRunner(t)
			r.shell(t, test.script)
			r.want(t, test.status, test.says)
		})
	}
}

// TestCancelledCIJob signals only the script, as a runner may.
func TestCancelledCIJob(t *testing.T) {
	t.Parallel()
	r := newScriptRunner(t)
	job := r.command(t, "CHAOS_FLAGS='--set database=db' exec job 2>&1")
	output, err := job.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := job.Start(); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(output); lines.Scan(); {
		r.log += lines.Text() + "\n"
		if strings.Contains(lines.Text(), " cycle=1 ") {
			job.Process.Signal(syscall.SIGTERM)
		}
	}
	job.Wait()
	r.status = job.ProcessState.ExitCode()
	r.want(t, 143, "E_INTERRUPTED")
	r.want(t, 143, "site/index.html")
}
