//go:build e2e

package e2e_test

import (
	"bufio"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
)

func absolute(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// firstCycles returns, for each record, the cycle that started its cluster.
func firstCycles(records []metrics.Record) (first []int) {
	for _, r := range records {
		if first = append(first, r.Cycle); len(r.PrecededBy) > 0 {
			first[len(first)-1] = r.PrecededBy[0].Cycle
		}
	}
	return first
}

func TestReusedClusterKeepsCyclesApart(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--fault", "kill", "--cycles", "4", "--reuse", "3")
	r.wantStatus(t, 0)
	if got := firstCycles(r.records(t)); !slices.Equal(got, []int{1, 1, 1, 4}) {
		t.Errorf("the clusters began with cycles %v", got)
	}
	for i, h := range histories(t, r.workspace) {
		if isLast := i >= 2; len(h.Exits) != 1 || len(h.Restarts) != 1 || (len(h.Integrity) == 3) != isLast {
			t.Errorf("cycle %d has the exits %v, the restarts %v and the checked files %v", i+1, h.Exits, h.Restarts, h.Integrity)
		}
	}
}

func TestReplayRepeatsWhatLedToAFailure(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--system", absolute(t, "testdata/aging.yaml"), "--fault", "none", "--cycles", "5")
	r.wantStatus(t, 1)
	records := r.records(t)
	if got := firstCycles(records); !slices.Equal(got, []int{1, 1, 1, 4, 4}) {
		t.Errorf("the clusters began with cycles %v", got)
	}
	for _, record := range records {
		if hasFailed := finding(t, record, "crash_log").Verdict == metrics.Fail; hasFailed != (record.Cycle == 3) {
			t.Errorf("cycle %d: %v", record.Cycle, record.Findings)
		}
	}
	r.run(t, currentUser(), "show", r.campaign(t)).wantOutput(t, "has run since cycle 1", "cycle 2: none", "/logs/none-c3")
	replay := r.run(t, currentUser(), "replay", "--cycle", "3", "--output", "jsonl", r.campaign(t))
	replay.wantStatus(t, 1)
	if got := firstCycles(decodeRecords(t, bufio.NewReader(strings.NewReader(replay.stdout)))); !slices.Equal(got, []int{1, 1, 1}) {
		t.Errorf("in the replay, the clusters began with cycles %v", got)
	}
}
