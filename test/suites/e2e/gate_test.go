//go:build e2e

package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/postgres"
)

// gateFiles are the results that every complete release gate has.
func gateFiles() []string {
	return []string{"phase1-node-a.json", "phase1-node-b.json", "phase1-node-c.json", "phase2.json", "phase3.json", "phase4.json"}
}

func readObject(t *testing.T, path string) map[string]any {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var object map[string]any
	if err := json.Unmarshal(text, &object); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return object
}

// TestCampaignPasses runs a whole release gate with one cycle per fault, and checks that verify needs each of its files.
func TestCampaignPasses(t *testing.T) {
	for _, u := range users() {
		t.Run(u.String(), func(t *testing.T) {
			if u != currentUser() {
				needs.Long(t)
			}
			w := newWorkspace(t, u)
			r := w.run(t, u, "campaign", "--id", "x", "--ref", "v1", "--cycles", "1")
			r.wantStatus(t, 0)
			dir := filepath.Join(w.dir, "runs", "x")
			summary := readObject(t, filepath.Join(dir, "campaign-summary.json"))
			if summary["campaign_id"] != "x" || summary["ai_memory_git_ref"] != "v1" || summary["overall_pass"] != true {
				t.Errorf("summary %v", summary)
			}
			if phases, _ := summary["phases"].([]any); len(phases) != len(gateFiles()) {
				t.Errorf("the summary has %d phases, want %d", len(phases), len(gateFiles()))
			}
			for _, file := range gateFiles() {
				if pass := readObject(t, filepath.Join(dir, file))["pass"]; pass != true {
					t.Errorf("%s: pass is %v", file, pass)
				}
			}
			page, err := os.ReadFile(filepath.Join(dir, "site", "runs", "x", "index.html"))
			if err != nil || bytes.Count(page, []byte(`<span class="pill pass">`)) < 5 { // the campaign and its four phases
				t.Errorf("the site does not say that every phase passed: %v", err)
			}
			w.run(t, u, "verify", "runs/x").wantStatus(t, 0)
			w.run(t, u, "check", "runs/x").wantStatus(t, 0)
			w.run(t, u, "run", "--resume", "runs/x").wantStatus(t, 2)
			for _, file := range append(gateFiles(), "campaign-summary.json") {
				path := filepath.Join(dir, file)
				if err := os.Rename(path, path+".away"); err != nil {
					t.Fatal(err)
				}
				w.run(t, u, "verify", "runs/x").wantStatus(t, 3)
				if err := os.Rename(path+".away", path); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// TestCampaignFailsWithoutReplication tests a server that acknowledges some writes without replicating them.
func TestCampaignFailsWithoutReplication(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const mutant = "ai-memory-mutant-ack-before-replicating"
	dir := t.TempDir()
	if err := os.Symlink(program("mutant"), filepath.Join(dir, mutant)); err != nil {
		t.Fatal(err)
	}
	server := script(t, // the mutant has only the command serve
		`if [ "$1" = serve ]; then exec `+filepath.Join(dir, mutant)+` "$@"; fi`,
		`exec `+program("ai-memory")+` "$@"`)
	r := chaosctl(t, currentUser(), "campaign", "--cycles", "1", "--fault", "pause", "--settle-timeout", "2s", "--bin", server)
	r.wantStatus(t, 1)
	for file, want := range map[string]metrics.Verdict{
		"phase1-node-a.json": metrics.Pass, "phase2.json": metrics.Fail, "phase3.json": metrics.Pass, "phase4.json": metrics.Fail,
	} {
		if got := readObject(t, filepath.Join(r.campaign(t), file))["verdict"]; got != want.String() {
			t.Errorf("%s: verdict %v, want %v", file, got, want)
		}
	}
	if _, err := os.Stat(filepath.Join(r.campaign(t), "logs", "phase2", "node0.log")); err != nil {
		t.Errorf("the logs of the failed phase: %v", err)
	}
	for _, want := range []string{
		"phase 2 (federation): ", "acknowledged writes after 10s, such as \"agent ", filepath.Join(r.campaign(t), "logs", "phase2"), "FAIL  cycle 1 of ",
	} {
		if shown := r.explain(t, r.stdout); !strings.Contains(shown, want) {
			t.Errorf("%q is not in\n%s", want, shown)
		}
	}
}

// TestCampaignHidesThePassword migrates to a database of the user.
func TestCampaignHidesThePassword(t *testing.T) {
	needs.Long(t)
	const password = "hunter2"
	server := postgres.Start(t)
	url := strings.Replace(server.URL("postgres"), "postgres@", "postgres:"+password+"@", 1)
	r := chaosctl(t, currentUser(), "campaign", "--cycles", "1", "--fault", "pause", "--verbose", "--postgres", url)
	r.wantStatus(t, 0)
	if strings.Contains(r.stdout+r.stderr, password) {
		t.Errorf("the output contains the password:\n%s%s", r.stdout, r.stderr)
	}
	err := filepath.WalkDir(r.dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		if strings.Contains(string(text), password) {
			t.Errorf("%s contains the password", path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// TestCampaignNeedsPostgres hides the programs of PostgreSQL. The other phases must run.
func TestCampaignNeedsPostgres(t *testing.T) {
	needs.Root(t) // to hide installed programs
	w := newWorkspace(t, currentUser())
	cmd := w.command(t, currentUser(), "campaign", "--id", "x", "--cycles", "1", "--fault", "pause")
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		t.Fatal(err)
	}
	cmd.Path = unshare
	cmd.Args = slices.Concat([]string{
		"unshare", "--mount", "sh", "-c", `if [ -d /usr/lib/postgresql ]; then mount -t tmpfs none /usr/lib/postgresql; fi; exec "$@"`, "sh",
	}, cmd.Args)
	cmd.Env = append(cmd.Env, "PATH=/usr/bin:/bin:/usr/sbin:/sbin")
	output, err := cmd.CombinedOutput()
	if exit := new(exec.ExitError); !errors.As(err, &exit) || exit.ExitCode() != 3 {
		t.Errorf("%v, want exit status 3\n%s", err, output)
	}
	if !strings.Contains(string(output), "install the package postgresql or give --postgres") {
		t.Errorf("the output does not say what to install:\n%s", output)
	}
	dir := filepath.Join(w.dir, "runs", "x")
	if _, err := os.Stat(filepath.Join(dir, "phase3.json")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("phase3.json exists or cannot be read: %v", err)
	}
	if summary := readObject(t, filepath.Join(dir, "campaign-summary.json")); summary["overall_pass"] != false {
		t.Errorf("overall_pass is %v", summary["overall_pass"])
	}
	if pass := readObject(t, filepath.Join(dir, "phase4.json"))["pass"]; pass != true {
		t.Errorf("phase 4: pass is %v", pass)
	}
}

// TestInterruptedCampaign interrupts the migration. The results of earlier phases stay, and the database server ends.
func TestInterruptedCampaign(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	r := w.start(t, currentUser(), "campaign", "--id", "x")
	dir := filepath.Join(w.dir, "runs", "x")
	r.awaitFile(t, "phase2.json")
	r.signal(t, syscall.SIGINT)
	if got := r.wait(t); got != 130 {
		t.Errorf("exit status %d, want 130\n%s", got, r.stderr.String())
	}
	wantNoResidue(t, w)
	if summary := readObject(t, filepath.Join(dir, "campaign-summary.json")); summary["verdict"] != metrics.Inconclusive.String() {
		t.Errorf("verdict %v, want inconclusive", summary["verdict"])
	}
	w.run(t, currentUser(), "verify", "runs/x").wantStatus(t, 3)
}
