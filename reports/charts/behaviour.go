package charts

import (
	"fmt"
	"slices"
	"time"
)

const (
	behaviourHeight = 120 // pixels
	behaviourSteps  = 240 // a multiple of tableRows
)

// NewBehaviour draws how many behaviours a search had seen at each time. The times are those at which a behaviour first appeared, in
// order. The last quarter of the cycles reaches from lastQuarter to end.
func NewBehaviour(times []time.Duration, lastQuarter, end time.Duration) Chart {
	c := Chart{Title: "New behaviour over time", Finding: "The search recorded no behaviour.", Legend: []Key{
		{Label: "distinct log templates, file operations and outcomes", class: "ok curve", shape: "M0 7h14"},
		barKey("window", "last quarter of the cycles"),
	}}
	if len(times) == 0 || end <= 0 {
		return c
	}
	countBefore := func(t time.Duration) int {
		n, _ := slices.BinarySearch(times, t)
		return n
	}
	c.Finding = fmt.Sprintf("None of the %d behaviours was new in the last quarter of the cycles.", len(times))
	if late := len(times) - countBefore(lastQuarter); late > 0 {
		c.Finding = fmt.Sprintf("%d of %d behaviours first appeared in the last quarter of the cycles. A longer search may find more.", late, len(times))
	}
	const top, bottom = captionHeight, captionHeight + behaviourHeight
	d, scale := &c.drawing, timeScale{to: end}
	y := func(count int) float64 { return behaviourHeight * (1 - float64(count)/float64(len(times))) }
	d.box("window", scale.at(lastQuarter), 1, top, behaviourHeight)
	scale.drawAxis(d, top, bottom, "running time of the search")
	for _, count := range []int{len(times), len(times) / 2} {
		d.horizontal("grid", 0, 1, top+y(count))
		d.text("muted halo", alignStart, 0, padding, top+y(count)-4, fmt.Sprint(count))
	}
	t := Table{Caption: c.Title, Columns: []string{"After", "Behaviours"}}
	path, before := "M"+pathPoint(0, y(0)), 0
	for step := range behaviourSteps + 1 {
		at := end * time.Duration(step) / behaviourSteps
		count := countBefore(at + 1)
		if count > before || at == end {
			path += "L" + pathPoint(scale.at(at), y(before)) + "V" + pixels(y(count))
		}
		if before = count; step%(behaviourSteps/tableRows) == 0 {
			t.Rows = append(t.Rows, []string{FormatDuration(at), fmt.Sprint(count)})
		}
	}
	d.path("ok curve", top, behaviourHeight, path)
	d.height, c.Tables = bottom+axisHeight, []Table{t}
	return c
}
