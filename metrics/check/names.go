package check

import (
	"cmp"
	"slices"
	"strings"

	"chaosctl/internal/input/reserved"
	"chaosctl/metrics/history"
)

// builtinPrefix precedes the name of a built-in checker that has given way to a user's. Both judge the cycle.
const builtinPrefix = "builtin_"

// Names returns the names of the checkers that judge a family of workloads, in their order. An empty family means history.Rows.
// It leaves out service_assertions and wrong_responses, which judge only the histories that have their evidence.
func Names(checkers []Checker, family string) []string {
	var names []string
	for _, c := range givingWay(checkers, nil) {
		isOptional := slices.Contains([]string{assertionsCheck, wrongResponsesCheck, allOrNothingCheck, duplicatesCheck}, c.builtin)
		if c.judges(cmp.Or(family, history.Rows)) && !isOptional && !slices.Contains(names, c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}

// Find returns the checker with a name: the built-in one, or else the first one of a list.
func Find(checkers []Checker, name string) (Checker, bool) {
	known := givingWay(slices.Concat(All(), checkers), []string{name})
	if i := position(known, name); i >= 0 {
		return known[i], true
	}
	return Checker{}, false
}

// givingWay renames the built-in checkers whose name another one of the list has taken, or whose new name is in use already.
func givingWay(checkers []Checker, inUse []string) []Checker {
	var taken []string
	for _, name := range inUse {
		if name, isRenamed := strings.CutPrefix(name, builtinPrefix); isRenamed {
			taken = append(taken, name)
		}
	}
	for _, c := range checkers {
		if c.builtin == "" {
			taken = append(taken, c.Name)
		}
	}
	checkers = slices.Clone(checkers)
	for i, c := range checkers {
		if c.Name == c.builtin && slices.Contains(taken, c.Name) && reserved.Checkers.GivesWay(c.Name) {
			checkers[i].Name = builtinPrefix + c.Name
			checkers[i].Signature = "" // known entries name its failures after its new name
		}
	}
	return checkers
}
