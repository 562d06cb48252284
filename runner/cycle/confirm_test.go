package cycle

import (
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// A second run could pass by luck, and so hide a rare bug.
func TestLastingDifferenceNeedsNoConfirmation(t *testing.T) {
	late := metrics.Finding{Checker: metrics.CatchesUpCheck, Gating: true, Verdict: metrics.Fail}
	failed := metrics.Record{Verdict: metrics.Fail, Findings: []metrics.Finding{late}}
	for copied, want := range map[time.Duration]bool{time.Second: true, time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			c := onFakeCluster(Settings{Nodes: 3, SettleTimeout: 10 * time.Second})
			c.plan.Policy.ConfirmsLateRecovery = true
			c.rec.history.Stalls = []history.Stall{{Until: time.Second, Delay: 300 * time.Millisecond}}
			c.load.workload.Read = lateCopies{copied: time.Now().Add(copied)}.read
			if err := c.settler.settle(t.Context(), history.AtFinal, c.nodes.readable()); err != nil {
				t.Fatal(err)
			}
			if got := needsConfirmation(c, failed); got != want {
				t.Errorf("with copies after %v, the cycle runs again: %v", copied, got)
			}
		})
	}
}
