package crashpoints

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/sys/durable"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// Point is one power cut, and its result.
type Point struct {
	Number int  `json:"point"` // from 1, in the order of time
	Flush  int  `json:"flush"` // that the power cut interrupts, from 1
	IsTorn bool `json:"torn"`
	// Keeps says what survives without a sync at a point that is not torn: "metadata", or "last write", which includes that.
	Keeps   string `json:"keeps,omitempty"`
	IsStart bool   `json:"during_start,omitempty"`
	IsEnd   bool   `json:"at_end,omitempty"` // it comes after the last write, and interrupts no flush
	Near    string `json:"near,omitempty"`   // a rare operation

	Verdict      metrics.Verdict   `json:"verdict"`
	Acknowledged int               `json:"acknowledged"` // writes that had to survive
	SectorsKept  int               `json:"cached_sectors_kept"`
	SectorsLost  int               `json:"cached_sectors_lost"`
	DurationMS   float64           `json:"duration_ms"`
	Findings     []metrics.Finding `json:"findings,omitempty"`
	Log          string            `json:"log,omitempty"`

	Unsynced []history.UnsyncedFile `json:"unsynced,omitempty"` // of a point that fails

	TornAppends     []string `json:"torn_appends,omitempty"`      // the files
	NeedsTornAppend bool     `json:"needs_torn_append,omitempty"` // the point fails, and passes with whole appends

	state durable.State
}

func (p Point) withState(state durable.State) Point {
	p.state = state
	p.IsTorn = state == durable.Torn
	p.Keeps = map[durable.State]string{durable.WithMetadata: "metadata", durable.WithLastWrite: "last write"}[state]
	return p
}

// String says when the power is cut.
func (p Point) String() string {
	moment, how := fmt.Sprint("in flush ", p.Flush), "whole"
	switch {
	case p.IsEnd:
		moment = "after the last write"
	case p.IsStart:
		moment += ", during the start"
	case p.Near != "":
		moment += ", near " + p.Near
	}
	if p.IsTorn {
		how = "torn"
	} else if p.Keeps != "" {
		how = "keeps " + p.Keeps
	}
	return fmt.Sprintf("point %d (%s, %s)", p.Number, moment, how)
}

// hasLostWrite reports whether the node came back without an acknowledged write.
func (p Point) hasLostWrite() bool { return p.fails(metrics.AckedLostCheck, "lost_update") }

func (p Point) fails(checkers ...string) bool {
	return slices.ContainsFunc(p.Findings, func(f metrics.Finding) bool {
		return f.Verdict == metrics.Fail && slices.Contains(checkers, f.Checker)
	})
}

// Coverage is the size of a recording.
type Coverage struct {
	Disk    string `json:"disk,omitempty"` // that has recorded: "model" or "drive"
	Total   int    `json:"crash_points"`
	Flushes int    `json:"flushes"`
	Writes  int    `json:"acknowledged_writes"`
	Skipped int    `json:"skipped_points,omitempty"` // of a long recording; they are no part of Total
	Limit   string `json:"limit,omitempty"`          // of the disk

	Operations []Operation `json:"file_operations,omitempty"`
}

// RareOperations lists the first rare operations with their counts.
func (c Coverage) RareOperations() string {
	const shown = 8
	var rare []string
	for _, o := range c.Operations {
		if o.IsRare {
			rare = append(rare, fmt.Sprintf("%s %s (%d)", o.Kind, o.Name, o.Count))
		}
	}
	return cmp.Or(strings.Join(rare[:min(len(rare), shown)], ", "), "none seen") + count(len(rare)-shown, "more")
}

// Report is the result of a run.
type Report struct {
	Verdict metrics.Verdict `json:"verdict"`
	Summary string          `json:"summary"`
	Note    string          `json:"note,omitempty"` // what the run cannot show
	System  string          `json:"system"`
	Seed    string          `json:"seed"`
	Dir     string          `json:"folder"`
	// Reproducer is the path of the file for the first failure that was found.
	Reproducer string `json:"reproducer,omitempty"`
	Coverage
	Checked         int     `json:"checked"`
	Failed          int     `json:"failed"`
	NeedTornAppend  int     `json:"need_torn_append,omitempty"` // of the failed points
	FirstFailure    int     `json:"first_failure,omitempty"`    // the number of a point
	FirstLostWrite  int     `json:"first_lost_write,omitempty"` // the same
	PointsPerSecond float64 `json:"points_per_second"`
	Points          []Point `json:"points"`
}

