//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/support/needs"
)

// withScripts returns a command of root whose PATH begins with shell scripts, which are given by their names.
func withScripts(t *testing.T, scripts map[string]string, args string) (workspace, *exec.Cmd) {
	t.Helper()
	needRoot(t)
	w := newWorkspace(t, 0)
	for name, script := range scripts {
		text := fmt.Sprintf("#!/bin/sh\ncd %q\n%s\n", w.dir, script)
		if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	cmd := w.command(t, 0, strings.Fields(args)...)
	cmd.Env = append(cmd.Env, "PATH="+w.dir+":"+os.Getenv("PATH"))
	return w, cmd
}

const failingScript = "echo not in this kernel >&2; exit 1"

// iptablesWithout imitates a kernel that lacks the module for the rules with a word.
func iptablesWithout(word string) map[string]string {
	const script = `rules=$(cat); case $rules in *%s*) %s; esac; echo "$rules" | /usr/sbin/iptables-restore "$@"`
	return map[string]string{"iptables": `exec /usr/sbin/iptables "$@"`, "iptables-restore": fmt.Sprintf(script, word, failingScript)}
}

func TestMissingFeatureIsRefusedBeforeTheFirstCycle(t *testing.T) {
	t.Parallel()
	for fault, scripts := range map[string]map[string]string{
		"partition":          {"iptables": failingScript},
		"partition(port=80)": iptablesWithout("multiport"),
		"packet_loss":        iptablesWithout("statistic"),
		"latency":            iptablesWithout("NFQUEUE"),
		"bandwidth":          iptablesWithout("raw"),
		"drop_acks":          iptablesWithout("REDIRECT"),
		"power_cut":          {"mkfs.ext4": failingScript},
		"disk_error":         {"mkfs.ext4": failingScript},
		"revert_disk":        {"cp": failingScript},
	} {
		t.Run(fault, func(t *testing.T) {
			w, cmd := withScripts(t, scripts, "run --cycles 1 --fault "+fault)
			r := w.runCommand(t, cmd)
			r.wantStatus(t, 4)
			if !says(r.stderr, "this host cannot") {
				t.Errorf("the error names no feature: %s", r.stderr)
			}
			if _, err := os.Stat(filepath.Join(w.dir, "runs")); err == nil {
				t.Error("the campaign has begun")
			}
		})
	}
}

func TestSearchLeavesOutOnlyWhatNeedsAMissingFeature(t *testing.T) {
	t.Parallel()
	w, cmd := withScripts(t, iptablesWithout("statistic"), "run --verbose --bin ./missing")
	r := w.runCommand(t, cmd)
	r.wantStatus(t, 4) // the missing program saves the time of the cycles
	if !says(r.stderr, "packet_loss: this host cannot drop random packets") || strings.Count(r.stderr, "this host cannot") != 1 {
		t.Errorf("want only packet_loss to be left out for the host:\n%s", r.stderr)
	}
}

func TestOtherBackendOfIptablesTakesOver(t *testing.T) {
	t.Parallel()
	w, cmd := withScripts(t, iptablesWithout("COMMIT"), "run --cycles 1 --fault partition")
	w.runCommand(t, cmd).wantStatus(t, 0)
}

func TestDoctorKeepsItsResultsAfterASignal(t *testing.T) {
	t.Parallel()
	const hang = "touch hangs; sleep 600"
	w, cmd := withScripts(t, map[string]string{"iptables": `test -e seen || { touch seen; exit 1; }; ` + hang}, "doctor --output json")
	r := w.startCommand(t, cmd)
	await(t, "a probe hangs", func() bool {
		_, err := os.Stat(filepath.Join(w.dir, "hangs"))
		return err == nil
	})
	r.signal(t, syscall.SIGTERM)
	if status := r.wait(t); status != 143 {
		t.Errorf("exit status %d, want 143", status)
	}
	var results []struct{ Fault string }
	if err := json.Unmarshal(r.stdout.Bytes(), &results); err != nil {
		t.Fatal(err)
	}
	if begun := strings.Count(r.stderr.String(), "] trying "); len(results) == 0 || len(results) != begun-1 {
		t.Errorf("got %v, want all but the last of:\n%s", results, &r.stderr)
	}
	wantNoResidue(t, w)
}

func TestDoctorLimitsEachProbe(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "doctor", "--timeout", "1ms")
	r.wantStatus(t, 3) // replace_member needs no probe
	if !says(r.stdout, "no result within 1ms") {
		t.Errorf("the limit is not named:\n%s", r.stdout)
	}
}

func TestDoctorWithoutNamespaces(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := newWorkspaceOnAnyHost(t, currentUser())
	r := w.runCommand(t, w.confined(t, "doctor"))
	r.wantStatus(t, 3)
	text := strings.Join(strings.Fields(r.stdout), " ")
	for _, want := range []string{"kill yes", "pause yes", "partition no", "power_cut yes", "using the plain lab", "it needs a sandbox: ", "Compose: no"} {
		if !strings.Contains(text, want) {
			t.Errorf("doctor does not say %q:\n%s", want, r.stdout)
		}
	}
}
