package effects

import (
	"cmp"
	"context"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/wait"
)

const (
	// The pause between two samples grows with the wait, within these limits.
	minPause = 10 * time.Millisecond
	maxPause = 250 * time.Millisecond
	// samplesPerWait lengthens the pauses of a long wait, whose samples would take the processors from other clusters.
	samplesPerWait = 16
	// minQuiet lets the work pass that a service begins just after its response.
	minQuiet = 100 * time.Millisecond
	// timerTime lets a timer of a second fire, as for an outbox.
	timerTime = 1100 * time.Millisecond
	// maxMoments is how often the work of one operation may be seen to change a table. More changes belong to no operation.
	maxMoments = 3
	// maxQuietPeriods ends the wait for a database that keeps changing.
	maxQuietPeriods = 4
)

// watch is a series of samples.
type watch struct {
	first, last *sqlstate.Sample
	took        time.Duration // until the last sample
	// moments has the times, from the first sample, at which each table was seen to have changed.
	moments map[sqlstate.Object][]time.Duration
}

// lag returns the time of the last change.
func (w watch) lag() (lag time.Duration) {
	for _, times := range w.moments {
		lag = max(lag, slices.Max(times))
	}
	return lag
}

// quiet returns the time since the last change.
func (w watch) quiet() time.Duration { return w.took - w.lag() }

// limits end a watch.
type limits struct {
	quiet time.Duration // without a change
	total time.Duration
}

func quietFor(quiet time.Duration) limits {
	return limits{quiet: quiet, total: maxQuietPeriods * quiet}
}

func lasting(total time.Duration) limits { return limits{quiet: total, total: total} }

// watch takes samples until they are enough, or a limit is reached. The function may be nil.
func (o *Observer) watch(ctx context.Context, l limits, isEnough func(watch) bool) (watch, error) {
	w := watch{moments: map[sqlstate.Object][]time.Duration{}}
	for began := time.Now(); ; {
		at := time.Since(began)
		sample, err := o.read(ctx)
		if err != nil {
			return w, err
		}
		if w.last != nil {
			for _, table := range o.changedTables(w.last, sample) {
				w.moments[table] = append(w.moments[table], at)
			}
		}
		w.first = cmp.Or(w.first, sample)
		w.last = sample
		w.took = at
		left := min(l.total, w.lag()+l.quiet) - at
		if left <= 0 {
			return w, nil
		}
		if isEnough != nil && isEnough(w) {
			return w, nil
		}
		if o.IsOver() || !wait.Sleep(ctx, min(max(minPause, at/4), max(maxPause, l.total/samplesPerWait), left)) {
			return w, errUndecided
		}
	}
}

// changedTables leaves out those that change in the background.
func (o *Observer) changedTables(before, after *sqlstate.Sample) (tables []sqlstate.Object) {
	for q := range changesBetween(before, after) {
		if !o.isLeftOut("", q.place()) && !slices.Contains(tables, q.Table) {
			tables = append(tables, q.Table)
		}
	}
	return tables
}