// NewReport returns the report of a task without points.
func NewReport(t Task, system string) Report {
	return Report{System: system, Seed: t.Campaign.Seed.String(), Dir: t.Dir, Points: []Point{}}
}

// Add takes an event of the task's campaign. It returns the point that the event has, or nil.
func (r *Report) Add(e event.Event) (*Point, error) {
	if e.Type == event.StepStarted {
		return nil, json.Unmarshal(e.Step, &r.Coverage)
	}
	if e.Record != nil {
		for _, note := range e.Record.Notes {
			if strings.HasPrefix(note, untestedSync) {
				r.Limit = strings.TrimPrefix(r.Limit+"; "+note, "; ")
			}
		}
	}
	var p *Point
	var err error
	if e.Type == event.StepFinished {
		err = json.Unmarshal(e.Step, &p)
	}
	if p != nil {
		r.Points = append(r.Points, *p)
	}
	return p, err
}

// Conclude derives the verdict and the counts from the points.
func (r *Report) Conclude(t Task) {
	slices.SortFunc(r.Points, func(a, b Point) int { return a.Number - b.Number })
	lost, unread, errs, acknowledged, took := 0, 0, 0, 0, 0.0
	for _, p := range slices.Backward(r.Points) {
		acknowledged, took = max(acknowledged, p.Acknowledged), took+p.DurationMS
		if p.hasLostWrite() {
			lost, r.FirstLostWrite = lost+1, p.Number
		} else if p.fails("crash_recovery") {
			unread++
		}
		if p.NeedsTornAppend {
			r.NeedTornAppend++
		}
		if p.Verdict == metrics.Fail {
			r.Failed, r.FirstFailure = r.Failed+1, p.Number
		} else if p.Verdict != metrics.Pass {
			errs++
		}
	}
	if r.Checked = len(r.Points); took > 0 {
		r.PointsPerSecond = 1000 * float64(r.Checked) / took
	}
	r.Summary = fmt.Sprintf("%d of %d crash points", r.Checked, r.Total)
	if r.Failed+errs == 0 { // a node that cannot be read may have lost anything
		r.Summary += ", none lost a write"
	}
	r.Summary += count(lost, "lost a write") + count(unread, "did not recover") + count(r.Failed-lost-unread, "failed another check")
	if t.Point == 0 {
		r.Summary += count(r.Total-r.Checked, "not checked")
	}
	promised := t.Campaign.Guarantees
	switch r.Verdict = metrics.Inconclusive; {
	case r.Failed > 0:
		if r.Verdict = metrics.Fail; r.NeedTornAppend > 0 {
			r.Note = fmt.Sprintf("%d of %d failures need a torn append, which ext4 with its default options prevents; --whole-appends leaves them out",
				r.NeedTornAppend, r.Failed)
		}
	case errs > 0:
		r.Note = fmt.Sprintf("%d points could not be judged", errs)
	case r.Checked == 0 || t.Point == 0 && r.Checked < r.Total:
		r.Note = "the run ended before its last point"
	case !promised.Durable || promised.Unsynced:
		r.Verdict, r.Note = metrics.Pass, "the system does not promise synced writes, so only its restarts and the values that it shows were checked"
		r.Summary = fmt.Sprintf("%d of %d crash points, each restarted", r.Checked, r.Total)
	case t.Point == 0 && acknowledged == 0:
		r.Note = "no write was acknowledged"
	default:
		r.Verdict = metrics.Pass
	}
}

// count returns a part of a summary, or nothing for 0.
func count(n int, what string) string {
	if n <= 0 {
		return ""
	}
	return fmt.Sprintf(", %d %s", n, what)
}
