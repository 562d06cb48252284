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

// failureOfJobs has a job in each of 30 seconds, and a kill of the only node with data after the tenth.
func failureOfJobs(v history.Invariant) metrics.Symptom {
	const kill = 10500 * time.Millisecond
	v.Name = "done"
	v.Eventually = true
	h := &history.History{
		Expectations: history.Expectations{Nodes: 2, Family: history.Applications},
		Roles:        history.Roles{{Name: "api", Count: 1, Serves: true, HoldsData: true}, {Name: "mailer", Count: 1}},
		FaultWindows: []history.FaultWindow{{
			Fault: "kill", Nodes: []int{0}, Killed: true, Effective: true, InjectStarted: kill, ActiveFrom: kill, HealStarted: kill, Healed: kill,
		}},
		Exits:      []history.Exit{{At: kill, Expected: true}},
		Invariants: []history.Invariant{v},
	}
	for i := range 30 {
		at := time.Duration(i+1) * time.Second
		h.Operations = append(h.Operations, history.Operation{
			Index: i, Kind: history.Write, ID: "submit", Key: fmt.Sprint(i + 1), Outcome: history.OK, Invoked: at, Returned: at,
		})
	}
	return metrics.NewRecord(history.CycleInfo{}, h, metrics.Fail, []metrics.Finding{{Checker: v.Name, Verdict: metrics.Fail, Gating: true}}).Failures()[0]
}

func TestBacklogShowsAQuietRole(t *testing.T) {
	t.Parallel()
	for counts, isQuiet := range map[[2]int]bool{{21, 21}: true, {3, 3}: false, {25, 21}: false} {
		v := history.Invariant{Condition: ".waiting == 0"}
		for i, count := range counts {
			at := time.Duration(i+1) * time.Minute
			v.Evaluations = append(v.Evaluations, history.Evaluation{Began: at, Ended: at, Final: true, Detail: fmt.Sprintf(`{"waiting": %d}`, count)})
		}
		s := failureOfJobs(v)
		if (s.Stall != nil) != isQuiet || isQuiet && !strings.HasPrefix(s.Stall.Text, "mailer went quiet at about 10.000") {
			t.Errorf("with the backlogs %v, got %+v", counts, s.Stall)
		}
	}
}

func TestPendingWorkIsNoLoss(t *testing.T) {
	t.Parallel()
	for response, isLost := range map[string]bool{`{"state": "pending"}`: false, `{"pending": false}`: true, "status 404": true} {
		s := failureOfJobs(history.Invariant{Each: "submit", Evaluations: []history.Evaluation{
			{Began: time.Minute, Ended: time.Minute, Final: true, Detail: response, Missing: &history.Missing{Count: 1, Keys: []string{"10"}}},
		}})
		if (s.Loss != nil) != isLost || (s.Stall == nil) != isLost {
			t.Errorf("%s: got %+v and %+v", response, s.Loss, s.Stall)
		}
	}
}

func TestWorkThatIsStillBeingDoneIsLate(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		halfway int
		keys    []string
		isLate  bool
	}{
		"the backlog shrinks":           {5, []string{"29", "30"}, true},
		"the backlog stays":             {2, []string{"29", "30"}, false},
		"a loss remains of the backlog": {5, []string{"9", "10"}, false},
	} {
		at := func(when time.Duration, missing history.Missing) history.Evaluation {
			return history.Evaluation{Began: when * time.Second, Ended: when * time.Second, Final: true, Missing: &missing}
		}
		s := failureOfJobs(history.Invariant{Each: "submit", Evaluations: []history.Evaluation{
			at(60, history.Missing{Count: 9}), at(119, history.Missing{Count: c.halfway}), at(120, history.Missing{Count: 2, Keys: c.keys}),
		}})
		if isLate := s.Loss == nil && s.Stall != nil && strings.HasPrefix(s.Stall.Text, "late: 2 operations"); isLate != c.isLate {
			t.Errorf("%s: got %+v and %+v", name, s.Loss, s.Stall)
		}
	}
}
