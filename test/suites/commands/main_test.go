//go:build integration

package commands

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"chaosctl/internal/files/filetree"
	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/needs"
)

// bin is the folder with chaosctl.
var bin string

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	var err error
	if bin, err = os.MkdirTemp("", "chaosctl-commands-"); err == nil {
		defer os.RemoveAll(bin)
		os.Chmod(bin, 0o755)
		err = gobuild.Programs(context.Background(), bin, "chaosctl/cmd/chaosctl")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// Exit statuses.
const (
	pass = iota
	fail
	usage
	inconclusive
	refused
)

// careful replaces the file settings safely.
const careful = "echo new >tmp && sync tmp && mv tmp settings && sync ."

// home has the user's folder "work" with the file "settings", and the folder "other" with the file "file".
type home struct {
	*testing.T
	dir  string
	user *syscall.Credential
}

// newHome belongs to an ordinary user, unless a test that runs as root wants to stay root.
func newHome(t *testing.T, staysRoot bool, setup string) home {
	t.Helper()
	needs.Namespaces(t)
	t.Parallel()
	dir, err := os.MkdirTemp("", "home")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { filetree.Remove(dir) })
	h := home{T: t, dir: dir}
	if os.Getuid() == 0 && !staysRoot {
		h.user = &syscall.Credential{Uid: 65534, Gid: 65534}
		os.Chown(dir, 65534, 65534)
	}
	h.expect(pass, "mkdir work other tmp; echo other >other/file; cd work; echo old >settings\n"+setup)
	return h
}

func (h home) shell(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", "umask 022\n"+script)
	cmd.Dir = h.dir
	cmd.Env = []string{"PATH=" + bin + ":/usr/bin:/bin", "HOME=" + h.dir, "TMPDIR=" + h.dir + "/tmp"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: h.user}
	return cmd
}

// expect runs a script, and checks its status and parts of its output.
func (h home) expect(status int, script string, parts ...string) string {
	h.Helper()
	cmd := h.shell(script)
	output, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != status {
		h.Fatalf("%s: exit status %d, want %d:\n%s", script, got, status, output)
	}
	for _, part := range parts {
		if !strings.Contains(string(output), part) {
			h.Errorf("%s: the output lacks %q:\n%s", script, part, output)
		}
	}
	return string(output)
}

// state changes with any change in the user's folders, and with any file that is left in the temporary one.
func (h home) state() string {
	var text strings.Builder
	for _, dir := range []string{"work", "other"} {
		filepath.Walk(filepath.Join(h.dir, dir), func(path string, info fs.FileInfo, _ error) error {
			fmt.Fprintln(&text, path, info.Size(), info.Sys().(*syscall.Stat_t).Ctim)
			return nil
		})
	}
	left, _ := os.ReadDir(filepath.Join(h.dir, "tmp"))
	return fmt.Sprint(text.String(), left)
}

// sweep is expect for the arguments of crash-points. It also checks that the user's folders stay as they are.
func (h home) sweep(status int, arguments string, parts ...string) string {
	h.Helper()
	before := h.state()
	output := h.expect(status, "cd work; chaosctl crash-points --seed 1 "+arguments, parts...)
	if after := h.state(); after != before {
		h.Errorf("%s has changed\n%s\ninto\n%s", arguments, before, after)
	}
	return output
}
