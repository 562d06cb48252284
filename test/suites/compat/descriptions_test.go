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

// cycleSample lets the release pass one cycle. This tree must read it, and pass it again in the same lab.
// The function prepare returns the folder of the campaign, and its flags.
func cycleSample(name string, prepare func(t *testing.T, old programs) (dir string, flags []string)) sample {
	write := func(t *testing.T, old programs) written {
		dir, flags := prepare(t, old)
		old.record(t, dir, passed, append([]string{"run", "--writes", "20"}, flags...)...)
		return keepCampaign(t, old, dir, passed)
	}
	rerun := func(t *testing.T, current programs, w written) {
		stored := pick(t, storedSummary(t, w.Dir), "lab")
		requireValues(t, "replay", stored, current.ask(t, w.Dir, passed, "replay "+folder+" --cycle 1"))
	}
	return sample{name, write, openCampaign, rerun}
}

// notesSample has a description from describeNotes. The kill ends all sessions.
func notesSample(name, description string) sample {
	return cycleSample(name, func(t *testing.T, old programs) (string, []string) {
		return describeNotes(t, old), []string{"--system", description, "--fault", "kill(node=web)"}
	})
}

// coordinatorSample has a workload of the release's recipe with watches and locks.
func coordinatorSample(name, workload string) sample {
	return cycleSample(name, func(t *testing.T, old programs) (string, []string) {
		recipe := filepath.Join(old.source, "examples/systems/coordinator/coordinator.yaml")
		return t.TempDir(), []string{"--system", recipe, "--workload", workload, "--fault", "none"}
	})
}

func plainLabSample() sample {
	return cycleSample("plain_lab", func(t *testing.T, _ programs) (string, []string) {
		return t.TempDir(), []string{"--lab", "plain", "--fault", "kill(node=2)"}
	})
}
