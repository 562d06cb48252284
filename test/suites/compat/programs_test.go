//go:build e2e

package compat_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/sshhosts"
)

// root is the folder of this module.
const root = "../../.."

// checkOut returns a folder with the files of a commit.
func checkOut(t *testing.T, commit string) string {
	t.Helper()
	var stderr bytes.Buffer
	git := exec.CommandContext(t.Context(), "git", "archive", commit)
	git.Dir, git.Stderr = root, &stderr
	archive, err := git.Output()
	if err != nil {
		t.Fatalf("cannot read the release %s from the git history: %v: %s\nIn a shallow clone, run: git fetch --unshallow", commit, err, &stderr)
	}
	dir := filepath.Join(t.TempDir(), commit)
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	tar := exec.CommandContext(t.Context(), "tar", "-x", "-C", dir)
	tar.Stdin = bytes.NewReader(archive)
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("unpack the release %s: %v: %s", commit, err, out)
	}
	return dir
}

// patience limits each wait. It is long, because a loaded machine must not fail a test.
const patience = 4 * time.Minute

// programs are the programs of one version.
type programs struct {
	source, bin string
	host        *sshhosts.Host // on which they run; nil for this one
	shared      string         // a folder of the host in which described services leave files for the test; may be empty
}

func buildPrograms(t *testing.T, source string) programs {
	t.Helper()
	p := programs{source: source, bin: t.TempDir()}
	const tinyServer = "./test/...tinyserver" // its folder differs between releases
	if err := gobuild.ProgramsOf(t.Context(), source, p.bin, "./cmd/chaosctl", "./cmd/ai-memory", tinyServer); err != nil {
		t.Fatal(err)
	}
	return p
}

// testFolder returns the path of a folder of tests in the source, such as "e2e". Its parent differs between releases.
func (p programs) testFolder(t *testing.T, name string) string {
	t.Helper()
	for _, parent := range []string{"test", "test/suites", "test/services"} {
		if exists(filepath.Join(p.source, parent, name)) {
			return "./" + parent + "/" + name
		}
	}
	t.Fatalf("%s has no folder of tests with the name %s", p.source, name)
	return ""
}

// copyTestData copies the files of the release's end-to-end tests that match a pattern.
func copyTestData(t *testing.T, old programs, pattern, dir string) {
	t.Helper()
	for _, file := range glob(t, filepath.Join(old.source, old.testFolder(t, "e2e"), "testdata"), pattern) {
		writeFile(t, filepath.Join(dir, filepath.Base(file)), readFile(t, file))
	}
}

// imageCache is the folder for images in the working directory.
const imageCache = "image-cache"

// command prepares a program in a working directory, without the settings of the user.
func (p programs) command(ctx context.Context, dir, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(p.bin, program), args...)
	if p.host != nil {
		entered := p.host.Command(cmd.Path, args...)
		cmd.Path, cmd.Args = entered.Path, entered.Args
	}
	cmd.Dir = dir
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "AI_MEMORY_") || strings.HasPrefix(variable, "GITHUB_") || strings.HasPrefix(variable, "CHAOSCTL_")
	}), "AI_MEMORY_NO_CONFIG=1", "AI_MEMORY_AGENT_ID=ann", "CHAOSCTL_ENGINE_PASSWORD="+enginePassword, "XDG_STATE_HOME="+dir,
		"CHAOSCTL_IMAGE_CACHE="+filepath.Join(dir, imageCache))
	if p.shared != "" {
		cmd.Env = append(cmd.Env, "CHAOSCTL_SHARE="+p.shared)
	}
	return cmd
}

type result struct {
	stdout, stderr string
	status         int
}

func (p programs) runWithInput(t *testing.T, dir, input, program string, args ...string) result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := p.command(ctx, dir, program, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
	var exit *exec.ExitError
	if err := cmd.Run(); ctx.Err() != nil || err != nil && !errors.As(err, &exit) {
		t.Fatalf("%s: %v: %s", cmd, err, &stderr)
	}
	return result{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

func (p programs) run(t *testing.T, dir, program string, args ...string) result {
	t.Helper()
	return p.runWithInput(t, dir, "", program, args...)
}

// output returns what a program prints. The program must end with the given status.
func (p programs) output(t *testing.T, dir string, status int, program string, args ...string) string {
	t.Helper()
	r := p.run(t, dir, program, args...)
	if r.status != status {
		t.Fatalf("%s %s: status %d, want %d\n%s%.2000s", program, strings.Join(args, " "), r.status, status, r.stderr, r.stdout)
	}
	return r.stdout
}

// process is a program that runs until it is stopped or the test ends. A failed test shows its output.
type process struct {
	cmd  *exec.Cmd
	done chan struct{}
}

func (p programs) start(t *testing.T, dir, program string, args ...string) *process {
	t.Helper()
	var output bytes.Buffer
	started := &process{p.command(t.Context(), dir, program, args...), make(chan struct{})}
	started.cmd.Stdout, started.cmd.Stderr = &output, &output
	if err := started.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = started.cmd.Wait() // signals end it
		close(started.done)
	}()
	t.Cleanup(func() {
		<-started.done
		if t.Failed() {
			t.Logf("%s\n%s", started.cmd, output.Bytes()[max(0, output.Len()-1500):])
		}
	})
	return started
}

func (p *process) hasEnded() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

func (p *process) stop(t *testing.T, signal syscall.Signal) {
	t.Helper()
	_ = p.cmd.Process.Signal(signal) // it may have ended
	waitFor(t, "the end of "+p.cmd.String(), p.hasEnded)
}

func waitFor(t *testing.T, what string, condition func() bool) {
	t.Helper()
	if !eventually(condition) {
		t.Fatalf("waited %s for %s", patience, what)
	}
}

func eventually(condition func() bool) bool {
	for deadline := time.Now().Add(patience); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// runTool runs a program of this machine, which must succeed. Go gets the flags of "make build", and may add dependencies.
func runTool(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOFLAGS=-trimpath -buildvcs=false -mod=mod")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// glob returns the files in a folder that match a pattern. There must be one.
func glob(t *testing.T, dir, pattern string) []string {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dir, pattern))
	if len(files) == 0 {
		t.Fatalf("%s has no file %s", dir, pattern)
	}
	return files
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
