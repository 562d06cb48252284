package crashpoints

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/internal/sys/simdisk/drive"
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

// list returns two points for each selected flush, and for the end of the recording. Without sectors in the cache, nothing can be torn.
func (r recording) list(isSampled bool) []Point {
	near := r.nearRare()
	sample := r.sample(near)
	var points []Point
	for i, flush := range r.Disk.Flushes {
		p := Point{Number: len(points) + 1, Flush: i + 1, IsEnd: i+1 == len(r.Disk.Flushes), IsStart: flush.At < r.Ready, Near: near[i]}
		if isSampled && !sample[i] && !p.IsStart {
			continue
		}
		if points = append(points, p); len(flush.Cached) > 0 {
			p.Number, p.IsTorn = p.Number+1, true
			points = append(points, p)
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
	selected, last := map[int]bool{}, len(r.Disk.Flushes)-1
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
			for i := max(0, from-flushesBefore); i < min(to+flushesAfter, len(r.Disk.Flushes)) && len(near) < maxNearRare; i++ {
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
	i, _ := slices.BinarySearchFunc(r.Disk.Flushes, at, func(f drive.Flush, at time.Duration) int { return cmp.Compare(f.At, at) })
	return i
}
