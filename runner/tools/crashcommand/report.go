package crashcommand

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/hook/confine"
	"chaosctl/metrics"
	"chaosctl/runner/crashplan"
)

// maxListed bounds the lists of files in a report.
const maxListed = 20

// maxProblems bounds those that a point lists. Report.Problems has all.
const maxProblems = 200

// checkedPerUnreached is the number of points that make up for one whose call did not come again.
const checkedPerUnreached = 4

// Report is the result of a sweep. Its points begin with the mildest fault, which its first failure has too.
type Report struct {
	crashplan.Report[Point]
	Rule   string   `json:"rule"`
	Doubts []string `json:"doubts,omitempty"` // each prevents a pass
	Notes  []string `json:"notes,omitempty"`
	Settings
	StartedAt  time.Time `json:"started_at"`
	DurationMS float64   `json:"duration_ms"`

	// Place is "overlay" or "copy", or empty if it is unknown.
	Place    string   `json:"place,omitempty"`
	Reruns   bool     `json:"reruns,omitempty"`              // the command has run again after each fault
	Servers  []string `json:"servers,omitempty"`             // that were allowed, and that the command has reached
	Refused  []string `json:"refused_connections,omitempty"` // addresses, and the names of hosts
	Signals  []string `json:"withheld_signals,omitempty"`
	Problems []Tally  `json:"problems,omitempty"` // the new ones first

	Stopped []confine.Violation `json:"stopped_changes,omitempty"`
	Varying []string            `json:"varying_files,omitempty"`
	LeftOut []string            `json:"left_out,omitempty"` // the parts of the database that differ between undisturbed runs
	Output  []string            `json:"output,omitempty"`   // of an undisturbed run that has ended the sweep, or has not exited with 0

	Calls       int   `json:"calls"`
	Commits     int   `json:"commits,omitempty"`
	NeededBytes int64 `json:"needed_bytes"` // of free space
	Total       int   `json:"crash_points"`
	KnownFailed int   `json:"known_failed,omitempty"` // further points, whose problems are all known
	Unreached   int   `json:"unreached,omitempty"`

	isPartial bool // --fail-fast has left out points
}

// Tally is a problem with its points. Its reason is that of the first one, which has the mildest fault.
type Tally struct {
	Problem
	Faults []string `json:"faults"`
	Points int      `json:"points"`
	First  int      `json:"first_point"`
}

func (r *Report) doubt(format string, args ...any) {
	r.Doubts = append(r.Doubts, fmt.Sprintf(format, args...))
}

func (r *Report) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// withFew adds new values to a list of a report, up to its limit.
func withFew[T comparable](all, values []T) []T {
	all = withNew(all, values...)
	return all[:min(len(all), maxListed)]
}

func (r *Report) skip(points int, took time.Duration, areRepetitions bool) {
	if areRepetitions {
		r.note("each distinct call was tried; %d points that repeat one were skipped after %v, and --for gives more time", points, took)
		return
	}
	tried := max(1, r.Total-points)
	needed := took / time.Duration(tried) * time.Duration(r.Total)
	r.doubt("%d points were not checked within %v; --for gives more time, and all need about %v", points, took, needed.Round(time.Second))
}

// conclude derives the verdict and the counts from the points.
func (r *Report) conclude() {
	faults := r.AllFaults()
	slices.SortFunc(r.Points, func(a, b Point) int {
		return slices.Compare([]int{slices.Index(faults, a.Fault), a.Number}, []int{slices.Index(faults, b.Fault), b.Number})
	})
	r.Checked = len(r.Points)
	r.Reruns = r.Reruns || r.System != ""
	r.Rule = r.rule(r.Check)
	r.tally()
	if len(r.Signals) > 0 {
		r.note("chaosctl withheld signals for processes outside the run: %s", someOf(r.Signals))
	}
	if r.Unreached*checkedPerUnreached > r.Checked {
		r.doubt("%d points were not reached, because the command makes other calls in each run", r.Unreached)
	} else if r.Unreached > 0 {
		r.note("%d points were not reached, because the calls of the command vary", r.Unreached)
	}
	if i := slices.IndexFunc(r.Points, func(p Point) bool { return p.wasCutShort }); i >= 0 {
		r.note("the command did not end after the %s of point %d, and was killed; --timeout waits longer", FaultTitle(r.Points[i].Fault), r.Points[i].Number)
	}
	for i := range r.Points {
		p := &r.Points[i]
		if p.IsKnown {
			r.KnownFailed++
		} else {
			r.Count(p.Number, p.Verdict)
		}
		r.Notes = withFew(r.Notes, p.Notes)
		p.Problems = p.Problems[:min(len(p.Problems), maxProblems)]
		p.Damage = p.Damage[:min(len(p.Damage), maxListed)]
		p.Unsynced = p.Unsynced[:min(len(p.Unsynced), maxListed)]
		p.TornAppends = p.TornAppends[:min(len(p.TornAppends), maxListed)]
	}
	if r.isPartial && r.Failed == 0 {
		r.doubt("--fail-fast has ended the sweep at a file that turned out to vary by itself")
	}
	hasOnlyKnown := r.KnownFailed > 0 && r.KnownFailed == r.Checked
	r.Decide(len(r.Doubts) > 0 || hasOnlyKnown)
	switch {
	case r.Failed > 0:
		r.FirstFailure = r.Example("").Number
		r.Summary = fmt.Sprintf("%d of %d crash points fail", r.Failed, r.Checked)
	case len(r.Doubts) > 0:
		r.Summary = r.Doubts[0]
		if len(r.Refused) > 0 && !strings.Contains(r.Summary, r.Refused[0]) { // that may be the cause
			r.Summary += "; " + refusedReason(r.Refused)
		}
	case r.Unjudged() > 0:
		r.Summary = fmt.Sprintf("%d of %d crash points could not be judged", r.Unjudged(), r.Checked)
	case hasOnlyKnown:
		r.Summary = "each crash point has a known problem, so nothing else was tested; run other faults as well"
	case r.KnownFailed > 0:
		r.Summary = fmt.Sprintf("%d of %d crash points checked, %d with known problems only", r.Checked, r.Total, r.KnownFailed)
	default:
		r.Summary = fmt.Sprintf("%d of %d crash points checked, none fails", r.Checked, r.Total)
	}
}

