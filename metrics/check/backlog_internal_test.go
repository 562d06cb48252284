package check

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func TestReasonSaysThatABacklogStillFalls(t *testing.T) {
	t.Parallel()
	for counts, isFalling := range map[[3]int]bool{{9, 6, 2}: true, {9, 2, 2}: false} {
		v := history.Invariant{Name: "done", Each: "submit", Eventually: true}
		for i, count := range counts {
			at := time.Duration(i+1) * time.Minute
			v.Evaluations = append(v.Evaluations, history.Evaluation{Began: at, Ended: at, Final: true, Missing: &history.Missing{Count: count}})
		}
		f := invariant(model.New(&history.History{Expectations: history.Expectations{Nodes: 1}}), v)
		if f.Verdict != metrics.Fail || strings.Contains(f.Reason, "may be too short") != isFalling {
			t.Errorf("with the backlogs %v, got %s: %s", counts, f.Verdict, f.Reason)
		}
	}
}
