//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/support/needs"
)

// TestRefusals checks that invalid or impossible campaigns are refused with one clear line before anything starts.
func TestRefusals(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		args   []string
		status int
		words  []string
	}{
		"a fault for pods":     {[]string{"--fault", "delete_pod"}, 2, []string{"needs", "attach.kubernetes"}},
		"an unknown fault":     {[]string{"--fault", "partitoin"}, 2, []string{`unknown fault "partitoin"`, "partition", "(E_UNKNOWN_FAULT)"}},
		"an unknown parameter": {[]string{"--fault", "pause(speed=3)"}, 2, []string{`"speed"`, "(E_BAD_PARAMETER)"}},
		"a bad parameter":      {[]string{"--fault", "pause(for=never)"}, 2, []string{"never", "(E_BAD_PARAMETER)"}},
		"no cycles":            {[]string{"--fault", "pause", "--cycles", "0"}, 2, []string{"--cycles", "(E_USAGE)"}},
		"a conflict":           {[]string{"--schedule", "kill(node=1) and pause(node=1)"}, 2, []string{"cannot be active at the same time", "(E_BAD_PARAMETER)"}},
		"an unknown flag":      {[]string{"--fautl", "pause"}, 2, []string{"did you mean --fault?", "(E_USAGE)"}},
		"a missing binary":     {[]string{"--fault", "pause", "--bin", "./nothing"}, 4, []string{"nothing", "--bin", "(E_NO_BINARY)"}},
		"an unwritable folder": {[]string{"--fault", "pause", "--out", "/proc/runs"}, 4, []string{"/proc/runs", "--out", "(E_OUTPUT)"}},
		"a file for a folder":  {[]string{"--fault", "pause", "--out", "/dev/null/runs"}, 4, []string{"/dev/null", "(E_OUTPUT)"}},
		"an invalid name":      {[]string{"--fault", "pause", "--id", "../x"}, 2, []string{"--id", "(E_USAGE)"}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, u := range users() {
				r := chaosctl(t, u, append([]string{"run"}, test.args...)...)
				r.wantStatus(t, test.status)
				r.wantOneError(t, test.words...)
				if r.stdout != "" {
					t.Errorf("as %v: stdout is %q, want nothing", u, r.stdout)
				}
				if _, err := os.Stat(filepath.Join(r.dir, "runs")); !os.IsNotExist(err) {
					t.Errorf("as %v: runs was left: %v", u, err)
				}
			}
		})
	}
}

// TestOutputFolderIsLocked starts a second campaign in the same output folder.
func TestOutputFolderIsLocked(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	first := w.start(t, currentUser(), "run", "--fault", "pause", "--cycles", "1000")
	first.awaitRecords(t, 1)
	second := w.command(t, currentUser(), "run", "--fault", "pause", "--cycles", "1")
	out, _ := second.CombinedOutput()
	if got := second.ProcessState.ExitCode(); got != 4 {
		t.Errorf("exit status %d, want 4: %s", got, out)
	}
	pid := strconv.Itoa(first.cmd.Process.Pid)
	if text := string(out); !strings.Contains(text, "process "+pid) || !strings.Contains(text, "(E_LOCKED)") {
		t.Errorf("got %q, want the process that holds the lock, %s", text, pid)
	}
	first.signal(t, syscall.SIGINT)
	if got := first.wait(t); got != 130 {
		t.Errorf("the first campaign exited with %d, want 130", got)
	}
	wantNoResidue(t, w)
}

// TestWithoutIptables hides iptables from chaosctl. Only partition is refused.
func TestWithoutIptables(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needs.Root(t) // to hide a program from others
	hidden := func(t *testing.T, args ...string) (int, string) {
		t.Helper()
		w := newWorkspace(t, 0)
		cmd := w.command(t, 0, args...)
		script := `for f in "$(readlink -f "$(PATH=$PATH:/usr/sbin type -P iptables)")"; do mount --bind /dev/null "$f"; done; exec "$0" "$@"`
		wrapped := exec.CommandContext(t.Context(), "unshare",
			append([]string{"--mount", "--propagation", "private", "bash", "-c", script}, cmd.Args...)...)
		wrapped.Dir, wrapped.Env = cmd.Dir, cmd.Env
		out, _ := wrapped.CombinedOutput()
		wantNoResidue(t, w)
		return wrapped.ProcessState.ExitCode(), string(out)
	}
	status, out := hidden(t, "run", "--fault", "partition", "--cycles", "1")
	if status != 4 || !strings.Contains(out, "install") || !strings.Contains(out, "iptables") {
		t.Errorf("partition: exit status %d: %s; want 4 and the package to install", status, out)
	}
	for _, fault := range []string{"pause", "kill_primary_mid_write"} {
		if status, out := hidden(t, "run", "--fault", fault, "--cycles", "1"); status != 0 {
			t.Errorf("%s: exit status %d: %s", fault, status, out)
		}
	}
	if status, out := hidden(t, "doctor"); status != 3 || !strings.Contains(out, "iptables") {
		t.Errorf("doctor: exit status %d: %s; want 3, because one fault is not supported", status, out)
	}
}

// TestWithoutNamespaces runs chaosctl as an ordinary user who cannot create namespaces.
func TestWithoutNamespaces(t *testing.T) {
	t.Parallel()
	needs.Root(t) // to limit the namespaces of others
	w := newWorkspace(t, nobody)
	cmd := w.command(t, 0, "run", "--lab", "sandbox", "--fault", "pause", "--cycles", "1")
	script := `echo 0 >/proc/sys/user/max_user_namespaces && exec setpriv --reuid 65534 --regid 65534 --clear-groups "$0" "$@"`
	wrapped := exec.CommandContext(t.Context(), "bash", append([]string{"-c", script}, cmd.Args...)...)
	wrapped.Dir, wrapped.Env = cmd.Dir, cmd.Env
	allUsers := []syscall.SysProcIDMap{{Size: nobody + 1}}
	wrapped.SysProcAttr = &syscall.SysProcAttr{ // so that the limit applies to this user namespace only
		Cloneflags: syscall.CLONE_NEWUSER, UidMappings: allUsers, GidMappings: allUsers, GidMappingsEnableSetgroups: true,
	}
	out, _ := wrapped.CombinedOutput()
	if got := wrapped.ProcessState.ExitCode(); got != 4 || !strings.Contains(string(out), "(E_NO_SANDBOX)") {
		t.Errorf("exit status %d: %s; want 4 and the reason", got, out)
	}
	wantNoResidue(t, w)
}

// TestDoctor expects that this host supports every fault, as the other tests do. Only root can cut the power.
func TestDoctor(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, u := range users() {
		r := chaosctl(t, u, "doctor")
		status, users := 0, "several users"
		if u != 0 {
			status, users = 3, "one user"
		}
		r.wantStatus(t, status)
		if want := "Images and Compose: yes (overlayfs, pid namespaces, " + users; !strings.Contains(r.stdout, want) {
			t.Errorf("as %v: doctor does not say %q:\n%s", u, want, r.stdout)
		}
		for _, fault := range faultNames(t, currentUser()) {
			if !strings.Contains(r.stdout, fault) {
				t.Errorf("as %v: doctor does not list %s:\n%s", u, fault, r.stdout)
			}
		}
	}
}
