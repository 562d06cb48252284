package check

import (
	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// allOrNothingCheck judges only the cycles that have compared a database.
const allOrNothingCheck = metrics.AllOrNothingCheck

func allOrNothingChecker() Checker {
	return Checker{
		Name:       allOrNothingCheck,
		Definition: "After a fault at one of its requests, an operation has made its undisturbed changes once, or has failed and made none.",
		Title:      "An operation is half done",
		Signature:  metrics.Signature(history.HalfDone),
		Guarantee:  allOrNothingCheck,
		Family:     history.Applications,
		Check:      allOrNothing,
		Decisive:   Decisive{Rank: invariantRank + 1},
	}
}

func allOrNothing(x *Cycle) metrics.Finding {
	d := x.Database
	if d == nil {
		return NotTested("no operation ran alone under a fault at a request")
	}
	if failing := d.Failing(); len(failing) > 0 {
		e := failing[0]
		operation := clip.Line(e.Operation, maxName)
		difference := metrics.NewDatabaseDifference(x.History, e)
		f := failSeenAt(e.Ended, []int{e.Index}, clip.Line(difference.String(), maxDefinition))
		f.Title = operation + " is " + string(e.Kind())
		f.Signature = metrics.SignatureOfEffect(e)
		return f
	}
	if len(d.Unread) > 0 || d.Problem != "" {
		return NotTested("not all data could be read")
	}
	if d.Compared == 0 {
		return NotTested("no round has been compared")
	}
	return withNumber(Pass(), "compared", d.Compared)
}
