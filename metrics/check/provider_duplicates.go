package check

import (
	"cmp"
	"fmt"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// duplicatesCheck judges only the cycles in which a provider has created objects.
const duplicatesCheck = metrics.DuplicatesCheck

func duplicatesChecker() Checker {
	return Checker{
		Name:       duplicatesCheck,
		Definition: "Under a fault, no attempt of an operation makes a provider create more objects at a route than an undisturbed one does.",
		Title:      "Work is done twice at a provider",
		Signature:  metrics.Signature(history.DoneTwice),
		Family:     history.Applications,
		Check:      providerDuplicates,
		Decisive:   Decisive{Rank: invariantRank + 2},
	}
}

func providerDuplicates(x *Cycle) metrics.Finding {
	d := x.Providers.Duplicate()
	switch {
	case d != nil:
		return duplicateFinding(x.History, d)
	case x.Providers == nil || x.Providers.Compared == 0:
		return NotTested("no operation has created an object at a provider under a fault")
	}
	return withNumber(Pass(), "compared", x.Providers.Compared)
}

func duplicateFinding(h *history.History, d *history.Repeat) metrics.Finding {
	var attempts []int
	for _, op := range h.Operations {
		if d.Key != "" && op.Key == d.Key {
			attempts = append(attempts, op.Index)
		}
	}
	operation := clip.Line(cmp.Or(d.Operation, "an operation"), maxName)
	route := clip.Line(d.Route, maxDefinition)
	f := failSeenAt(d.Decided, attempts, fmt.Sprintf("%s has created %d objects with %s, and creates %d without a fault", operation, d.Found, route, d.Usual))
	f.Title = operation + " is " + string(history.DoneTwice) + " at " + clip.Line(d.Provider, maxName)
	f.Signature = metrics.SignatureOfDuplicate(d.Route)
	return f
}
