//go:build e2e

package e2e_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// nobody is the id of an ordinary user.
const nobody = 65534

// user is the id of the user who runs chaosctl.
type user int

func (u user) String() string {
	if int(u) == os.Getuid() && u != 0 {
		return "self"
	}
	if u == 0 {
		return "root"
	}
	return "nobody"
}

// users returns root and an ordinary user if the tests run as root, else only the current user.
func users() []user {
	if needs.IsRoot() {
		return []user{0, nobody}
	}
	return []user{user(os.Getuid())}
}

func currentUser() user { return user(os.Getuid()) }

// workspace is the working directory of one test. Its temporary folder must be empty after each command.
type workspace struct{ dir, tmp string }

// newWorkspace is for a test that needs a sandbox.
func newWorkspace(t *testing.T, u user) workspace {
	t.Helper()
	needs.Namespaces(t)
	return newWorkspaceOnAnyHost(t, u)
}

func newWorkspaceOnAnyHost(t *testing.T, u user) workspace {
	t.Helper()
	dir, err := os.MkdirTemp(bin, "run-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	w := workspace{dir, filepath.Join(dir, "tmp")}
	if err := os.Mkdir(w.tmp, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, w.tmp} {
		if err := os.Chown(path, int(u), int(u)); err != nil && u != currentUser() { // its group may have another number
			t.Fatal(err)
		}
	}
	return w
}

// seeded gives a new campaign a seed, unless it has one, so that a test hits the same nodes at the same writes each time.
// CHAOSCTL_E2E_SEED selects other seeds.
func (w workspace) seeded(t *testing.T, args []string) []string {
	t.Helper()
	hasSeed := slices.ContainsFunc(args, func(arg string) bool { return arg == "--seed" || arg == "--resume" || arg == "--point" })
	if hasSeed || !slices.Contains([]string{"run", "campaign", "crash-points", "selftest"}, args[0]) {
		return args
	}
	earlier, _ := os.ReadDir(filepath.Join(w.dir, "runs")) // two campaigns of one second and seed would want the same folder
	seed := crc32.ChecksumIEEE(fmt.Appendln(nil, t.Name(), len(earlier), countFromEnv(t, "CHAOSCTL_E2E_SEED", 1)))
	return slices.Concat(args[:1], []string{"--seed", fmt.Sprintf("%x", seed)}, args[1:])
}

// patient gives a new campaign limits that a busy machine keeps, unless the test sets its own.
func patient(args []string) []string {
	if args[0] != "run" || slices.Contains(args, "--resume") {
		return args
	}
	mentions := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(strings.Join(args, " "), word) })
	}
	var limits []string
	if !mentions("--max-recovery", "--settle-timeout") { // a test that expects a failure waits for these limits
		limits = append(limits, "--max-recovery", "1m")
	}
	if !mentions("--quorum-timeout", "partition") { // a write at an isolated node only counts if it ends during the fault
		limits = append(limits, "--quorum-timeout", "2s")
	}
	return slices.Concat(args[:1], limits, args[1:])
}

func (w workspace) command(t *testing.T, u user, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program("chaosctl"), w.seeded(t, patient(args))...)
	cmd.Dir = w.dir
	// The shim of a version manager may need a second for each start of Python.
	cmd.Env = []string{"PATH=/usr/bin:" + os.Getenv("PATH"), "HOME=" + w.dir, "TMPDIR=" + w.tmp}
	cmd.Env = append(cmd.Env, "CHAOSCTL_SUBORDINATE_IDS=none") // whether the user has some depends on the host
	cmd.Env = append(cmd.Env, "CHAOSCTL_SHARE="+w.dir)         // services keep notes there; confinement_test.go does without
	if int(u) != os.Getuid() {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(u), Gid: uint32(u)}}
	}
	return cmd
}

// result is the result of a finished command.
type result struct {
	workspace
	stdout, stderr string
	status         int
}

// chaosctl runs a command in a new workspace.
func chaosctl(t *testing.T, u user, args ...string) result {
	t.Helper()
	w := newWorkspace(t, u)
	return w.run(t, u, args...)
}

// run runs a command to its end and checks that it leaves nothing behind.
func (w workspace) run(t *testing.T, u user, args ...string) result {
	t.Helper()
	return w.runCommand(t, w.command(t, u, args...))
}

func (w workspace) runCommand(t *testing.T, cmd *exec.Cmd) result {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	r := result{workspace: w, stdout: stdout.String(), stderr: stderr.String()}
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit):
		r.status = exit.ExitCode()
	case err != nil:
		t.Fatal(err)
	}
	wantNoResidue(t, w)
	return r
}

func (r result) wantStatus(t *testing.T, want int) {
	t.Helper()
	if r.status != want {
		t.Fatalf("exit status %d, want %d\nstdout:\n%s\nstderr:\n%s", r.status, want, r.stdout, r.stderr)
	}
}

// wantOneError checks that stderr has exactly one error line, which contains all words.
func (r result) wantOneError(t *testing.T, words ...string) {
	t.Helper()
	var lines []string
	for line := range strings.Lines(r.stderr) {
		if strings.HasPrefix(line, "error: ") {
			lines = append(lines, line)
		}
	}
	if len(lines) != 1 {
		t.Errorf("stderr has %d error lines, want 1:\n%s", len(lines), r.stderr)
		return
	}
	for _, word := range words {
		if !strings.Contains(lines[0], word) {
			t.Errorf("stderr %q does not contain %q", lines[0], word)
		}
	}
}

// campaign returns the folder of the only campaign.
func (w workspace) campaign(t *testing.T) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(w.dir, "runs", "*", "chaos-report.jsonl"))
	if err != nil || len(found) != 1 {
		t.Fatalf("campaigns in %s: %v, %v; want one", w.dir, found, err)
	}
	return filepath.Dir(found[0])
}

// records reads the records of the only campaign.
func (w workspace) records(t *testing.T) []metrics.Record {
	t.Helper()
	file, err := os.Open(filepath.Join(w.campaign(t), "chaos-report.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	return decodeRecords(t, bufio.NewReader(file))
}

func decodeRecords(t *testing.T, in *bufio.Reader) []metrics.Record {
	t.Helper()
	var all []metrics.Record
	for decoder := json.NewDecoder(in); decoder.More(); {
		var r metrics.Record
		if err := decoder.Decode(&r); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	return all
}

// summary reads the summary of the only campaign.
func (w workspace) summary(t *testing.T) metrics.Summary {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(w.campaign(t), "campaign-summary.json"))
	if err != nil {
		t.Fatal(err)
	}
	var s metrics.Summary
	if err := json.Unmarshal(text, &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func finding(t *testing.T, r metrics.Record, checker string) metrics.Finding {
	t.Helper()
	i := slices.IndexFunc(r.Findings, func(f metrics.Finding) bool { return f.Checker == checker })
	if i < 0 {
		t.Fatalf("cycle %d of %s has no finding of %s", r.Cycle, r.Fault, checker)
	}
	return r.Findings[i]
}
