//go:build e2e

package compat_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// withBystander gives a description one more role before all others, so that each node gets another number.
func withBystander(t *testing.T, file, role string) {
	t.Helper()
	writeFile(t, file, strings.Replace(readFile(t, file), "roles:\n", "roles:\n  "+role+"\n", 1))
}

// requireSameFailures compares the names of the stored failures with those that this tree reads.
func requireSameFailures(t *testing.T, current programs, dir string, names ...string) {
	t.Helper()
	stored := at(storedSummary(t, dir), "failures", 0)
	requireValues(t, "check", pick(t, stored, names...), at(current.ask(t, dir, failed, "check "+folder), 0, "summary", "failures", 0))
}

func requireSameFailureInReplay(t *testing.T, current programs, dir string) {
	t.Helper()
	if got := at(current.ask(t, dir, failed, "replay bug.yaml --cycles 3"), "replay"); at(got, "outcome") != "same_failure" {
		t.Errorf("with the bug: %v", got)
	}
}

func runGuiltyRequest() []string {
	return []string{"run", "--system", "till.yaml", "--fault", `drop_acks(request="POST /charges/*",count=1,for=10s) with(burst=4)`}
}

// guiltyRequestSample requires that a failure keeps its request, and that its entry accepts no failure at another one.
func guiltyRequestSample() sample {
	write := func(t *testing.T, old programs) written {
		dir := describeTill(t, till)
		old.record(t, dir, failed, runGuiltyRequest()...)
		return keepCampaign(t, old, dir, failed)
	}
	open := func(t *testing.T, current programs, w written) {
		openCampaign(t, current, w)
		requireSameFailures(t, current, w.Dir, "signature", "title", "request", "known_entries")
	}
	return sample{"guilty_request", write, open, repeatGuiltyRequest}
}

func repeatGuiltyRequest(t *testing.T, current programs, w written) {
	dir := w.Dir
	run := runGuiltyRequest()
	if file := copyReproducer(t, dir); !strings.Contains(file, "shop → bank: POST /charges/*") {
		t.Fatalf("the reproducer does not name its request:\n%s", file)
	}
	checkPrintedEntries(t, current, dir, run)

	known := filepath.Join(dir, "known.yaml")
	writeFile(t, known, strings.ReplaceAll(readFile(t, known), "/charges/", "/refunds/"))
	current.record(t, dir, failed, append(run, "--known", "known.yaml", "--out", "other")...)

	withBystander(t, filepath.Join(dir, "till.yaml"), `audit: {external: true, command: "python3 -SB till.py careful", ready_timeout: 1m}`)
	requireSameFailureInReplay(t, current, dir)
}

// checkRoles requires that a reproducer and an entry follow their role to another node.
func checkRoles(t *testing.T, old, current programs) {
	dir := describeNotes(t, old)
	run := strings.Fields("run --system notes.yaml --set bug=forgets --writes 20 --settle-timeout 2s --max-recovery 5s --fault kill(node=web)")
	old.record(t, dir, failed, run...)
	requireSameFailures(t, current, dir, "signature", "title", "known_entries")
	if file := copyReproducer(t, dir); !strings.Contains(file, "node=web") {
		t.Fatalf("the reproducer does not name its role:\n%s", file)
	}
	writeFile(t, filepath.Join(dir, "till.py"), readFile(t, "testdata/till.py"))
	withBystander(t, filepath.Join(dir, "notes.yaml"), `audit: {external: true, command: "python3 -SB till.py careful", ready_timeout: 1m}`)
	requireSameFailureInReplay(t, current, dir)
	checkPrintedEntries(t, current, dir, run)
}
