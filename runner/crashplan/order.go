package crashplan

import (
	"math/bits"
	"slices"

	"chaosctl/internal/stdlib/each"
)

// InTurns orders points for a sweep that may end at any time. Each distinct call gets a point before any gets a second, and each kind of
// point at a call comes before any repeats. Otherwise the points keep their order.
//
// So the one rename of a recovery comes as early as the first of 5,000 syncs of the log. Each turn ends with the phases that resemble
// earlier ones: most of their bugs also show there, with a shorter story.
func InTurns[Point any, Kind comparable](points []Point, call func(Point) Call, kind func(Point) Kind) []Point {
	type kindAtCall struct {
		call Call
		kind Kind
	}
	points = each.RoundRobin(points, func(p Point) kindAtCall { return kindAtCall{call(p), kind(p)} })
	rank := map[Phase]int{Reopening: 1, LaterLoad: 2}
	slices.SortStableFunc(points, func(a, b Point) int { return rank[call(a).Phase] - rank[call(b).Phase] })
	return each.RoundRobin(points, call)
}

// TurnOf says how early one of a series of alike calls is tried. The first and the last have turn 0. The others halve the gaps: of nine
// writes, the 5th comes next, then the 3rd and the 7th.
func TurnOf(position, count int) uint32 {
	if position == count-1 {
		return 0
	}
	width := bits.Len(uint(max(0, count-2)))
	return bits.Reverse32(uint32(position)) >> (32 - width)
}
