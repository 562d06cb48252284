package crashpoints

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/runner/crashplan"
)

// Numbers of the flushes that are checked in a long recording, besides those of the start.
const (
	maxFlushes     = 200
	maxNearRare    = 140
	spreadFlushes  = 10
	flushesPerCall = 6 // the first ones of each distinct call, in addition to maxFlushes

	// An operation reaches the drive with a later sync, and the write that suffers from it may be the one after that.
	flushesBefore = 2
	flushesAfter  = 6
	flushesDuring = 16
)

// list returns a point for each state of each mark, of each selected flush, and of the end of the recording.
func (r recording) list(isSampled bool) []Point {
	near := r.nearRare()
	sample := r.sample(near)
	flushes := map[crashplan.Call]int{}
	growths := map[crashplan.Call]int{}
	var points []Point
	for _, m := range r.Moments() {
		if !m.IsMark {
			flushes[m.Call]++
		}
		isEarly := r.hasPhases() && flushes[m.Call] <= flushesPerCall && len(flushes) <= maxFlushes
		isSelected := !isSampled || sample[m.Flush] || m.IsMark || m.Phase == crashplan.Start || isEarly
		for _, state := range m.States {
			// A file may grow at one of a thousand flushes, which is as good as a distinct call.
			isRare := state == durable.WithOverwrites && growths[m.Call] < flushesPerCall && len(growths) <= maxFlushes
			if isRare {
				growths[m.Call]++
			} else if !isSelected {
				continue
			}
			p := pointAt(m, state)
			p.Number = len(points) + 1
			p.Near = near[m.Flush]
			points = append(points, p)
		}
	}
	return points
}

// hasPhases is false for a recording that ends with the first load.
func (r recording) hasPhases() bool { return len(r.Began) > 0 }

// ackedInLoad counts the acknowledged writes of the first load, whose length --writes sets.
func (r recording) ackedInLoad() (count int) {
	end, hasRecovery := r.Began[crashplan.Recovery]
	for _, op := range r.History.Acked() {
		if !hasRecovery || op.Invoked < end {
			count++
		}
	}
	return count
}

// counterpart returns a point of another recording with the moment that plays the same part in this one, or no point.
func (r recording) counterpart(p Point, of recording) []Point {
	differs := func(other Point) bool {
		return other.call() != p.call() || other.state != p.state || other.IsEnd != p.IsEnd
	}
	position := slices.IndexFunc(slices.DeleteFunc(of.list(false), differs), func(other Point) bool { return other.moment.At == p.moment.At })
	similar := slices.DeleteFunc(r.list(false), differs)
	if len(similar) == 0 {
		return nil
	}
	p.moment = similar[min(position, len(similar)-1)].moment
	return []Point{p}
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
