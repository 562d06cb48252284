package charts

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// reading is the number of acknowledged writes that a node showed from one reading to the next.
type reading struct {
	from  time.Duration
	shown int
}

// Convergence draws how many acknowledged writes each node showed after the workload.
func Convergence(h *history.History) Chart {
	c := Chart{Title: "Convergence", Legend: []Key{
		barKey("ok", "the node shows every acknowledged write"), barKey("warn", "some are missing"),
	}}
	required := requiredKeys(h)
	readings, scale := readingsAfterWorkload(h, required)
	if len(required) == 0 || scale.to <= scale.from {
		c.Finding = "There is nothing to compare: no write was acknowledged, or no node was read."
		return c
	}
	t := Table{Caption: fmt.Sprintf("Required keys on each node, of %d", len(required)), Columns: []string{"Node", "From", "Shown", "Missing"}}
	d, complete, last := &c.drawing, 0, time.Duration(0)
	serving := h.Serving()
	bottom := float64(len(serving)) * laneHeight
	scale.drawAxis(d, 0, bottom, "time since the start of the cycle")
	d.height = bottom + axisHeight
	for lane, node := range serving {
		y, all := float64(lane)*laneHeight, readings[node]
		d.text("strong halo", alignStart, 0, 0, y+laneName-4, shortenTo(h.Roles.Label(node), maxLabel))
		for i, r := range all {
			to := scale.to
			if i+1 < len(all) {
				to = all[i+1].from
			}
			class := "warn"
			if r.shown == len(required) {
				class = "ok"
			}
			d.box(class, scale.at(r.from), scale.at(to), y+laneName, laneBar)
			if text := fmt.Sprintf("%d of %d", r.shown, len(required)); (scale.at(to)-scale.at(r.from))*narrowest > charWidth*float64(len(text)) {
				d.text("on-mark", alignMiddle, (scale.at(r.from)+scale.at(to))/2, 0, y+laneName+laneBar-4, text)
			}
			t.Rows = append(t.Rows, []string{h.Roles.Label(node), FormatDuration(r.from), fmt.Sprint(r.shown), fmt.Sprint(len(required) - r.shown)})
		}
		if len(all) > 0 && all[len(all)-1].shown == len(required) {
			complete++
			last = max(last, all[len(all)-1].from)
		}
	}
	c.Finding = fmt.Sprintf("%d of %d nodes showed all %d required keys at the end.", complete, len(serving), len(required))
	if complete == len(serving) {
		c.Finding = fmt.Sprintf("All nodes showed all %d required keys from %s on.", len(required), FormatDuration(last))
	}
	c.Tables = []Table{t}
	return c
}

// requiredKeys returns the keys of the main namespace whose rows must exist at the end.
func requiredKeys(h *history.History) map[string]bool {
	keys := map[string]bool{}
	for _, op := range metrics.MustSurvive(h) {
		keys[op.Key] = true
	}
	return keys
}

// readingsAfterWorkload returns the readings of each node. Readings that show the same number as the one before are left
// out.
func readingsAfterWorkload(h *history.History, required map[string]bool) ([][]reading, timeScale) {
	readings := make([][]reading, h.Expectations.Nodes)
	scale := timeScale{from: history.Unbounded}
	observations := slices.Clone(h.Observations)
	slices.SortStableFunc(observations, func(a, b history.Observation) int { return int(a.Ended - b.Ended) })
	for _, o := range observations {
		isAfter := o.Stage != history.AtStart && o.Stage != history.DuringLoad
		if !isAfter || !o.Readable() || o.Node >= len(readings) || o.Namespace != "" && o.Namespace != h.Namespace {
			continue
		}
		scale.from, scale.to = min(scale.from, o.Began), max(scale.to, o.Ended)
		shown := map[string]bool{}
		for _, row := range o.Rows {
			if required[row.Key] {
				shown[row.Key] = true
			}
		}
		all := readings[o.Node]
		if len(all) == 0 || all[len(all)-1].shown != len(shown) {
			readings[o.Node] = append(all, reading{o.Ended, len(shown)})
		}
	}
	scale.to += (scale.to - scale.from) / 10
	return readings, scale
}
