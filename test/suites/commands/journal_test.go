//go:build integration

package commands

import (
	"os"
	"testing"
)

// The check blocks at its first success after a failure, so the sweep cannot end before it is killed.
func TestKilledSweepKeepsItsPoints(t *testing.T) {
	h := newHome(t, false, "mkfifo ../blocked")
	const check = `if ! test -s settings; then touch ~/other/failed; exit 1; fi; if test -e ~/other/failed; then echo >~/blocked; sleep 600; fi`
	const flags = " --out ~/runs --id a --fault kill --allow ~/other --timeout 10m --for 10m --check '" + check + "'"
	cmd := h.shell("cd work; exec chaosctl crash-points" + flags + sh("echo new >settings; echo 1 >one; echo 2 >two; echo 3 >three"))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	kill := func() {
		cmd.Process.Signal(os.Kill)
		cmd.Wait()
	}
	t.Cleanup(kill)
	const run = " runs/crash-points/a"
	h.expect(pass, "timeout 120 sh -c 'cat blocked; until chaosctl check"+run+" | grep FAIL; do :; done'")
	kill()
	h.expect(fail, "chaosctl check"+run, "crash points fail; the sweep did not finish")
	h.expect(fail, "chaosctl check --output junit"+run, "the sweep did not finish")
	h.expect(pass, "chaosctl show"+run, "FAIL", "settings")
}

func TestCommandDoesNotSeeTheJournal(t *testing.T) {
	h := newHome(t, false, "")
	h.expect(pass, "cd work; chaosctl crash-points --out runs --id a"+sh("! ls runs/*/a/*.jsonl && "+careful), "none fails")
	h.expect(pass, "chaosctl check work/runs/crash-points/a", "none fails")
}
