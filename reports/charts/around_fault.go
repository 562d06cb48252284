package charts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
)

// AroundFault collects the writes of many cycles by the time since the injection of the fault. The zero value is ready to
// use.
type AroundFault struct {
	cycles int
	writes []faultWrite
	ends   []float64 // of each cycle's last write
	heals  []float64
}

// faultWrite is a write whose times count from the injection.
type faultWrite struct {
	returned, latency time.Duration
	acked             bool
}

// Limits for the memory that long cycles need, and for the number of intervals.
const (
	maxWritesPerCycle = 2000
	minIntervals      = 16
	maxIntervals      = 48
	writesPerInterval = 12
)

// Add adds a cycle. Cycles without an effective fault are ignored.
func (a *AroundFault) Add(h *history.History) {
	injected, healed, ok := h.FaultSpan()
	writes := returnedWrites(h)
	if !ok || len(writes) == 0 {
		return
	}
	a.cycles++
	if healed != history.Unbounded {
		a.heals = append(a.heals, float64(healed-injected))
	}
	end := time.Duration(0)
	for i := 0; i < len(writes); i += len(writes)/maxWritesPerCycle + 1 {
		op := writes[i]
		a.writes = append(a.writes, faultWrite{op.Returned - injected, op.Latency(), op.Outcome == history.OK})
		end = max(end, op.Returned-injected)
	}
	a.ends = append(a.ends, float64(end))
}

// Measures of the chart, in pixels.
const (
	shareHeight   = 60
	latencyHeight = 110
	captionHeight = 18
)

// Chart draws the share of acknowledged writes and their latency, before, during and after the fault.
func (a *AroundFault) Chart() Chart {
	c := Chart{Title: "Writes around the fault", Finding: "No cycle has an effective fault and a write.", Legend: []Key{
		barKey("ok", "acknowledged"), barKey("bad", "not acknowledged"), {Label: "median latency", class: "ok curve", shape: "M0 7h14"},
		{Label: "95 % quantile", class: "ok thin", shape: "M0 7h14"},
	}}
	if len(a.writes) == 0 {
		return c
	}
	slices.SortFunc(a.writes, func(x, y faultWrite) int { return cmp.Compare(x.returned, y.returned) })
	slices.Sort(a.ends)
	slices.Sort(a.heals)
	scale := timeScale{from: a.writes[0].returned, to: time.Duration(stats.Quantile(a.ends, 0.9))}
	scale.from -= (scale.to - scale.from) / 12 // room for the labels of latencies
	bins := a.bins(scale)

	d := &c.drawing
	latencyTop := float64(2*captionHeight + shareHeight + 14)
	bottom := latencyTop + latencyHeight
	d.text("strong", alignStart, scale.at(0), 0, captionHeight-5, "▾ fault")
	if len(a.heals) > 0 {
		d.box("window", scale.at(0), scale.at(time.Duration(stats.Quantile(a.heals, 0.5))), captionHeight, bottom-captionHeight)
	}
	scale.drawAxis(d, captionHeight, bottom, "time since the injection")
	d.vertical("inject", scale.at(0), captionHeight, bottom)
	for _, b := range bins {
		if b.n() == 0 {
			continue
		}
		acked := shareHeight * float64(len(b.latencies)) / float64(b.n())
		from, to := scale.at(b.from), scale.at(b.to)-0.002
		d.box("bad", from, to, captionHeight, shareHeight-acked)
		d.box("ok", from, to, captionHeight+shareHeight-acked, acked)
	}
	drawLatencies(d, scale, bins, latencyTop)
	d.height = bottom + axisHeight
	c.Finding = fmt.Sprintf("%s Writes of %d cycles.", describeBins(bins), a.cycles)
	c.Tables = []Table{binsTable(bins)}
	return c
}

// bin holds the writes that ended in an interval. Only acknowledged writes have a latency.
type bin struct {
	from, to  time.Duration
	latencies []float64 // sorted
	failed    int
}

func (b bin) n() int { return len(b.latencies) + b.failed }

func (b bin) quantile(q float64) time.Duration { return time.Duration(stats.Quantile(b.latencies, q)) }

func (a *AroundFault) bins(scale timeScale) []bin {
	bins := make([]bin, min(max(len(a.writes)/writesPerInterval, minIntervals), maxIntervals))
	width := (scale.to - scale.from) / time.Duration(len(bins))
	for i := range bins {
		bins[i].from = scale.from + time.Duration(i)*width
		bins[i].to = bins[i].from + width
	}
	for _, w := range a.writes {
		if w.returned > scale.to {
			break
		}
		b := &bins[min(int(scale.at(w.returned)*float64(len(bins))), len(bins)-1)]
		if w.acked {
			b.latencies = append(b.latencies, float64(w.latency))
		} else {
			b.failed++
		}
	}
	for i := range bins {
		slices.Sort(bins[i].latencies)
	}
	return bins
}

func drawLatencies(d *drawing, scale timeScale, bins []bin, top float64) {
	least, most := history.Unbounded, time.Duration(0)
	for _, b := range bins {
		if len(b.latencies) > 0 {
			least, most = min(least, b.quantile(0.5)), max(most, b.quantile(0.95))
		}
	}
	if most == 0 {
		return
	}
	log := newLogScale(least, most, top, latencyHeight)
	log.drawGrid(d)
	d.path("ok curve", top, latencyHeight, latencyCurve(scale, log, bins, 0.5))
	d.path("ok thin", top, latencyHeight, latencyCurve(scale, log, bins, 0.95))
}

// latencyCurve is interrupted where no write was acknowledged.
func latencyCurve(scale timeScale, log logScale, bins []bin, q float64) string {
	var path strings.Builder
	command := "M"
	for _, b := range bins {
		if len(b.latencies) == 0 {
			command = "M"
			continue
		}
		path.WriteString(command + pathPoint(scale.at((b.from+b.to)/2), log.y(b.quantile(q))))
		if command == "M" {
			path.WriteString("h.01") // a single point is visible too
		}
		command = "L"
	}
	return path.String()
}

// describeBins compares the shares of acknowledged writes.
func describeBins(bins []bin) string {
	worst, before, beforeN := 1.0, 0, 0
	at := time.Duration(0)
	for _, b := range bins {
		if b.to <= 0 {
			before, beforeN = before+len(b.latencies), beforeN+b.n()
		} else if share := float64(len(b.latencies)) / float64(max(b.n(), 1)); b.n() > 0 && share < worst {
			worst, at = share, b.to
		}
	}
	text := ""
	if beforeN > 0 {
		text = fmt.Sprintf("Before the fault, %.0f %% of writes were acknowledged. ", 100*float64(before)/float64(beforeN))
	}
	if worst == 1 {
		return text + "After it, all were."
	}
	return text + fmt.Sprintf("The share fell to %.0f %% within %s.", 100*worst, FormatDuration(max(at, 0)))
}

func binsTable(bins []bin) Table {
	t := Table{
		Caption: "Writes by the time between injection and response",
		Columns: []string{"From", "Acknowledged", "Not acknowledged", "Median latency", "95 % quantile"},
	}
	for _, b := range bins {
		if b.n() == 0 {
			continue
		}
		row := []string{FormatDuration(b.from), fmt.Sprint(len(b.latencies)), fmt.Sprint(b.failed), "", ""}
		if len(b.latencies) > 0 {
			row[3], row[4] = FormatDuration(b.quantile(0.5)), FormatDuration(b.quantile(0.95))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}
