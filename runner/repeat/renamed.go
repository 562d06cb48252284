package repeat

import (
	"slices"
	"strings"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// atPresentRequests returns the schedule of a cycle with one round for each present request in place of each round whose request is
// gone. It returns "" if no round can be replaced.
//
// Suppose that an order was half done if the response to "COMMIT after INSERT INTO orders" was lost. The fix puts the order and its
// invoice into one transaction, so that request is gone. One fault could now hit each different request, but the database is compared
// once for each round, and cannot tell the traces of several faults apart. So BEGIN, both inserts and the new commit get a round each.
func atPresentRequests(r metrics.Record) string {
	var schedule strings.Builder
	isReplaced := map[string]bool{}
	end := 0
	for _, part := range faultexpr.Split(r.FaultSpec) {
		connector := r.FaultSpec[end:part.Begin]
		round := r.FaultSpec[part.Begin:part.End]
		end = part.End
		gone := slices.IndexFunc(r.FaultWindows, func(w history.FaultWindow) bool { return w.Fault == part.Text && len(w.PresentRequests) > 0 })
		switch {
		case part.Connector == faultexpr.And:
			return ""
		case gone < 0:
			schedule.WriteString(connector + round)
		case !isReplaced[round]:
			isReplaced[round] = true
			waits := strings.TrimSuffix(round, part.Text)
			for _, name := range r.FaultWindows[gone].PresentRequests {
				schedule.WriteString(connector + waits + faultexpr.Read(part.Text).With("request", name).Without("nth").String())
				connector = " " + faultexpr.ThenAtOnce + " "
			}
		}
	}
	if len(isReplaced) == 0 {
		return ""
	}
	return schedule.String()
}

// aimAtPresentRequests replaces the last substitute, which hits each different request in one round. It takes the first cycle that has
// missed its request.
func (t *Tally) aimAtPresentRequests(r metrics.Record) {
	if t.task.Checker != metrics.AllOrNothingCheck || len(t.variants) == 1 {
		return
	}
	if schedule := atPresentRequests(r); schedule != "" {
		t.variants[len(t.variants)-1].schedules = []string{schedule}
	}
}
