package metrics_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestWorkThatIsNeverDoneIsNoLoss(t *testing.T) {
	t.Parallel()
	const cut = 2500 * time.Millisecond // each second, one job is acknowledged
	for missing, isStall := range map[string]bool{"2 3 4 5": true, "2": false} {
		keys := strings.Fields(missing)
		h := &history.History{
			Expectations: history.Expectations{Nodes: 2, Family: history.Applications},
			Roles:        history.Roles{{Name: "api", Count: 1, Serves: true, HoldsData: true}, {Name: "mailer", Count: 1}},
			FaultWindows: []history.FaultWindow{{
				Fault: "power_cut", Nodes: []int{0}, Killed: true, Effective: true, InjectStarted: cut, ActiveFrom: cut, HealStarted: cut, Healed: cut,
				Facts: map[string]int64{history.DisksCut: 1}, Unsynced: []history.UnsyncedFile{{File: "journal"}},
			}},
			Exits: []history.Exit{{At: cut, Expected: true}},
			Invariants: []history.Invariant{{Name: "sent", Each: "submit", Eventually: true, Evaluations: []history.Evaluation{
				{Began: time.Minute, Ended: time.Minute, Final: true, Missing: &history.Missing{Count: len(keys), Keys: keys}},
			}}},
		}
		for i := range 5 {
			at := time.Duration(i+1) * time.Second
			h.Operations = append(h.Operations, history.Operation{
				Index: i, Kind: history.Write, ID: "submit", Key: fmt.Sprint(i + 1), Outcome: history.OK, Invoked: at, Returned: at,
			})
		}
		s := metrics.NewRecord(history.CycleInfo{}, h, metrics.Fail, []metrics.Finding{{Checker: "sent", Verdict: metrics.Fail, Gating: true}}).Failures()[0]
		saysQuiet := s.Stall != nil && strings.HasPrefix(s.Stall.Text, "mailer went quiet at 2.000")
		if saysQuiet != isStall || (s.Loss == nil) != isStall || (s.PowerCut == nil) != isStall {
			t.Errorf("without the jobs %s, got %+v with %+v", missing, s, s.Stall)
		}
	}
}
