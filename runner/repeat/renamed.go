package repeat

import (
	"slices"
	"strings"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// aimAtPresentRequests takes the first cycle that has missed its request, and gives each request that it has seen instead a round.
//
// Suppose that an order was half done if the response to "COMMIT after INSERT INTO orders" was lost. The fix puts the order and its
// invoice into one transaction, so that request is gone. The last substitute and its variations would now hit each different request with
// one fault. But the database is compared once for each round, and cannot tell the traces of several hits apart. So BEGIN, both inserts
// and the new commit get a round each.
func (t *Tally) aimAtPresentRequests(r metrics.Record) {
	if t.task.Checker != metrics.AllOrNothingCheck || len(t.variants) == 1 {
		return
	}
	presentAt := func(isIt func(gone faultexpr.Fault) bool) []string {
		i := slices.IndexFunc(r.FaultWindows, func(w history.FaultWindow) bool { return len(w.PresentRequests) > 0 && isIt(faultexpr.Read(w.Fault)) })
		if i < 0 {
			return nil
		}
		return r.FaultWindows[i].PresentRequests
	}
	own := withRoundForEach(r.FaultSpec, func(f faultexpr.Fault) []string {
		return presentAt(func(gone faultexpr.Fault) bool { return gone.String() == f.String() })
	})
	if own == r.FaultSpec {
		return
	}
	t.variants[len(t.variants)-1].schedules = []string{own}
	for _, v := range t.variations {
		v.schedules[0] = withRoundForEach(v.schedules[0], func(f faultexpr.Fault) []string {
			if f.Param("each") != "true" || mayWaitLong(f) {
				return nil
			}
			return presentAt(func(gone faultexpr.Fault) bool { return gone.Param("peers") == f.Param("peers") })
		})
	}
}

// mayWaitLong reports whether each round of a fault could take seconds: it holds its request, or suits only those of HTTP.
func mayWaitLong(f faultexpr.Fault) bool {
	return f.Has("delay") || f.Param("response") == "late" || f.Has("status")
}

// withRoundForEach replaces each round for whose fault a function names requests. Repeats of such a round are dropped. A schedule with
// several faults in a round stays as it is.
func withRoundForEach(schedule string, requestsFor func(faultexpr.Fault) []string) string {
	var result strings.Builder
	isReplaced := map[string]bool{}
	end := 0
	for _, part := range faultexpr.Split(schedule) {
		connector := schedule[end:part.Begin]
		round := schedule[part.Begin:part.End]
		end = part.End
		f := faultexpr.Read(part.Text)
		switch requests := requestsFor(f); {
		case part.Connector == faultexpr.And:
			return schedule
		case len(requests) == 0:
			result.WriteString(connector + round)
		case !isReplaced[round]:
			isReplaced[round] = true
			waits := strings.TrimSuffix(round, part.Text)
			for _, name := range requests {
				result.WriteString(connector + waits + f.With("request", name).Without("nth").Without("each").String())
				connector = " " + faultexpr.ThenAtOnce + " "
			}
		}
	}
	return result.String()
}
