package crashpoints

import (
	"math/rand/v2"
	"slices"

	"chaosctl/cluster/disk/durable"
	"chaosctl/runner/crashplan"
)

// byDistinctCall begins each call with the states that mix old and new. They are the least like those of the calls around it.
func byDistinctCall(points []Point) []Point {
	states := []durable.State{durable.WithOverwrites, durable.WithMetadata, durable.Torn, durable.WithLastWrite, durable.Killed, durable.OnlySynced}
	points = rareFirst(points)
	slices.SortStableFunc(points, func(a, b Point) int { return slices.Index(states, a.state) - slices.Index(states, b.state) })
	return crashplan.InTurns(points, Point.call, func(p Point) durable.State { return p.state })
}

// rareFirst puts the points first that are most likely to fail.
func rareFirst(points []Point) []Point {
	var rare, others []Point
	for _, p := range points {
		if p.IsStart || p.Near != "" {
			rare = append(rare, p)
		} else {
			others = append(others, p)
		}
	}
	return append(rare, others...)
}

// drawPoints orders the points for a time that rarely suffices for all. It begins with a plain power cut at the end of the load, which
// shows a missing sync most simply.
func drawPoints(points []Point, seed uint64) []Point {
	end := slices.IndexFunc(points, func(p Point) bool { return p.IsEnd && p.state == durable.OnlySynced })
	if end < 0 {
		end = slices.IndexFunc(points, func(p Point) bool { return p.IsEnd })
	}
	var first []Point
	if end >= 0 {
		first = append(first, points[end])
		points = slices.Delete(points, end, end+1)
	}
	return append(first, byDistinctCall(shuffled(points, seed))...)
}

func shuffled(points []Point, seed uint64) []Point {
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
	return points
}
