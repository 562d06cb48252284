package charts

import (
	"fmt"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
)

// maxCells is the number of bars that are visible next to each other on a phone.
const maxCells = 100

// Heights of the bars of verdicts, so that they differ without colours.
const (
	verdictHeight  = 26
	fractionPass   = 0.4
	fractionUnsure = 0.7
)

func verdictKeys() []Key {
	return []Key{barKey("ok", "pass (low bar)"), barKey("warn", "inconclusive or error"), barKey("bad", "fail (high bar)")}
}

// drawVerdicts draws a bar for each verdict, from left to the end of the chart, and from y down to y + verdictHeight. Neighbours share
// a bar if there are too many. The bar then shows the worst of them.
func drawVerdicts(d *drawing, verdicts []metrics.Verdict, left, y float64) (perBar int) {
	perBar = (len(verdicts) + maxCells - 1) / maxCells
	bars := (len(verdicts) + perBar - 1) / max(perBar, 1)
	width := barWidth(bars, left)
	for i := range bars {
		class, share := "bad", 1.0
		switch metrics.Merge(verdicts[i*perBar : min((i+1)*perBar, len(verdicts))]...) {
		case metrics.Pass:
			class, share = "ok", fractionPass
		case metrics.Inconclusive, metrics.Error:
			class, share = "warn", fractionUnsure
		}
		x := left + float64(i)*width
		d.box(class, x, x+width*0.85, y+verdictHeight*(1-share), verdictHeight*share)
	}
	return perBar
}

// barWidth returns the distance between bars. A few bars do not fill the chart.
func barWidth(bars int, left float64) float64 { return min((1-left)/float64(max(bars, 1)), 0.1) }

// FaultCycles holds the verdicts of a fault's cycles.
type FaultCycles struct {
	Name     string
	Verdicts []metrics.Verdict
}

func (f FaultCycles) count(v metrics.Verdict) int {
	return each.Count(f.Verdicts, func(other metrics.Verdict) bool { return other == v })
}

const verdictRow = verdictHeight + 28

// Verdicts draws the verdict of each cycle, one row for each fault.
func Verdicts(faults []FaultCycles) Chart {
	c := Chart{Title: "Verdict of each cycle", Legend: verdictKeys()}
	t := Table{Caption: c.Title, Columns: []string{"Fault", "Pass", "Fail", "Error", "Inconclusive", "First failed cycle"}}
	passed, total, perBar := 0, 0, 1
	for _, f := range faults {
		pass := f.count(metrics.Pass)
		passed, total = passed+pass, total+len(f.Verdicts)
		c.drawing.text("", alignStart, 0, 0, c.drawing.height+14, shorten(f.Name))
		c.drawing.text("strong halo", alignEnd, 1, 0, c.drawing.height+14, fmt.Sprintf("%d of %d passed", pass, len(f.Verdicts)))
		perBar = max(perBar, drawVerdicts(&c.drawing, f.Verdicts, 0, c.drawing.height+20))
		c.drawing.height += verdictRow
		t.Rows = append(t.Rows, []string{
			f.Name, fmt.Sprint(pass), fmt.Sprint(f.count(metrics.Fail)), fmt.Sprint(f.count(metrics.Error)), fmt.Sprint(f.count(metrics.Inconclusive)),
			firstFailed(f.Verdicts),
		})
	}
	c.Finding = fmt.Sprintf("%d of %d cycles passed.", passed, total)
	if perBar > 1 {
		c.Finding += fmt.Sprintf(" A bar stands for up to %d cycles and shows the worst of them.", perBar)
	}
	c.Tables = []Table{t}
	return c
}

func firstFailed(verdicts []metrics.Verdict) string {
	for i, v := range verdicts {
		if v == metrics.Fail {
			return fmt.Sprint(i + 1)
		}
	}
	return ""
}

// historyLeft leaves room for the labels of times.
const historyLeft = 0.14

// Run is a campaign in the chart of History.
type Run struct {
	Name     string
	Verdict  metrics.Verdict
	Recovery time.Duration // until the nodes agreed again; 0 if unknown
}

// History draws the verdicts of campaigns and the time that their nodes took to agree, from the oldest to the newest.
func History(runs []Run) Chart {
	c := Chart{Title: "History", Legend: append(verdictKeys(), dotKey("ok dot", "time until nodes agreed"))}
	t := Table{Caption: "Campaigns, oldest first", Columns: []string{"Campaign", "Verdict", "Time until nodes agreed"}}
	if hidden := len(runs) - maxCells; hidden > 0 {
		runs = runs[hidden:]
	}
	verdicts := make([]metrics.Verdict, len(runs))
	passed, least, most := 0, time.Duration(0), time.Duration(0)
	for i, r := range runs {
		verdicts[i] = r.Verdict
		recovery := ""
		if r.Verdict == metrics.Pass {
			passed++
		}
		if r.Recovery > 0 {
			recovery = FormatDuration(r.Recovery)
			most = max(most, r.Recovery)
			if least == 0 || r.Recovery < least {
				least = r.Recovery
			}
		}
		t.Rows = append(t.Rows, []string{r.Name, r.Verdict.String(), recovery})
	}
	c.Tables = []Table{t}
	c.Finding = fmt.Sprintf("%d of the last %d campaigns passed.", passed, len(runs))
	d := &c.drawing
	drawVerdicts(d, verdicts, historyLeft, 0)
	d.height = verdictHeight + 8
	if most > 0 {
		drawRecoveries(d, runs, newLogScale(least, most, verdictHeight+30, 70))
	}
	return c
}

func drawRecoveries(d *drawing, runs []Run, log logScale) {
	log.drawGrid(d)
	width, path := barWidth(len(runs), historyLeft), ""
	for i, r := range runs {
		if r.Recovery > 0 {
			path += "M" + pathPoint(historyLeft+(float64(i)+0.425)*width, log.y(r.Recovery)) + "h.01"
		}
	}
	d.path("ok dot large", log.top, log.height, path)
	d.height = log.top + log.height + 8
}
