//go:build e2e

package e2e_test

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/needs"
)

// selftestResult has the fields of a self-test's result that the tests use.
type selftestResult struct {
	Passed  bool `json:"passed"`
	Caught  int  `json:"caught"`
	Mutants []struct {
		Mutant string `json:"mutant"`
		Caught int    `json:"caught"`
	} `json:"mutants"`
	Healthy struct {
		Verdict        string `json:"verdict"`
		Cycles         int    `json:"cycles"`
		FalsePositives int    `json:"false_positives"`
		Issues         []any  `json:"issues"`
	} `json:"healthy"`
}

func selftest(t *testing.T, executable string, args ...string) (result, selftestResult) {
	t.Helper()
	w := newWorkspace(t, currentUser())
	cmd := w.command(t, currentUser(), append([]string{"selftest", "--mutants", program("mutant"), "--output", "json"}, args...)...)
	cmd.Path = program(executable)
	r := w.runCommand(t, cmd)
	var s selftestResult
	if err := json.Unmarshal([]byte(r.stdout), &s); err != nil {
		t.Fatalf("%v: exit status %d\n%s\n%s", err, r.status, r.stdout, r.stderr)
	}
	return r, s
}

// TestSearchPasses runs the first clusters of a search on the memory server, and the commands that read its result.
func TestSearchPasses(t *testing.T) {
	needs.Long(t)
	const cycles = 16
	r := chaosctl(t, currentUser(), "run", "--cycles", strconv.Itoa(cycles), "--seed", "1", "--parallel", "2", "--writes", "100", "--verbose")
	r.wantStatus(t, 0)
	if got := len(r.records(t)); got != cycles || !says(r.stdout, "clusters lost an acknowledged write") {
		t.Errorf("%d records, want %d on shared clusters:\n%s", got, cycles, r.stdout)
	}
	dir := r.campaign(t)
	for _, args := range [][]string{{"check", dir}, {"verify", dir}, {"replay", dir, "--cycle", "2"}} {
		r.run(t, currentUser(), args...).wantStatus(t, 0)
	}
}

// TestSelftest catches a few mutants. The others take longer: see make selftest.
func TestSelftest(t *testing.T) {
	needs.Long(t)
	args := []string{"--seeds", "1", "--for", "10m", "--parallel", "2", "--healthy-cycles", "2"}
	mutants := []string{"ack-refused", "drop-nth", "empty-after-kill", "no-fsync", "truncate"}
	for _, m := range mutants {
		args = append(args, "--mutant", m)
	}
	if err := gobuild.Programs(t.Context(), bin, "./testdata/shortmix"); err != nil {
		t.Fatal(err)
	}
	r, s := selftest(t, "shortmix", args...)
	if len(s.Healthy.Issues) > 0 { // in the whole output, they come last
		t.Logf("issues of the healthy server: %v", s.Healthy.Issues)
	}
	r.wantStatus(t, 0)
	if !s.Passed || s.Caught != len(mutants) || s.Healthy.FalsePositives != 0 {
		t.Errorf("got %+v\n%s", s, r.stderr)
	}
}

// TestSelftestFails runs the healthy server instead of a mutant, and a broken server instead of the healthy one.
func TestSelftestFails(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	r, s := selftest(t, "chaosctl", "--mutants", program("ai-memory"), "--mutant", "duplicate", "--seeds", "1", "--for", "3s", "--healthy-cycles", "1")
	r.wantStatus(t, 1)
	if s.Passed || s.Caught != 0 || len(s.Mutants) != 1 || s.Mutants[0].Caught != 0 {
		t.Errorf("the self-test passed with a healthy server as a mutant: %+v", s)
	}
	r, s = selftest(t, "chaosctl", "--bin", program("tinyserver-truncate"), "--mutant", "truncate", "--seeds", "1", "--healthy-cycles", "1")
	r.wantStatus(t, 1)
	if s.Passed || s.Caught != 1 || s.Healthy.FalsePositives == 0 {
		t.Errorf("the self-test passed with a broken server as the healthy one: %+v", s)
	}
}

func TestSelftestRefuses(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, test := range []struct {
		args   []string
		status int
		words  string
	}{
		{[]string{"--mutant", "honest"}, 2, `--mutant: "honest" must be one of ack-before-commit,`},
		{[]string{"--seeds", "0"}, 2, "--seeds: 0 must be at least 1"},
		{[]string{"--healthy-cycles", "-1"}, 2, "cycles: -1 must be from 1"},
		{[]string{"--mutants", "/nonexistent/mutant"}, 4, "cannot run the mutants /nonexistent/mutant"},
		{[]string{"--mutants", program("mutant"), "--bin", "/nonexistent/server"}, 4, "cannot run the server /nonexistent/server"},
	} {
		r := chaosctl(t, currentUser(), append([]string{"selftest"}, test.args...)...)
		r.wantStatus(t, test.status)
		if !strings.Contains(r.stderr, test.words) {
			t.Errorf("%q: %s, want %q", test.args, r.stderr, test.words)
		}
	}
}
