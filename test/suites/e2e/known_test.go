//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// TestKnownFailure pastes the printed entry of a store that loses everything in a crash.
func TestKnownFailure(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	run := func(id string, args ...string) result {
		return w.run(t, u, append([]string{"run", "--id", id, "--bin", program("tinyserver-lose-at-stop"), "--cycles", "1",
			"--settle-timeout", "2s", "--fail-fast", "--fault", "pause(node=1,for=100ms) then stop(node=0)"}, args...)...)
	}
	first := run("first")
	first.wantStatus(t, 1)
	entries := regexp.MustCompile(`(?m)^known:\n( .*\n)+`).FindString(first.stdout)
	w.writeText(t, "known.yaml", entries+"  - {signature: 'crash: fixed', note: <b>issue 7}\n")

	second := run("second", "--known", "known.yaml", "--fault", "kill")
	second.wantStatus(t, 0)
	second.wantOutput(t, "result=fail", "known=true", "1 had only known failures", "did not appear: crash: fixed; note: <b>issue 7")
	w.writeText(t, "known.yaml", "")
	for _, command := range []string{"check runs/second", "verify runs/second", "run --resume runs/second", "report --out site runs"} {
		w.run(t, u, strings.Fields(command)...).wantStatus(t, 0)
	}
	junit := w.run(t, u, "check", "--output", "junit", "runs/second").stdout
	if strings.Contains(junit, "<failure") || !strings.Contains(junit, "<skipped") {
		t.Errorf("want a skipped case, and no failed one:\n%s", junit)
	}
	for name, want := range map[string]string{
		"index.html":             `(?s)1 passed, 1 failed.*<strong>known</strong>.*?runs/first/.*?runs/second/.*</table>`,
		"runs/second/index.html": `(?s)Known failures.*&lt;b&gt;issue 7`,
	} {
		page, err := os.ReadFile(filepath.Join(w.dir, "site", name))
		if err != nil || !regexp.MustCompile(want).Match(page) {
			t.Errorf("%s does not match %s: %v", name, want, err)
		}
	}
}
