//go:build e2e

package e2e_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/test/support/needs"
)

// TestLateExitAfterDiskError lets a node exit in each stage that compares the nodes.
func TestLateExitAfterDiskError(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const diskError = "disk_error(node=0,for=300ms)"
	for _, test := range []struct{ stage, schedule, lists string }{
		{"settle_a", diskError, "0"},
		{"settle_b", diskError + " and stop(node=1)", "1"},
		{"final_read", diskError, "1"},
	} {
		t.Run(test.stage, func(t *testing.T) {
			t.Parallel()
			// No control can take rows from the shared folder, so the campaign cannot earn a pass for durable.
			r := runWithLateExit(t, test.schedule, "--set", "lists="+test.lists, "--guarantees", "durable=false")
			r.wantStatus(t, 0)
			r.wantOutput(t, "1 of 1 cycles passed, 0 of ")
			h := histories(t, r.workspace)[0]
			stages := ""
			for _, s := range h.Stages {
				stages += " " + s.Name
			}
			if strings.Count(stages, test.stage) != 2 || !slices.ContainsFunc(h.Restarts, func(r history.Restart) bool { return r.Node == 0 }) {
				t.Errorf("stages%s, restarts %+v; want %s twice, and a restart of node 0", stages, h.Restarts, test.stage)
			}
		})
	}
	t.Run("with a loss", func(t *testing.T) {
		t.Parallel()
		r := runWithLateExit(t, diskError, "--set", "lists=1", "--set", "loses=true", "--settle-timeout", "1s")
		r.wantStatus(t, 1)
		r.wantOutput(t, "acked_lost failed")
	})
}

func runWithLateExit(t *testing.T, schedule string, flags ...string) result {
	t.Helper()
	return chaosctl(t, currentUser(), append([]string{
		"run", "--system", absolute(t, "testdata/late_exit.yaml"), "--set", "shared=" + t.TempDir(), "--schedule", schedule,
	}, flags...)...)
}
