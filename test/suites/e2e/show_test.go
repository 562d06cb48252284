//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// TestFailureExplainsItselfSmoke runs the command that the output of a failed campaign ends with.
func TestFailureExplainsItselfSmoke(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	server := w.dir + "/ai-memory-mutant-truncate" // the name selects the bug
	if err := os.Symlink(program("mutant"), server); err != nil {
		t.Fatal(err)
	}
	failed := w.run(t, currentUser(), "run", "--bin", server, "--fault", "kill", "--cycles", "1", "--writes", "40", "--settle-timeout", "1s")
	failed.wantStatus(t, 1)
	shown := w.explain(t, failed.stdout)
	const decisive = `(?m)^ +\d+\.\d{3}  reading  .*  <== this value was never written$`
	if !regexp.MustCompile(decisive).MatchString(shown) {
		t.Errorf("no line matches %s:\n%s", decisive, shown)
	}
}

// explain runs the first command that the output of a failed campaign names.
func (w workspace) explain(t *testing.T, output string) string {
	t.Helper()
	found := regexp.MustCompile(`(?m)^ *Explain +((?:.*\\\n)*.*)$`).FindStringSubmatch(output)
	if found == nil {
		t.Fatalf("the output has no command that explains the failure:\n%s", output)
	}
	command := found[1]
	shell := exec.CommandContext(t.Context(), "sh", "-c", command)
	shell.Dir, shell.Env = w.dir, []string{"PATH=" + bin + ":" + os.Getenv("PATH")}
	shown, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, shown)
	}
	return string(shown)
}

// says reports whether an output has a phrase, which the result of a campaign may wrap.
func says(output, phrase string) bool {
	return strings.Contains(output, phrase) || strings.Contains(regexp.MustCompile(`\n +`).ReplaceAllString(output, " "), phrase)
}
