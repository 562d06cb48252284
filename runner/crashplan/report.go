package crashplan

import (
	"cmp"

	"chaosctl/metrics"
)

// ReportFile is the name of a Report in the folder of its sweep.
const ReportFile = "crash-points.json"

// Report is the result of a sweep. That of a command or a node embeds it, and adds its own evidence.
type Report[Point any] struct {
	Verdict      metrics.Verdict `json:"verdict"`
	Summary      string          `json:"summary"`
	Dir          string          `json:"folder"`
	Checked      int             `json:"checked"`
	Failed       int             `json:"failed"`
	FirstFailure int             `json:"first_failure,omitempty"` // the number of a point
	Points       []Point         `json:"points"`

	unjudged int
}

// NewReport returns a report without points.
func NewReport[Point any](dir string) Report[Point] {
	return Report[Point]{Dir: dir, Points: []Point{}}
}

// Count takes the verdict of a point. The failed point that it gets first becomes FirstFailure.
func (r *Report[Point]) Count(number int, verdict metrics.Verdict) {
	switch verdict {
	case metrics.Pass:
	case metrics.Fail:
		r.Failed++
		r.FirstFailure = cmp.Or(r.FirstFailure, number)
	default:
		r.unjudged++
	}
}

// Unjudged returns the number of counted points that have neither passed nor failed.
func (r *Report[Point]) Unjudged() int { return r.unjudged }

// Decide sets the verdict. One failed point fails the sweep. It passes only if each point has, and nothing else is in doubt.
func (r *Report[Point]) Decide(hasDoubt bool) {
	switch {
	case r.Failed > 0:
		r.Verdict = metrics.Fail
	case r.unjudged > 0 || hasDoubt:
		r.Verdict = metrics.Inconclusive
	default:
		r.Verdict = metrics.Pass
	}
}
