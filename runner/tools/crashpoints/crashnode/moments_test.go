package crashnode

import (
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/metrics/history"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A write that was acknowledged only after a crash point need not survive it.
func TestHistoryEndsAtTheCrashPoint(t *testing.T) {
	t.Parallel()
	var r Recording
	r.History.Operations = []history.Operation{
		{ID: "before", Invoked: 1 * time.Second, Returned: 2 * time.Second, Outcome: history.OK},
		{ID: "during", Invoked: 3 * time.Second, Returned: 5 * time.Second, Outcome: history.OK},
		{ID: "after", Invoked: 6 * time.Second, Returned: 7 * time.Second, Outcome: history.OK},
	}
	ops := r.until(4 * time.Second).Operations
	if len(ops) != 2 || ops[0].Outcome != history.OK || ops[1].Outcome != history.Unknown || ops[1].Returned != 4*time.Second {
		t.Errorf("operations %+v, want one acknowledged and one with an unknown outcome", ops)
	}
	if r.History.Operations[1].Outcome != history.OK {
		t.Error("the recording has changed, so later points would miss a write")
	}
}
