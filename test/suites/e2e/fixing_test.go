//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/reproducer"
	"chaosctl/test/support/needs"
)

const snapshotsDescription = `name: snapshots
vars: {notes: none, password: none}
node: {command: "python3 -S store.py {{.Port}} {{.Dir}}", ready_timeout: 60s}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}", timeout: 30s}
read_all: {request: GET /}
guarantees: {copies: 1, synced: false}
defaults: {nodes: 1, writes: 40, concurrency: 2, max_recovery: 1m, settle_timeout: 1s}
`

// project is a folder with the store of testdata/snapshots.py.
type project struct {
	workspace
	t *testing.T
}

func newProject(t *testing.T, bug string) project {
	t.Helper()
	p := project{newWorkspace(t, currentUser()), t}
	p.save("store.yaml", snapshotsDescription)
	p.setBug(bug)
	return p
}

func (p project) save(name, text string) {
	p.t.Helper()
	path := filepath.Join(p.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

func (p project) setBug(bug string) {
	p.t.Helper()
	p.save("store.py", strings.Replace(string(fileContent(p.t, "testdata/snapshots.py")), "forgets", bug, 1))
}

// saveReproducer writes one whose loss has happened in all of ten cycles.
func (p project) saveReproducer(name, schedule string) {
	p.t.Helper()
	p.save(name, fmt.Sprintf("reproducer: 1\nsignature: data loss\nsystem: {name: snapshots, description: {path: store.yaml}}\n"+
		"schedule: %s\ncycles: 10\nfailed: 10\n", schedule))
}

func (p project) ask(status int, args ...string) (s metrics.Summary) {
	p.t.Helper()
	r := p.run(p.t, currentUser(), append(args, "--output", "json")...)
	r.wantStatus(p.t, status)
	if err := json.Unmarshal([]byte(r.stdout), &s); err != nil {
		p.t.Fatal(err)
	}
	return s
}

func (p project) wantReplay(status int, want metrics.Recurrence, args ...string) metrics.Summary {
	p.t.Helper()
	s := p.ask(status, append([]string{"replay"}, args...)...)
	if s.Replay == nil || s.Replay.Outcome != want {
		p.t.Fatalf("replay %v: got %+v, want %s", args, s.Replay, want)
	}
	return s
}

func TestReproducerOutlivesItsCampaignSmoke(t *testing.T) {
	t.Parallel()
	p := newProject(t, "forgets")
	found := p.ask(1, "run", "--system", "store.yaml", "--fault", "kill", "--cycles", "4", "--id", "bug", "--settle-timeout", "1s",
		"--set", "notes="+p.dir+"/notes", "--set", "password=hunter2")
	text := string(fileContent(t, found.Failures[0].Reproducer))
	if regexp.MustCompile("python|hunter2|" + regexp.QuoteMeta(p.dir)).MatchString(text) {
		t.Errorf("the reproducer has a command, a secret or an absolute path:\n%s", text)
	}
	p.setBug("none")
	p.run(t, currentUser(), "replay", "runs/bug").wantOneError(t, "--set password=")
	if s := p.wantReplay(0, metrics.Fixed, "runs/bug", "--set", "password=hunter2"); s.Replay.Passed != 10 || !strings.Contains(s.Program, "store.py") {
		t.Errorf("%+v with %s, want ten cycles of the edited script", s.Replay, s.Program)
	}

	if err := os.RemoveAll(filepath.Join(p.dir, "runs")); err != nil {
		t.Fatal(err)
	}
	p.save("kept/loss.yaml", text)
	elsewhere := project{newWorkspace(t, currentUser()), t}
	args := []string{filepath.Join(p.dir, "kept/loss.yaml"), "--set", "password=x"}
	elsewhere.run(t, currentUser(), "replay", args[0]).wantOneError(t, "line ", "--set password=")
	elsewhere.wantReplay(3, metrics.Unproven, append(args, "--cycles", "1")...)
	p.setBug("forgets")
	elsewhere.wantReplay(1, metrics.SameFailure, args...)
	p.setBug("refuses")
	elsewhere.wantReplay(1, metrics.OtherFailure, args...)
}

// The fix removes the sync, at which the store had no file.
func TestReplayTriesTheOtherSteps(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newProject(t, "unlinks")
	p.saveReproducer("loss.yaml", "crash_at(call=sync,file=state.json.tmp,hold=0s,wait=500ms)")
	p.wantReplay(1, metrics.SameFailure, "loss.yaml")
	p.setBug("none")
	if s := p.wantReplay(0, metrics.Fixed, "loss.yaml"); !strings.Contains(s.Replay.Reason, "other steps") {
		t.Errorf("got %+v", s.Replay)
	}
}

func TestSearchRunsRegressionsFirst(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newProject(t, "forgets")
	p.save("store.yaml", snapshotsDescription+"regressions: kept\n")
	p.saveReproducer("kept/a.yaml", "kill")
	p.saveReproducer("kept/b.yaml", "crash_at(call=truncate,file=gone,wait=100ms)")
	p.saveReproducer("kept/c.yaml", "a_removed_action")
	search := []string{"run", "--system", "store.yaml", "--cycles", "3", "--parallel", "1", "--settle-timeout", "1s"}
	s := p.ask(1, append(search, "--fail-fast")...)
	if f := s.Failures[0]; f.Cycle != 1 || f.Reproducer != filepath.Join(p.dir, "kept/a.yaml") {
		t.Errorf("got %+v", f)
	}
	p.setBug("none")
	for _, args := range [][]string{append(search, "--id", "fixed"), {"run", "--resume", "runs/fixed"}} {
		s = p.ask(3, args...)
		if r := s.Regressions; s.Planned != 3 || r[0].Passed != 1 || r[1].Outcome != metrics.Stale || r[2].Outcome != metrics.NotRun {
			t.Errorf("%v: %d cycles with %+v", args, s.Planned, r)
		}
		if len(s.Reasons) != 1 || !strings.Contains(s.Reasons[0], "c.yaml") {
			t.Errorf("%v: the reasons are %q, want only the test that cannot run", args, s.Reasons)
		}
	}
	p.run(t, currentUser(), "verify", "runs/fixed").wantStatus(t, 3)

	p.saveReproducer("kept/c.yaml", "stop")
	p.save("store.yaml", strings.Replace(snapshotsDescription, "defaults: {", "defaults: {faults: [kill], ", 1)+"regressions: kept\n")
	s = p.ask(0, "run", "--system", "store.yaml", "--cycles", "1", "--without", "stop", "--id", "named")
	if r := s.Regressions; s.Planned != 3 || s.Search != nil || r[0].Passed != 1 || r[1].Outcome != metrics.Stale || r[2].Outcome != metrics.NotRun {
		t.Errorf("with default faults: %d cycles with %+v", s.Planned, r)
	}
	p.run(t, currentUser(), "verify", "runs/named").wantStatus(t, 0)
}

func TestSearchReducesItsFailure(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newProject(t, "refuses")
	s := p.ask(1, "run", "--system", "store.yaml", "--for", "1h", "--cycles", "1", "--max-recovery", "1s", "--concurrency", "1")
	file, err := reproducer.Read(s.Failures[0].Reproducer)
	if err != nil || file.Failed != 10 || !strings.Contains(file.Schedule, "kill") || len(p.records(t)) != 1 {
		t.Errorf("got %+v, %v after %d cycles", file, err, len(p.records(t)))
	}
}

// TestBisectRecipe runs the script and the commands of docs/guides/failures.md. Two commits do not start.
func TestBisectRecipe(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newProject(t, "none")
	shell := func(script string) string {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
		cmd.Dir = p.dir
		cmd.Env = []string{"PATH=" + bin + ":/usr/bin:" + os.Getenv("PATH"), "HOME=" + p.dir, "TMPDIR=" + p.tmp}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
	p.save("Makefile", "all:\n")
	shell("git init -q; git config user.name test; git config user.email test@example.com; git add .; git commit -qm first; git tag v1.0")
	for _, bug := range []string{`" no Python`, `" still none`, "harmless", "forgets"} {
		p.setBug(bug)
		shell("git commit -qam '" + bug + "'")
	}
	shell("git commit -q --allow-empty -m last")
	p.saveReproducer("bug.yaml", "kill")
	_, recipe, _ := strings.Cut(string(fileContent(t, "../../../docs/guides/failures.md")), "## Find the commit")
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(recipe, 2)
	p.save("bisect.sh", blocks[0][1])
	guilty := strings.TrimSpace(shell("git rev-parse HEAD~"))
	if out := shell(blocks[1][1]); !strings.Contains(out, guilty+" is the first") {
		t.Errorf("want %s:\n%s", guilty, out)
	}
}
