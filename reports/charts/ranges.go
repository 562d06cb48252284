package charts

import (
	"fmt"
	"math"
	"slices"
	"time"

	"chaosctl/metrics/stats"
)

// Range is a row of durations in the chart of Ranges.
type Range struct {
	Name   string
	Values []time.Duration
	Never  int // cycles without a value because the event never happened
}

const rangeRow = 38

// Ranges draws the median and the extremes of durations, one row for each fault. The verb completes the sentence "the
// slowest cycle …".
func Ranges(title, verb string, rows []Range) Chart {
	c := Chart{Title: title, Finding: "No cycle has this time.", Legend: []Key{
		dotKey("ok dot", "median"), {Label: "fastest to slowest cycle", class: "ok curve", shape: "M0 7h14"},
	}}
	t := Table{Caption: title, Columns: []string{"Fault", "Cycles", "Fastest", "Median", "95 % quantile", "Slowest", "Never"}}
	least, most, never := time.Duration(math.MaxInt64), time.Duration(0), 0
	slowest := ""
	for i := range rows {
		r := &rows[i]
		slices.Sort(r.Values)
		never += r.Never
		row := []string{r.Name, fmt.Sprint(len(r.Values) + r.Never), "", "", "", "", fmt.Sprint(r.Never)}
		if len(r.Values) > 0 {
			least = min(least, r.Values[0])
			if last := r.Values[len(r.Values)-1]; last >= most {
				most, slowest = last, r.Name
			}
			for j, q := range []float64{0, 0.5, 0.95, 1} {
				row[2+j] = FormatDuration(stats.Quantile(r.Values, q))
			}
		}
		t.Rows = append(t.Rows, row)
	}
	c.Tables = []Table{t}
	if most > 0 {
		c.Finding = fmt.Sprintf("The slowest cycle %s %s, with %s.", verb, FormatDuration(most), slowest)
	}
	if never > 0 {
		c.Finding += fmt.Sprintf(" In %d cycles it never happened.", never)
	}
	if most == 0 {
		return c
	}
	drawRanges(&c.drawing, rows, newLogScale(least, most, 0, 1))
	return c
}

func drawRanges(d *drawing, rows []Range, log logScale) {
	const inset = 0.02 // keeps dots within the chart
	at := func(t time.Duration) float64 { return inset + log.fraction(t)*(1-2*inset) }
	bottom := float64(len(rows)*rangeRow) + 4
	for i, decade := range log.decades() {
		align := alignMiddle
		if i == 0 {
			align = alignStart
		} else if at(decade) > 0.9 {
			align = alignEnd
		}
		d.vertical("grid", at(decade), 0, bottom)
		d.text("muted", align, at(decade), 0, bottom+14, FormatDuration(decade))
	}
	for i, r := range rows {
		y := float64(i * rangeRow)
		d.text("halo", alignStart, 0, 0, y+14, shorten(r.Name))
		if r.Never > 0 {
			d.text("strong halo", alignEnd, 1, 0, y+14, fmt.Sprintf("never in %d", r.Never))
		}
		if len(r.Values) == 0 {
			continue
		}
		first, last := at(r.Values[0]), at(r.Values[len(r.Values)-1])
		d.path("ok curve", y+16, 16, "M"+pathPoint(first, 8)+"L"+pathPoint(last, 8))
		d.path("ok dot large", y+16, 16, "M"+pathPoint(at(stats.Quantile(r.Values, 0.5)), 8)+"h.01")
	}
	d.height = bottom + 20
}
