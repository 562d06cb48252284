package crashpoints

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/journal"
)

// Coverage is the size of a recording.
type Coverage struct {
	Disk    string `json:"disk,omitempty"` // that has recorded: "model" or "drive"
	Total   int    `json:"crash_points"`
	Flushes int    `json:"flushes"`
	Writes  int    `json:"acknowledged_writes"`      // of the first load
	Skipped int    `json:"skipped_points,omitempty"` // of a long recording; they are no part of Total
	Limit   string `json:"limit,omitempty"`          // of the disk

	AllWrites int `json:"all_acknowledged_writes"` // also those after the restarts

	LiveTotal   int `json:"live_total,omitempty"`   // they are no part of Total
	LivePlanned int `json:"live_planned,omitempty"` // those that fit into the time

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
	crashplan.Report[Point]
	Note   string `json:"note,omitempty"` // what the run cannot show
	System string `json:"system"`
	Seed   string `json:"seed"`
	// Reproducer is the path of the file for the first failure that was found.
	Reproducer string `json:"reproducer,omitempty"`
	Coverage
	NeedTornAppend  int     `json:"need_torn_append,omitempty"` // of the failed points
	FirstLostWrite  int     `json:"first_lost_write,omitempty"` // the number of a point
	PointsPerSecond float64 `json:"points_per_second"`
	// LivePoints count for Failed and the first failures, but not for Checked. See also MarshalJSON.
	LivePoints []Point `json:"live_points,omitempty"`

	isKilled bool // the points come from a journal
}

// File returns the path of the file that has the points.
func (r Report) File() string {
	if r.isKilled {
		return filepath.Join(r.Dir, journal.File)
	}
	return filepath.Join(r.Dir, crashplan.ReportFile)
}

// NewReport returns the report of a task without points.
func NewReport(t Task, system string) Report {
	return Report{Report: crashplan.NewReport[Point](t.Dir), System: system, Seed: t.Campaign.Seed.String()}
}

// Add takes an event of the task's campaign. It returns the point that the event has, or nil.
func (r *Report) Add(e event.Event) (*Point, error) {
	if e.Type == event.StepStarted {
		return nil, json.Unmarshal(e.Step, &r.Coverage)
	}
	var p *Point
	var err error
	if e.Type == event.StepFinished {
		err = json.Unmarshal(e.Step, &p)
	}
	if p != nil && p.IsLive {
		r.LivePoints = append(r.LivePoints, *p)
	} else if p != nil {
		r.Points = append(r.Points, *p)
	}
	return p, err
}

