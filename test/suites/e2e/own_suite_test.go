//go:build e2e

package e2e_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/support/needs"
)

func TestUpRunsAnExistingSuite(t *testing.T) {
	t.Parallel()
	u := slices.Max(users())
	w := withOwnTests(t, newWorkspace(t, u))
	w.writeText(t, "test_plain.py", "def test_plain(): pass\n")
	const script = `pytest test_suite.py && PYTHONPATH=src pytest test_plain.py && python3 -m tabnanny -v test_plain.py`
	r := w.run(t, u, "up", "--system", "suite.yaml", "--", "sh", "-c", script)
	r.wantStatus(t, 0)
	wantPrinted(t, r, "13 passed", "1 passed", "Clean bill of health")
}

func TestUpRunsAnExistingSuiteWithoutNamespaces(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := withOwnTests(t, newWorkspaceOnAnyHost(t, currentUser()))
	const script = `pytest test_suite.py -k 'not sandbox' && pytest -q test_deposit.py`
	r := w.runCommand(t, w.confinedUser(t, "up", "--system", "suite.yaml", "--", "sh", "-c", script))
	r.wantStatus(t, 1)
	wantPrinted(t, r, "using the plain lab", "8 passed", "[blind] - assert 200 == 100", "1 failed, 1 passed")
}

func TestUpFailsAScriptThatNeverReachesTheCluster(t *testing.T) {
	t.Parallel()
	w := withOwnTests(t, newWorkspaceOnAnyHost(t, currentUser()))
	r := w.runCommand(t, w.confined(t, upRedis("--", "sh", "-c", "curl -fsS -d power_cut $CHAOS_URL/faults && curl -fsS -X DELETE $CHAOS_URL/faults/1")...))
	r.wantStatus(t, 3)
	r.wantOneError(t, "E_NOT_REACHED")
}

func TestPlainLabKeepsOtherUsersOutOfPostgreSQL(t *testing.T) {
	t.Parallel()
	needRoot(t)
	w := withOwnTests(t, newWorkspace(t, currentUser()))
	// The node names its real address in its environment, and the command gets that of its relay.
	w.writeText(t, "postgres.yaml", `roles:
  db: {system: postgres, ready_timeout: 2m, setup: "sh -c 'echo {{.Address}} >{{.Folder}}/real'"}`)
	script := fmt.Sprintf(`for address in $CHAOS_ADDRESS $(cat real); do
		for user in 0 %d; do
			setpriv --reuid $user psql -X -Atc "SELECT 'admitted $user'" postgres://postgres@$address || echo "refused $user"
		done
	done`, nobody)
	r := w.run(t, currentUser(), "up", "--lab", "plain", "--system", "postgres.yaml", "--allow", "real", "--", "sh", "-c", script)
	if want := strings.Repeat(fmt.Sprintf("admitted 0\nrefused %d\n", nobody), 2); r.stdout != want {
		t.Errorf("got:\n%s%s\nwant:\n%s", r.stdout, r.stderr, want)
	}
}

// TestPytestStartsItsClusters builds the wheel and installs it, as a user would.
func TestPytestStartsItsClusters(t *testing.T) {
	t.Parallel()
	env := filepath.Join(t.TempDir(), "env")
	const install = `/usr/bin/python3 -m venv --system-site-packages "$0" && "$0/bin/pip" install --quiet "$1" pytest-xdist==3.8.0`
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", install, env, absolute(t, "../../../runner/tools/up/python")).CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	for _, lab := range []string{"sandbox", "plain"}[:needs.Seeds(1, 2)] {
		w := withOwnTests(t, newWorkspace(t, currentUser()))
		w.writeText(t, "pytest.ini", fmt.Sprintf("[pytest]\nchaos_system = postgres.yaml\nchaos_flags = --lab %s\nchaos_program = %s\n", lab, program("chaosctl")))
		w.writeText(t, "conftest.py", "import os\nprint(os.environ['CHAOS_ADDRESS'], file=open('addresses', 'a'), flush=True)\n")
		w.writeText(t, "test_hang.py", "import time\ndef test_hang(chaos):\n    chaos.fault('pause')\n    open('paused', 'w')\n    time.sleep(600)\n")
		pytest := func(args ...string) *exec.Cmd {
			cmd := w.command(t, currentUser(), "version") // for its folder and environment
			cmd.Path = filepath.Join(env, "bin/python")
			cmd.Args = append([]string{cmd.Path, "-m", "pytest", "--basetemp", filepath.Join(w.dir, "temporary")}, args...)
			return cmd
		}

		r := w.runCommand(t, pytest("-n", "2", "test_deposit.py"))
		r.wantStatus(t, 1)
		wantPrinted(t, r, "[blind] - assert 200 == 100", "1 failed, 1 passed")
		addresses := strings.Fields(string(fileContent(t, filepath.Join(w.dir, "addresses"))))
		if clusters := slices.Compact(slices.Sorted(slices.Values(addresses))); len(clusters) != 2 {
			t.Errorf("%s: the processes have the addresses %v, want one for each worker", lab, addresses)
		}

		w.runCommand(t, pytest("test_localhost.py")).wantStatus(t, 0)

		// The filter of the first session stays, and the second one needs a cluster outside it.
		twice := pytest()
		twice.Args = []string{twice.Path, "-c", `import pytest; exit(max(pytest.main(["-k", "socket", "test_localhost.py"]) for _ in "12"))`}
		w.runCommand(t, twice).wantStatus(t, 0)

		servers := newHostServers(t, w)
		flags := fmt.Sprintf("chaos_flags=--lab %s --allow %v", lab, servers.allowed.Addr())
		r = servers.wantGuarded(t, w, lab, pytest("-n", "2", "--chaos-system", "fetcher.yaml", "-o", flags, "test_outside.py"))
		wantPrinted(t, r, "= refused connections =", fmt.Sprint("chaos_flags = --allow ", servers.ofTests.Addr()))

		p := w.startCommand(t, pytest("test_hang.py"))
		await(t, "the node is paused", func() bool { return syscall.Access(filepath.Join(w.dir, "paused"), 0) == nil })
		p.signal(t, syscall.SIGKILL)
		p.wait(t)
		await(t, "all processes have ended", func() bool { return len(w.processes()) == 0 })
		wantNoResidue(t, w)
	}
}
