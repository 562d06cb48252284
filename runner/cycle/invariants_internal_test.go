package cycle

import (
	"testing"

	"chaosctl/metrics/history"
)

func TestOnlyACountShowsThatNoLateProbeIsMissing(t *testing.T) {
	t.Parallel()
	missing := func(count int) history.Evaluation { return history.Evaluation{Missing: &history.Missing{Count: count}} }
	cut := history.Evaluation{Detail: `{"chaos-c1.1": true, ...`}
	if mayMissMore(missing(1), missing(1)) || !mayMissMore(missing(2), missing(1)) {
		t.Error("the counts do not decide")
	}
	if !mayMissMore(cut, cut) {
		t.Error("two responses count as equal, although only their beginnings are")
	}
}