// Conclude derives the verdict and the counts from the points.
func (r *Report) Conclude(t Task) {
	slices.SortFunc(r.Points, func(a, b Point) int { return a.Number - b.Number })
	lost, unread, acknowledged, took := 0, 0, 0, 0.0
	for _, p := range r.Points {
		acknowledged, took = max(acknowledged, p.Acknowledged), took+p.DurationMS
		if p.hasLostWrite() {
			lost++
			r.FirstLostWrite = cmp.Or(r.FirstLostWrite, p.Number)
		} else if p.fails("crash_recovery") {
			unread++
		}
		if p.NeedsTornAppend {
			r.NeedTornAppend++
		}
		r.Count(p.Number, p.Verdict)
	}
	if r.Checked = len(r.Points); took > 0 {
		r.PointsPerSecond = 1000 * float64(r.Checked) / took
	}
	r.Summary = fmt.Sprintf("%d of %d crash points", r.Checked, r.Total)
	if r.Failed+r.Unjudged() == 0 { // a node that cannot be read may have lost anything
		r.Summary += ", none lost a write"
	} else { // "FAIL 9 of 9 crash points" would read as nine failures
		r.Summary = "checked " + r.Summary
	}
	r.Summary += count(lost, "lost a write") + count(unread, "did not recover") + count(r.Failed-lost-unread, "failed another check")
	if t.Point == 0 {
		r.Summary += count(r.Total-r.Checked, "not checked")
	}
	r.concludeLive()
	promised := t.Campaign.Guarantees
	promisesSync := promised.Durable && !promised.Unsynced
	isUnfinished := r.Checked+len(r.LivePoints) == 0 || t.Point == 0 && (r.Checked < r.Total || len(r.LivePoints) < r.LivePlanned)
	lacksWrites := promisesSync && t.Point == 0 && acknowledged == 0
	r.Decide(r.isKilled || isUnfinished || lacksWrites)
	switch {
	case r.isKilled:
		r.Note = journal.Unfinished(r.Checked+len(r.LivePoints), r.Total+r.LivePlanned)
	case r.Failed > 0:
		if r.NeedTornAppend > 0 {
			r.Note = fmt.Sprintf("%d of %d failures need a torn append, which ext4 with its default options prevents; --whole-appends leaves them out",
				r.NeedTornAppend, r.Failed)
		}
	case r.Unjudged() > 0:
		r.Note = fmt.Sprintf("%d points could not be judged", r.Unjudged())
	case isUnfinished:
		r.Note = "the run ended before its last point"
	case !promisesSync:
		r.Note = "the system does not guarantee synced writes, so after a power cut only its restarts and the values that it shows were checked"
		r.Summary = fmt.Sprintf("%d of %d crash points, each restarted", r.Checked, r.Total)
	case lacksWrites:
		r.Note = "no write was acknowledged"
	default:
		if t.Point == 0 && t.Errors && r.LivePlanned < r.LiveTotal {
			r.Note = "for more errors, use run --fault 'disk_error with(nodes=1,crash_points=10m,record=15s)'"
		}
	}
}

// concludeLive adds the live points to the counts and the summary.
func (r *Report) concludeLive() {
	slices.SortFunc(r.LivePoints, func(a, b Point) int { return a.Number - b.Number })
	checked := 0
	failedBefore := r.Failed
	for _, p := range r.LivePoints {
		if p.Skipped != "" {
			continue
		}
		checked++
		if p.hasLostWrite() {
			r.FirstLostWrite = cmp.Or(r.FirstLostWrite, p.Number)
		}
		r.Count(p.Number, p.Verdict)
	}
	failed := r.Failed - failedBefore
	summary := fmt.Sprintf("%d of %d runs with %s failed", failed, checked, r.liveFaults())
	switch {
	case checked > 0 && r.Checked == 0:
		r.Summary = summary
	case failed > 0:
		r.Summary = summary + "; " + r.Summary
	}
}

func (r Report) liveFaults() string {
	faults := each.Map(r.LivePoints, func(p Point) string { return "a " + faultWords(p.Fault) })
	slices.Sort(faults)
	return strings.Join(slices.Compact(faults), " or ")
}

// LiveCoverage says how many live points were checked, or that a failure has kept them from running. Otherwise it returns "".
func (r Report) LiveCoverage() string {
	if len(r.LivePoints) == 0 && r.LivePlanned > 0 && r.Failed > 0 {
		return fmt.Sprintf("not tried until the crash points pass: %d runs with a fault at one call", r.LivePlanned)
	}
	if len(r.LivePoints) == 0 {
		return ""
	}
	skips := map[string]int{}
	for _, p := range r.LivePoints {
		skips[p.Skipped]++
	}
	redundant := skips[errRedundant.Error()]
	return fmt.Sprintf("runs with %s at one call: %d checked", r.liveFaults(), skips[""]) + count(redundant, "needless because the node exits") +
		count(len(r.LivePoints)-skips[""]-redundant, "did not reach their call") + count(r.LiveTotal-len(r.LivePoints), "not run")
}

// count returns a part of a summary, or nothing for 0.
func count(n int, what string) string {
	if n <= 0 {
		return ""
	}
	return fmt.Sprintf(", %d %s", n, what)
}
