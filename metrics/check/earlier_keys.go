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
		Title:      "Acknowledged writes are lost",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      modeled(earlierKeys),
		Decisive:   Decisive{Rank: 275},
	}
}

// earlierKeys names a key in its reason, because the history has no events of it.
func earlierKeys(m *model.Model) metrics.Finding {
	switch {
	case len(m.Rereads) == 0:
		return pass(false)
	case m.MayLoseEarlierKeys():
		return NotTested("the service does not guarantee to keep its rows under these faults")
	}
	f, rows, end := pass(true), 0, m.Last(history.AtFinal)
	for _, r := range m.Rereads {
		if rows += r.Rows; len(r.Differ) == 0 {
			if r.Error != "" {
				f = inconclusive(true, "%s could not be read again: %s", r.Namespace, r.Error)
			}
			continue
		}
		f = fail(true, nil, "keys of %s such as %q are lost, changed or back on %s since the end of their cycle", r.Namespace, r.Differ[0], m.Roles.Labels(r.Nodes))
		switch waited := (model.Interval{From: r.Began, Until: r.Ended}); {
		case r.Lost > 0:
			return withNumber(f, metrics.LostNumber, r.Lost)
		case m.IsStarved(waited):
			return starved(m, waited, f)
		case m.LacksCopies(r):
		case m.MustCatchUp(end):
			f.Guarantee = "catches-up"
			f = asDivergence(f)
		default:
			f.Guarantee, f.Gating = "converges", m.MustAgree(end)
			f = asDivergence(f)
		}
		return f
	}
	return withNumber(f, "rows", rows)
}
