package reports

import (
	"slices"

	"chaosctl/reports/timeline"
)

// minStoryEvents is the number of events of a failure that are printed, however many lines they take.
const minStoryEvents = 8

// hasStory reports whether some events are those of a failure. They come from many sources, so a count for each gap would take half
// of the screen.
func hasStory(events []timeline.Event) bool {
	return slices.ContainsFunc(events, func(e timeline.Event) bool { return e.Priority > 0 })
}

func allEvents(events []timeline.Event) []int {
	all := make([]int, len(events))
	for i := range events {
		all[i] = i
	}
	return all
}

// selectEvents returns the indexes of the events that explain most, in order. Together with a line for each gap they fit into a
// number of lines.
func selectEvents(events []timeline.Event, lines int) []int {
	if len(events) <= lines {
		return allEvents(events)
	}
	decisive := max(0, slices.IndexFunc(events, func(e timeline.Event) bool { return e.Decisive }))
	byImportance := allEvents(events)
	slices.SortStableFunc(byImportance, func(a, b int) int {
		return importance(events, a, decisive) - importance(events, b, decisive)
	})
	if hasStory(events) {
		return slices.Sorted(slices.Values(byImportance[:lines]))
	}
	for n := lines; ; n-- {
		selected := slices.Sorted(slices.Values(byImportance[:n]))
		gaps, next := 0, 0
		for _, i := range append(slices.Clone(selected), len(events)) {
			if i > next {
				gaps++
			}
			next = i + 1
		}
		if n+gaps <= lines || n == 1 {
			return fillGaps(selected, len(events))
		}
	}
}

// fillGaps adds single events that are left out, because a line about them is as long.
func fillGaps(selected []int, n int) []int {
	var filled []int
	next := 0
	for _, i := range append(selected, n) {
		if i == next+1 {
			filled = append(filled, next)
		}
		if i < n {
			filled = append(filled, i)
		}
		next = i + 1
	}
	return filled
}

// importance is smaller for events that explain more: the decisive one, those that tell the story of a failure, those with a note, the
// write of its value, faults, and then those near the decisive one.
func importance(events []timeline.Event, i, decisive int) int {
	const (
		ofContradiction = 2
		afterStory      = 20
	)
	distance := max(i-decisive, decisive-i)
	switch e := events[i]; {
	case i == decisive, e.Decisive:
		return 0
	case e.Priority > 0:
		return e.Priority
	case e.Kind == timeline.Output, e.Kind == timeline.Disk:
		distance += afterStory
	case e.Note != "" && e.Kind != timeline.Fault && e.Kind != timeline.Kill, e.Kind == timeline.Write && shows(events[decisive], e.Value):
		return ofContradiction
	case e.Kind == timeline.Exit, e.Kind == timeline.Outage:
		return afterStory - 1
	case e.Kind == timeline.Fault, e.Kind == timeline.Kill, i == len(events)-1:
		return afterStory
	case e.Kind == timeline.Write, e.Kind == timeline.Delete:
		distance /= 2
	}
	return afterStory + distance
}

func shows(e timeline.Event, value string) bool {
	return slices.ContainsFunc(e.Shown, func(s timeline.Shown) bool { return slices.Contains(s.Values, value) })
}
