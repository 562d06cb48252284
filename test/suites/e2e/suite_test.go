//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// suiteWorkspace returns a function that runs chaosctl beside an application with its own tests, and checks the exit status and some texts.
func suiteWorkspace(t *testing.T) (dir string, run func(status int, args []string, texts ...string)) {
	t.Helper()
	u := slices.Max(users())
	w := newWorkspace(t, u)
	if err := os.CopyFS(w.dir, os.DirFS("testdata/suite")); err != nil {
		t.Fatal(err)
	}
	return w.dir, func(status int, args []string, texts ...string) {
		t.Helper()
		r := w.run(t, u, args...)
		r.wantStatus(t, status)
		wantPrinted(t, r, texts...)
	}
}

func TestSearchSweepsTheCallsOfASuite(t *testing.T) {
	t.Parallel()
	dir, run := suiteWorkspace(t)
	search := strings.Fields("run --system app.yaml --id a --parallel 1 --max-recovery 2s --fail-fast --set bug=two_commits -- /usr/bin/python3 -m unittest api")
	run(1, search, "PUT /users/* is half done", "COMMIT after INSERT INTO users", "test_never_passes")
	files, _ := filepath.Glob(filepath.Join(dir, "runs/a/reproducers/*.yaml"))
	if len(files) != 1 {
		t.Fatalf("reproducers: %q", files)
	}
	run(1, []string{"replay", files[0]}, "is half done")
}

func TestCorrectApplicationPassesItsSuite(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	_, run := suiteWorkspace(t)
	run(0, strings.Fields("run --system app.yaml --parallel 1 -- /usr/bin/python3 -m unittest api.SignUp"), "race ")
	run(3, strings.Fields("run --system app.yaml --parallel 1 -- true"), "has made no call")
}

func TestPollsThatBeginLateDoNotHoldUpASuite(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	_, run := suiteWorkspace(t)
	run(0, strings.Fields("run --system app.yaml --parallel 1 --for 2m --cycles 3 --set bug=late_polls -- /usr/bin/python3 -m unittest crowd"), "cycle=3")
}

func TestSuiteShowsWhatNoRowShows(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for bug, test := range map[string]struct{ round, want string }{
		"hidden_error": {`"GET /users/*" server_error(node=web,request="SELECT FROM profiles",error=timeout,count=1)`, "b'0' != b'1'"},
		"no_lock":      {`"PUT /users/*" race`, "is done twice if a second one runs before"},
	} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			_, run := suiteWorkspace(t)
			schedule := "on operation " + test.round + " with(burst=1,workload=calls)"
			args := []string{"run", "--system", "app.yaml", "--set", "bug=" + bug, "--cycles", "1", "--max-recovery", "2s", "--schedule", schedule}
			run(1, append(args, strings.Fields("-- /usr/bin/python3 -m unittest api")...), test.want)
		})
	}
}
