//go:build e2e

package compat_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// checkDescriptions uses the files that "chaosctl init" writes, and a campaign of such a service.
func checkDescriptions(t *testing.T, old, current programs) {
	dir, protocols := t.TempDir(), []string{"http", "command"}
	if strings.Contains(old.output(t, dir, 0, "chaosctl", "init", "--help"), "--from client") {
		protocols = append(protocols, "client")
	}
	for _, protocol := range protocols {
		old.output(t, dir, 0, "chaosctl", "init", "--from", protocol, protocol+".yaml")
		current.output(t, dir, 0, "chaosctl", "check-system", protocol+".yaml")
	}
	old.record(t, dir, passed, "run", "--system", "http.yaml", "--fault", pausePeer)
	checkFolder(t, old, current, dir, passed)
	checkResume(t, current, dir, 1, passed)
}

const faultFile = `faults:
  mark:
    summary: create a file
    params: {file: marked, for: 2s}
    inject: touch {{.Dir}}/{{.Params.file}}
    evidence: test -e {{.Dir}}/{{.Params.file}}
    heal: rm -f {{.Dir}}/{{.Params.file}}
`

// checkRecipes opens all descriptions among the examples of the release, and runs the one with roles, with a fault file.
func checkRecipes(t *testing.T, old, current programs) {
	dir := t.TempDir()
	for _, file := range append(glob(t, old.source, "examples/systems/*/*.yaml"), glob(t, old.source, "examples/attach/*.yaml")...) {
		if filepath.Base(file) != "compose.yaml" { // a description beside it names it
			current.output(t, dir, 0, "chaosctl", "plan", "--system", file)
		}
	}
	writeFile(t, filepath.Join(dir, "faults.yaml"), faultFile)
	const schedule = "mark(node=db) then kill(node=app)"
	old.record(t, dir, passed, "run", "--system", filepath.Join(old.source, "examples/systems/redis-app/redis-app.yaml"),
		"--fault-file", "faults.yaml", "--fault", schedule, "--writes", "200")
	checkFolder(t, old, current, dir, passed)
	for _, command := range []string{"show", "replay"} {
		current.output(t, dir, passed, "chaosctl", command, folder, "--fault", schedule, "--cycle", "1")
	}
}

// checkStoredCycle lets the release pass one cycle. This tree must read it, and pass it again in the same lab.
func checkStoredCycle(t *testing.T, old, current programs, dir string, flags ...string) {
	t.Helper()
	old.record(t, dir, passed, append([]string{"run", "--writes", "20"}, flags...)...)
	checkFolder(t, old, current, dir, passed)
	stored := pick(t, decode(t, readFile(t, filepath.Join(dir, folder, "campaign-summary.json"))), "lab")
	replayed := decode(t, current.output(t, dir, passed, "chaosctl", "replay", folder, "--cycle", "1", "--output", "json"))
	requireValues(t, "replay", stored, replayed)
}

// checkNotes returns the check of a description from describeNotes. The kill ends all sessions.
func checkNotes(description string) func(t *testing.T, old, current programs) {
	return func(t *testing.T, old, current programs) {
		checkStoredCycle(t, old, current, describeNotes(t, old), "--system", description, "--fault", "kill(node=web)")
	}
}

// checkCoordinator returns the check of a workload of the release's recipe with watches and locks.
func checkCoordinator(workload string) func(t *testing.T, old, current programs) {
	return func(t *testing.T, old, current programs) {
		recipe := filepath.Join(old.source, "examples/systems/coordinator/coordinator.yaml")
		checkStoredCycle(t, old, current, t.TempDir(), "--system", recipe, "--workload", workload, "--fault", "none")
	}
}

func checkPlainLab(t *testing.T, old, current programs) {
	checkStoredCycle(t, old, current, t.TempDir(), "--lab", "plain", "--fault", "kill(node=2)")
}