// rule calls the check by a name. That is its script only where other users do not read it.
func (r *Report) rule(check string) string {
	rule := "each file must be old, new or saved atomically, no content may get lost, modes must be right, and success means complete output"
	switch {
	case r.Check != "":
		rule = "the check must pass: " + check
	case r.System != "":
		rule = "the schema and the data must end as after an undisturbed run"
	}
	if r.Reruns {
		rule += "; the next run must work"
	}
	return rule
}

// worstVerdict leaves out the points whose problems are all known.
func (r *Report) worstVerdict() metrics.Verdict {
	verdict := metrics.Pass
	for _, p := range r.Points {
		if !p.IsKnown {
			verdict = metrics.Merge(verdict, p.Verdict)
		}
	}
	return verdict
}

// tally counts the points of each problem. The points are in their final order.
func (r *Report) tally() {
	type key struct {
		metrics.Signature
		isKnown bool
	}
	positions := map[key]int{}
	for _, p := range r.Points {
		for _, problem := range p.Problems {
			k := key{problem.Signature, problem.IsKnown}
			if _, isListed := positions[k]; !isListed {
				positions[k] = len(r.Problems)
				r.Problems = append(r.Problems, Tally{Problem: problem, First: p.Number})
			}
			t := &r.Problems[positions[k]]
			t.Points++
			t.Faults = withNew(t.Faults, p.Fault)
		}
	}
	known := slices.DeleteFunc(slices.Clone(r.Problems), func(t Tally) bool { return !t.IsKnown })
	r.Problems = append(slices.DeleteFunc(r.Problems, func(t Tally) bool { return t.IsKnown }), known...)
}

// weight ranks the points for an example. A known failure says more than a pass, and less than a doubt.
func (p Point) weight() int {
	switch {
	case p.IsKnown:
		return 1
	case p.Verdict == metrics.Fail:
		return 3
	case p.Verdict != metrics.Pass:
		return 2
	}
	return 0
}

// Example returns the first point with the worst verdict, of one fault or of all. It prefers one without a torn append, which not every
// file system has. It returns nil if there is no point.
func (r *Report) Example(fault string) (example *Point) {
	for i, p := range r.Points {
		switch {
		case fault != "" && p.Fault != fault:
		case example == nil, p.weight() > example.weight():
			example = &r.Points[i]
		case p.weight() == example.weight() && len(example.TornAppends) > 0 && len(p.TornAppends) == 0:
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

// CountAlike returns the number of a fault's points with the verdict of an example, and of all its points.
func (r *Report) CountAlike(example *Point) (alike, all int) {
	for _, p := range r.Points {
		if p.Fault != example.Fault {
			continue
		}
		all++
		if p.weight() == example.weight() {
			alike++
		}
	}
	return alike, all
}

// WhyUntried explains a fault without a point.
func (r *Report) WhyUntried(fault string) string {
	switch {
	case !slices.Contains(r.Faults, fault):
	case fault == DiskFull && r.NeededBytes == 0:
		return "no point: the command needs no new block"
	case fault == serverError && r.Checked+r.Unreached == r.Total && r.Total > 1:
		return "no point: no request of the command can get one"
	case fault == diskError && r.Checked+r.Unreached == r.Total && r.Total > 1:
		return "no point: the command syncs no file"
	}
	return "not tried"
}

// CompareWith says in the summary of a replay what has become of an earlier failure.
func (r *Report) CompareWith(earlier *Report) {
	isLeftOut := func(p Point) bool { return p.Verdict == metrics.Fail && !slices.Contains(r.Faults, p.Fault) }
	isSameTest := r.Check == earlier.Check && r.System == earlier.System && maps.Equal(r.Set, earlier.Set) &&
		r.KnownFailed == 0 && slices.Equal(r.Ignored, earlier.Ignored) && len(r.Servers) >= len(earlier.Servers) &&
		r.TearsAppends == earlier.TearsAppends && !slices.ContainsFunc(earlier.Points, isLeftOut)
	switch {
	case earlier.Verdict != metrics.Fail:
	case r.Verdict == metrics.Fail:
		r.Summary = "it fails again: " + r.Summary
	case r.Verdict == metrics.Pass && isSameTest:
		r.Summary = "fixed: " + r.Summary
	}
}
