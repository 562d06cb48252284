package compat_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// checkSearch opens a short search, and replays one of its schedules. So few cycles need not exercise every guarantee.
func checkSearch(t *testing.T, old, current programs) {
	dir := t.TempDir()
	search := old.run(t, dir, "chaosctl", old.campaign(t, dir, "run", "--cycles", "2", "--parallel", "1", "--nodes", "3", "--writes", "100")...)
	if search.status != passed && search.status != inconclusive {
		t.Fatalf("the search of the release: status %d\n%s%s", search.status, search.stderr, search.stdout)
	}
	checkFolder(t, old, current, dir, search.status)
	checkResume(t, current, dir, 2, search.status)

	line, _, _ := strings.Cut(readFile(t, filepath.Join(dir, folder, recordsFile)), "\n")
	stored := pick(t, decode(t, line), "cycle", "generated", "fault_spec")
	replay := current.run(t, dir, "chaosctl", "replay", folder, "--cycle", fmt.Sprint(stored["cycle"]), "--output", "jsonl")
	if replay.status != passed && replay.status != inconclusive {
		t.Fatalf("replay: status %d\n%s%s", replay.status, replay.stderr, replay.stdout)
	}
	line, _, _ = strings.Cut(replay.stdout, "\n")
	for _, lost := range lostValues("replay", stored, decode(t, line)) {
		t.Error(lost)
	}
}
