//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/support/needs"
)

// TestTutorial follows the tutorial without root: it saves its files, and runs its commands. It runs alone, because its search takes
// all idle processors.
func TestTutorial(t *testing.T) {
	needs.Long(t)
	needs.Namespaces(t)
	r := newReader(t, ordinaryUser())
	r.copyExample(t, "tutorial", "examples/tutorial")
	for _, variable := range os.Environ() {
		if strings.HasPrefix(variable, "PIP_") {
			r.env = append(r.env, variable)
		}
	}
	r.follow(t, "docs/start/tutorial.md")
}

func TestReadme(t *testing.T) {
	t.Parallel()
	r := newReader(t, ordinaryUser())
	r.copyExample(t, "own-tests", "examples/own-tests")
	r.shorten = strings.NewReplacer("run --system app.yaml", "run --system app.yaml --fault kill --cycles 1") // in place of ten minutes
	r.follow(t, "README.md")
}

// TestFirstPages follows the other walk-throughs of the manual.
func TestFirstPages(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	t.Run("first_bug", func(t *testing.T) {
		t.Parallel()
		r := newReader(t, ordinaryUser())
		r.copyExample(t, "start", "examples/start")
		r.follow(t, "docs/guides/describe.md")
	})
	t.Run("compose", func(t *testing.T) {
		t.Parallel()
		needRoot(t)
		r := newReader(t, currentUser())
		if err := os.Symlink(absolute(t, "../../../examples"), filepath.Join(r.dir, "examples")); err != nil {
			t.Fatal(err)
		}
		r.env = append(os.Environ(), r.env...)
		for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOENV"} { // images.sh runs Go, and HOME is empty
			value, err := exec.CommandContext(t.Context(), "go", "env", name).Output()
			if err != nil {
				t.Fatal(err)
			}
			r.env = append(r.env, name+"="+strings.TrimSpace(string(value)))
		}
		r.enter(t, "examples/systems/shop/images.sh .", "") // tests reach no registry
		r.env = append(r.env, "PYTHON_IMAGE="+filepath.Join(r.dir, "app.tar"))
		r.follow(t, "docs/start/compose.md")
	})
}

func TestFirstBugShowsItsDescription(t *testing.T) {
	t.Parallel()
	description := string(fileContent(t, "../../../examples/start/kv.yaml"))
	if !strings.Contains(string(fileContent(t, "../../../docs/guides/describe.md")), "```yaml\n"+description+"```") {
		t.Errorf("the page does not show:\n%s", description)
	}
}

// reader is a user with a shell.
type reader struct {
	workspace
	user    user
	current string // the folder of the shell
	env     []string
	shorten *strings.Replacer // changes the commands of a page
}

func newReader(t *testing.T, u user) *reader {
	t.Helper()
	w := newWorkspace(t, u)
	env := []string{"PATH=" + bin + ":/usr/bin:" + os.Getenv("PATH"), "HOME=" + w.dir, "TMPDIR=" + w.tmp, "LANG=C.UTF-8"}
	return &reader{workspace: w, user: u, current: w.dir, env: env, shorten: strings.NewReplacer()}
}

func (r *reader) copyExample(t *testing.T, name, folder string) {
	t.Helper()
	if err := os.CopyFS(filepath.Join(r.dir, folder), os.DirFS("../../../examples/"+name)); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "chown", "-R", "--reference", r.dir, r.dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// follow saves each block that follows "as `FILE`:", and runs each block of a console.
func (r *reader) follow(t *testing.T, page string) {
	t.Helper()
	pattern := regexp.MustCompile("(?s)(?:as `([\\w.]+)`:\n\n```\\w+|```console)\n(.*?)```")
	commands := 0
	for _, block := range pattern.FindAllStringSubmatch(string(fileContent(t, "../../../"+page)), -1) {
		file, text := block[1], block[2]
		if file != "" {
			if err := os.WriteFile(filepath.Join(r.current, file), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		for _, step := range strings.Split("\n"+text, "\n$ ")[1:] {
			command, shown, _ := strings.Cut(step, "\n")
			wantShownLines(t, command, shown, r.enter(t, r.shorten.Replace(command), shown))
			commands++
		}
	}
	if commands < 5 {
		t.Errorf("found only %d commands in %s", commands, page)
	}
	wantNoResidue(t, r.workspace)
}

// enter runs a command, and returns its output. It must succeed, unless the page shows FAIL.
func (r *reader) enter(t *testing.T, command, shown string) string {
	t.Helper()
	shell := exec.CommandContext(t.Context(), "sh", "-c", `trap 'pwd >"$HOME/pwd"' EXIT; `+command)
	shell.Dir = r.current
	shell.Env = r.env
	if r.user != currentUser() {
		shell.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(r.user), Gid: uint32(r.user)}}
	}
	out, err := shell.CombinedOutput()
	want := 0
	if strings.HasPrefix(shown, "FAIL") {
		want = 1
	}
	if shell.ProcessState.ExitCode() != want {
		t.Fatalf("%s: %v, want exit status %d:\n%s", command, err, want, out)
	}
	t.Logf("$ %s\n%s", command, out) // to update a page from
	next := strings.TrimSpace(string(fileContent(t, filepath.Join(r.dir, "pwd"))))
	if next != r.current {
		r.env = append(r.env, "OLDPWD="+r.current)
	}
	r.current = next
	return string(out)
}

// wantShownLines looks for the verdicts and causes that a page shows, with any numbers.
func wantShownLines(t *testing.T, command, shown, out string) {
	t.Helper()
	number := regexp.MustCompile(`\d[\w.µ]*`)
	decisive := regexp.MustCompile(`(?m)^ *((?:PASS|FAIL|EVENTS|Replayed|Test|Faults|kill |\d+ of|service:|✓|✗|◀|\{"cycle"|[\d.]+  disk ).*)`)
	got := number.ReplaceAllString(out, "N")
	for _, match := range decisive.FindAllStringSubmatch(shown, -1) {
		// The first key may belong to a planned write or to a probe.
		line, _, _ := strings.Cut(match[1], " c1-")
		if !says(got, number.ReplaceAllString(strings.TrimSuffix(line, "…"), "N")) {
			t.Errorf("%s does not print a line like %q:\n%s", command, line, out)
		}
	}
}
