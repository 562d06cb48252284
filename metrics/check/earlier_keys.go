package check

import (
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func earlierKeysChecker() Checker {
	return Checker{
		Name:       metrics.EarlierKeysCheck,
		Definition: "The rows of earlier cycles on the same cluster stay as the nodes had agreed on them.",
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      modeled(earlierKeys),
		Decisive:   Decisive{Rank: 275},
	}
}

// earlierKeys names the keys in its reason, because the history has no events of them.
func earlierKeys(m *model.Model) metrics.Finding {
	switch {
	case len(m.Rereads) == 0:
		return NotTested("no rows of an earlier cycle were read")
	case m.MayLoseEarlierKeys():
		return NotTested("the service does not promise to keep its rows under these faults")
	}
	f, rows := pass(true), 0
	for _, r := range m.Rereads {
		switch rows += r.Rows; {
		case r.Lost > 0 && len(r.Differ) > 0:
			f = fail(true, nil, "no node shows %s as at the end of its cycle: %d keys are lost, changed or back; the first difference is %q", r.Namespace, r.Lost, r.Differ[0])
			return withNumber(f, metrics.LostNumber, r.Lost)
		case len(r.Differ) > 0 && m.MustCatchUp(m.Last(history.AtFinal)):
			f = fail(true, nil, "%s does not show %s as at the end of its cycle: keys such as %q are lost, changed or back", nodeNames(r.Nodes), r.Namespace, r.Differ[0])
			if waited := (model.Interval{From: r.Began, Until: r.Ended}); m.IsStarved(waited) {
				return starved(m, waited, f)
			}
			f.Guarantee = "catches-up"
			return f
		case r.Error != "":
			f = inconclusive(true, "%s could not be read again: %s", r.Namespace, r.Error)
		}
	}
	return withNumber(f, "rows", rows)
}
