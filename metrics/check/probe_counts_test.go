package check_test

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func TestACountWithProbesIsNotCalledAcknowledged(t *testing.T) {
	checker, _ := check.Find(nil, metrics.AckedLostCheck)
	for isProbe, want := range map[bool]string{
		false: "1 of 5 acknowledged writes are on no node",
		true:  "acknowledged writes are on no node (1 of 5 checked, with probes)",
	} {
		h := healthy()
		h.Operations[7].Probe = isProbe
		lose(h, history.AtFinal, []int{0, 1, 2}, key(0))
		if got := checker.Evaluate(h).Reason; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
