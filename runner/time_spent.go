package runner

import (
	"slices"
	"time"

	"chaosctl/metrics"
)

// timeSpent measures how much of its time limit a resumed campaign has used.
type timeSpent struct {
	local  time.Duration // sum of the cycles that ran without workers
	remote [][2]time.Time
}

func (t *timeSpent) add(r metrics.Record) {
	duration := time.Duration(r.DurationMS * float64(time.Millisecond))
	if r.Host == "" && !r.Generated {
		t.local += duration
	} else {
		t.remote = append(t.remote, [2]time.Time{r.StartedAt, r.StartedAt.Add(duration)})
	}
}

// total counts the time in which any worker ran a cycle, because the number of workers changes, as does that of the clusters of a search.
func (t *timeSpent) total(parallel int) time.Duration {
	total := t.local / time.Duration(parallel)
	slices.SortFunc(t.remote, func(a, b [2]time.Time) int { return a[0].Compare(b[0]) })
	var counted time.Time
	for _, interval := range t.remote {
		if interval[0].After(counted) {
			counted = interval[0]
		}
		if interval[1].After(counted) {
			total, counted = total+interval[1].Sub(counted), interval[1]
		}
	}
	return total
}
