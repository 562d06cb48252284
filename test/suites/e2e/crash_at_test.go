//go:build e2e

package e2e_test

import (
	"bufio"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

func TestCrashAtACallExposesAnUnsafeReplacement(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--bin", program("tinyserver-unlink-first"), "--cycles", "1", "--settle-timeout", "1s",
		"--fault", "pause(node=1,for=100ms) then crash_at(node=0,call=rename,during=start,hold=0s,wait=1m)")
	r.wantStatus(t, 1)
	if f := finding(t, r.records(t)[0], "crash_durability"); f.Verdict != metrics.Fail || !says(r.stdout, "held a thread at rename of ") {
		t.Errorf("want a loss, and the call that caused it\n%s", r.stdout)
	}
}

// The script stays the parent of the server.
func TestReplayHoldsTheDrawnFunction(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--bin", script(t, program("tinyserver")+` "$@"`, "exit $?"), "--cycles", "1",
		"--fault", "crash_at(node=0,hold=100ms,wait=30s)")
	r.wantStatus(t, 0)
	first := r.records(t)[0].FaultWindows[0]
	replay := r.run(t, currentUser(), "replay", "--cycle", "1", "--output", "jsonl", r.campaign(t))
	again := decodeRecords(t, bufio.NewReader(strings.NewReader(replay.stdout)))[0].FaultWindows[0]
	if !first.Held || !first.Killed || len(first.Drawn) == 0 || again.Point != first.Point {
		t.Errorf("the fault was %+v, and in the replay %+v", first, again)
	}
}
