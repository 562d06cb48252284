//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// nodeSuite is a Node.js application in testdata with its own tests. Its variable "bug" has the values none and two_commits.
type nodeSuite struct {
	folder      string
	command     string   // runs the tests
	env         []string // has further variables for the command
	faultyRoute string   // has the bug two_commits
}

// sweep checks that the application fails with its bug, and passes without it.
func (s nodeSuite) sweep(t *testing.T) {
	t.Helper()
	t.Run("two_commits", func(t *testing.T) {
		r := s.run(t, "--set", "bug=two_commits", "--fail-fast", "--max-recovery", "2s")
		r.wantStatus(t, 1)
		wantPrinted(t, r, s.faultyRoute+" is half done", "too little in order_items")
	})
	t.Run("correct", func(t *testing.T) {
		r := s.run(t)
		r.wantStatus(t, 0)
		wantPrinted(t, r, "lost response", "checked: no half-done work damages data")
	})
}

// run installs the application in a new workspace, and runs a campaign under its tests.
func (s nodeSuite) run(t *testing.T, flags ...string) result {
	t.Helper()
	u := slices.Max(users())
	w := newWorkspace(t, u)
	if err := os.CopyFS(w.dir, os.DirFS(filepath.Join("testdata", s.folder))); err != nil {
		t.Fatal(err)
	}
	install := exec.CommandContext(t.Context(), "npm", "ci", "--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund")
	install.Dir = w.dir
	if output, err := install.CombinedOutput(); err != nil {
		t.Fatalf("npm ci: %v\n%s", err, output)
	}

	args := slices.Concat(strings.Fields("run --system app.yaml --parallel 1"), flags, []string{"--"}, strings.Fields(s.command))
	cmd := w.command(t, u, args...)
	cmd.Env = append(cmd.Env, "PATH="+os.Getenv("PATH")) // The workspace prefers /usr/bin, where Debian has an older Node.js.
	cmd.Env = append(cmd.Env, s.env...)
	r := w.runCommand(t, cmd)
	t.Log(r.stdout)
	return r
}

func TestSearchSweepsAPlaywrightSuite(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatal(err)
	}
	nodeSuite{
		folder:  "playwright",
		command: "node_modules/.bin/playwright test",
		// By default, Playwright and Node.js leave their caches in the temporary folder, which must be empty after a campaign.
		env:         []string{"CHROMIUM=" + chromium, "PWTEST_CACHE_DIR=cache", "NODE_DISABLE_COMPILE_CACHE=1"},
		faultyRoute: "POST /checkout",
	}.sweep(t)
}

func TestSearchSweepsTheSuiteOfAGraphQLServer(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	nodeSuite{folder: "graphql", command: "node --test orders.test.js", faultyRoute: "POST /graphql PlaceOrder"}.sweep(t)
}
