package crashcommand

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/sys/confine"
	"chaosctl/metrics"
)

// maxListed bounds the lists of files in a report.
const maxListed = 20

// checkedPerUnreached is the number of points that make up for one whose call did not come again.
const checkedPerUnreached = 4

// Report is the result of a sweep. The keys that it shares with the report of a service have the same meaning.
type Report struct {
	Verdict metrics.Verdict `json:"verdict"`
	Summary string          `json:"summary"`
	Rule    string          `json:"rule"`
	Doubts  []string        `json:"doubts,omitempty"` // each prevents a pass
	Notes   []string        `json:"notes,omitempty"`
	Settings
	Dir        string    `json:"folder"`
	StartedAt  time.Time `json:"started_at"`
	DurationMS float64   `json:"duration_ms"`

	Stopped []confine.Violation `json:"stopped_changes,omitempty"`
	Varying []string            `json:"varying_files,omitempty"`
	Output  []string            `json:"output,omitempty"` // of the undisturbed run that has ended the sweep

	Calls        int     `json:"calls"`
	NeededBytes  int64   `json:"needed_bytes"` // of free space
	Total        int     `json:"crash_points"`
	Checked      int     `json:"checked"`
	Failed       int     `json:"failed"`
	Unreached    int     `json:"unreached,omitempty"`
	FirstFailure int     `json:"first_failure,omitempty"` // the number of a point with the mildest fault
	Points       []Point `json:"points"`                  // the mildest fault first
}

func (r *Report) doubt(format string, args ...any) {
	r.Doubts = append(r.Doubts, fmt.Sprintf(format, args...))
}

func (r *Report) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

func (r *Report) addStopped(all []confine.Violation) {
	for _, v := range all {
		if !slices.Contains(r.Stopped, v) && len(r.Stopped) < maxListed {
			r.Stopped = append(r.Stopped, v)
		}
	}
}

func (r *Report) skip(points int, took time.Duration, areRepetitions bool) {
	if areRepetitions {
		r.note("each distinct call was tried; %d points that repeat one were skipped after %v, and --for gives more time", points, took)
	} else {
		r.doubt("%d points were not checked within %v; --for gives more time", points, took)
	}
}

// conclude derives the verdict and the counts from the points.
func (r *Report) conclude() {
	slices.SortFunc(r.Points, func(a, b Point) int {
		return slices.Compare([]int{slices.Index(Faults(), a.Fault), a.Number}, []int{slices.Index(Faults(), b.Fault), b.Number})
	})
	r.DurationMS = metrics.Milliseconds(time.Since(r.StartedAt))
	r.Checked = len(r.Points)
	r.Rule = "each file that existed must have its old or its new content"
	if r.Check != "" {
		r.Rule = "the check must pass: " + r.Check
	}
	if r.Unreached*checkedPerUnreached > r.Checked {
		r.doubt("%d points were not reached, because the command makes other calls in each run", r.Unreached)
	} else if r.Unreached > 0 {
		r.note("%d points were not reached, because the calls of the command vary", r.Unreached)
	}
	if i := slices.IndexFunc(r.Points, func(p Point) bool { return p.wasCutShort }); i >= 0 {
		r.note("the command did not end after the %s of point %d, and was killed; --timeout waits longer", FaultTitle(r.Points[i].Fault), r.Points[i].Number)
	}
	counts := map[metrics.Verdict]int{}
	for i := range r.Points {
		p := &r.Points[i]
		counts[p.Verdict]++
		p.Damage = p.Damage[:min(len(p.Damage), maxListed)]
		p.Unsynced = p.Unsynced[:min(len(p.Unsynced), maxListed)]
		p.TornAppends = p.TornAppends[:min(len(p.TornAppends), maxListed)]
	}
	switch r.Failed = counts[metrics.Fail]; {
	case r.Failed > 0:
		r.Verdict = metrics.Fail
		r.FirstFailure = r.Example("").Number
		r.Summary = fmt.Sprintf("%d of %d crash points fail", r.Failed, r.Checked)
	case len(r.Doubts) > 0:
		r.Summary = r.Doubts[0]
	case counts[metrics.Inconclusive] > 0:
		r.Summary = fmt.Sprintf("%d of %d crash points could not be judged", counts[metrics.Inconclusive], r.Checked)
	default:
		r.Verdict = metrics.Pass
		r.Summary = fmt.Sprintf("%d of %d crash points checked, none fails", r.Checked, r.Total)
	}
}

// Example returns the first point with the worst verdict, of one fault or of all. It prefers one without a torn append, which not every
// file system has. It returns nil if there is no point.
func (r *Report) Example(fault string) (example *Point) {
	for i, p := range r.Points {
		switch {
		case fault != "" && p.Fault != fault:
		case example == nil, metrics.Merge(example.Verdict, p.Verdict) != example.Verdict:
			example = &r.Points[i]
		case p.Verdict == example.Verdict && len(example.TornAppends) > 0 && len(p.TornAppends) == 0:
			example = &r.Points[i]
		}
	}
	return example
}

// someOf lists the first names.
func someOf(names []string) string {
	const shown = 4
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}

// Count returns the number of a fault's points with a verdict, and of all its points.
func (r *Report) Count(fault string, v metrics.Verdict) (alike, all int) {
	for _, p := range r.Points {
		if p.Fault != fault {
			continue
		}
		all++
		if p.Verdict == v {
			alike++
		}
	}
	return alike, all
}

// WhyUntried explains a fault without a point.
func (r *Report) WhyUntried(fault string) string {
	if fault == DiskFull && r.NeededBytes == 0 {
		return "harmless: the command needs no more blocks than it frees"
	}
	return "not tried"
}

// CompareWith says in the summary of a replay what has become of an earlier failure.
func (r *Report) CompareWith(earlier *Report) {
	isLeftOut := func(p Point) bool { return p.Verdict == metrics.Fail && !slices.Contains(r.Faults, p.Fault) }
	isSameTest := r.Check == earlier.Check && r.TearsAppends == earlier.TearsAppends && !slices.ContainsFunc(earlier.Points, isLeftOut)
	switch {
	case earlier.Verdict != metrics.Fail:
	case r.Verdict == metrics.Fail:
		r.Summary = "it fails again: " + r.Summary
	case r.Verdict == metrics.Pass && isSameTest:
		r.Summary = "fixed: " + r.Summary
	}
}
