package crashcommand

import (
	"slices"

	"chaosctl/runner/tools/journal"
)

// checkpoint is a step of the journal. Its report is not concluded, and leaves out the first points of the earlier steps, which are
// unchanged. Later ones may come again, because a sweep judges them anew once it learns that a file or a column varies.
type checkpoint struct {
	Unchanged int    `json:"unchanged_points"`
	Report    Report `json:"report"`
}

// checkpoints derives the steps of the journal from a report that grows.
type checkpoints struct {
	sent []Point
}

func (c *checkpoints) next(r *Report) *checkpoint {
	unchanged := 0
	for unchanged < min(len(c.sent), len(r.Points)) && hasSameResult(&c.sent[unchanged], &r.Points[unchanged]) {
		unchanged++
	}
	step := &checkpoint{Unchanged: unchanged, Report: *r}
	step.Report.Points = r.Points[unchanged:]
	c.sent = append(c.sent[:unchanged], step.Report.Points...)
	return step
}

func hasSameResult(a, b *Point) bool {
	return a.Number == b.Number && a.Verdict == b.Verdict && a.Reason == b.Reason && len(a.Problems) == len(b.Problems)
}

// OpenUnfinished returns the result so far of a command's sweep that did not finish. It returns false for any other folder.
func OpenUnfinished(dir string) (*Report, bool) {
	steps, _ := journal.Read[checkpoint](dir)
	var r Report
	points := []Point{}
	for _, step := range steps {
		if step.Unchanged < 0 || step.Unchanged > len(points) { // the file is damaged from here on
			break
		}
		r = step.Report
		points = append(points[:step.Unchanged], r.Points...)
	}
	if len(r.Command) == 0 {
		return nil, false
	}
	r.Dir = Resolve(dir)
	r.Points = points
	r.Doubts = slices.Insert(r.Doubts, 0, journal.Unfinished(len(points), r.Total))
	r.conclude()
	if r.Failed > 0 {
		r.Summary += "; the sweep did not finish"
	}
	return &r, true
}
