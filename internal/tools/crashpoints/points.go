package crashpoints

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// Numbers of the flushes that are checked in a long recording, besides those of the start.
const (
	maxFlushes    = 200
	maxNearRare   = 140
	spreadFlushes = 10

	// An operation reaches the drive with a later sync, and the write that suffers from it may be the one after that.
	flushesBefore = 2
	flushesAfter  = 6
	flushesDuring = 16
)

// list returns a point for each state of each selected flush, and of the end of the recording.
func (r recording) list(isSampled bool) []Point {
	near := r.nearRare()
	sample := r.sample(near)
	var points []Point
	for i := range r.FlushCount() {
		p := Point{Flush: i + 1, IsEnd: i+1 == r.FlushCount(), IsStart: r.FlushTime(i) < r.Ready, Near: near[i]}
		if isSampled && !sample[i] && !p.IsStart {
			continue
		}
		for _, state := range r.States(i) {
			p.Number = len(points) + 1
			points = append(points, p.withState(state))
		}
	}
	return points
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

// sample selects the flushes near rare operations, a few up to the end, and then the first ones.
func (r recording) sample(near map[int]string) map[int]bool {
	selected, last := map[int]bool{}, r.FlushCount()-1
	for i := range near {
		selected[i] = true
	}
	for i := range spreadFlushes {
		selected[last*(i+1)/spreadFlushes] = true
	}
	for i := r.flushAt(r.Ready); i < last && len(selected) < maxFlushes; i++ {
		selected[i] = true
	}
	return selected
}

// nearRare names a rare operation for the flushes around it. Every operation gets a turn before any gets another, the rarest first.
func (r recording) nearRare() map[int]string {
	near := map[int]string{}
	operations := slices.SortedStableFunc(slices.Values(r.Operations), func(a, b timedOperation) int { return cmp.Compare(a.Count, b.Count) })
	for turn := range maxOccurrences {
		for _, o := range operations {
			if !o.IsRare || turn >= len(o.Times) {
				continue
			}
			from, to := r.flushAt(o.Times[turn].From), r.flushAt(o.Times[turn].To)
			for i := max(0, from-flushesBefore); i < min(to+flushesAfter, r.FlushCount()) && len(near) < maxNearRare; i++ {
				if i < from+flushesDuring/2 || i >= to-flushesDuring/2 {
					near[i] = cmp.Or(near[i], o.Kind+" "+o.Name)
				}
			}
		}
	}
	return near
}

// flushAt returns the first flush that is not before a time.
func (r recording) flushAt(at time.Duration) int {
	return sort.Search(r.FlushCount(), func(i int) bool { return r.FlushTime(i) >= at })
}
