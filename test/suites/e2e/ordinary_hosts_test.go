//go:build e2e

package e2e_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// edit replaces a text in a file of the project.
func (p project) edit(name, from, to string) {
	p.t.Helper()
	text := string(fileContent(p.t, filepath.Join(p.dir, name)))
	if !strings.Contains(text, from) {
		p.t.Fatalf("%s lacks %q", name, from)
	}
	p.save(name, strings.Replace(text, from, to, 1))
}

func TestUsersBelowAPrivateHome(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	const owner = 1001
	for system, fault := range map[string]string{"store.yaml": "disk_error(operation=write,count=1) then kill", "postgres-sync": "kill"} {
		t.Run(system, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, "none")
			p.edit("store.yaml", "node: {", "node: {user: nobody, ")
			p.edit("store.py", "rows = {}", "assert os.getuid() == 65534\nrows = {}")
			if err := errors.Join(os.Chown(p.dir, owner, owner), os.Chown(filepath.Join(p.dir, "store.py"), owner, owner)); err != nil {
				t.Fatal(err)
			}
			p.ask(0, "run", "--system", system, "--fault", fault, "--cycles", "1")
		})
	}
}

// The threads that sleep get no signal while their tracer is stopped.
func TestClockOfANodeUnderStrace(t *testing.T) {
	t.Parallel()
	p := newProject(t, "none")
	p.edit("store.yaml", "python3", "strace -f -o /dev/null python3")
	p.edit("store.py", "rows = {}", `import threading, time
for _ in range(8):
    threading.Thread(target=time.sleep, args=[1000], daemon=True).start()
rows = {}`)
	p.ask(0, "run", "--system", "store.yaml", "--fault", "clock_skew(for=200ms)", "--cycles", "3")
}

func TestInvariantWithTheNameOfANewerChecker(t *testing.T) {
	t.Parallel()
	p := newProject(t, "none")
	p.save("store.yaml", snapshotsDescription+"invariants: {lock_expiry: {request: GET /, result: length < 20}}\n")
	s := p.ask(1, "run", "--system", "store.yaml", "--fault", "kill", "--cycles", "1")
	if len(s.Failures) != 1 || s.Failures[0].Signature != "invariant: lock_expiry" {
		t.Errorf("got the failures %+v", s.Failures)
	}
}

func TestNodeWhoseFirstThreadHasEnded(t *testing.T) {
	t.Parallel()
	p := newProject(t, "none")
	p.save("first.py", `import ctypes, runpy, sys, threading
sys.argv.pop(0)
threading.Thread(target=runpy.run_path, args=[sys.argv[0]], kwargs={"run_name": "__main__"}).start()
ctypes.CDLL(None).pthread_exit(None)
`)
	p.save("store.yaml", strings.Replace(snapshotsDescription, "store.py", "first.py store.py", 1))
	p.ask(0, "run", "--system", "store.yaml", "--schedule", "pause(for=50ms) then kill", "--cycles", "1")
}
