// These tests compute a lot in one goroutine.
//ci:race never

package simservice_test

import (
	"slices"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/test/suites/simservice"
)

func TestMissingFailoverBreaksThatGuarantee(t *testing.T) {
	t.Parallel()
	for seed, found := uint64(0), 0; found < 10; seed++ {
		c := simservice.Generate(seed)
		if c.Defect != "no-failover" || !c.IsVisible {
			continue
		}
		found++
		_, findings := check.Evaluate(c.History)
		if !slices.ContainsFunc(findings, func(f metrics.Finding) bool { return f.Verdict == metrics.Fail && f.Guarantee == "failover" }) {
			t.Errorf("seed %d: %+v", seed, metrics.CausesOf(findings))
		}
	}
}
