package charts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
)

// Measures of the timeline, in pixels.
const (
	laneName      = 15
	laneBar       = 16
	laneHeight    = laneName + laneBar + 6
	scatterHeight = 130
	scatterMargin = 22
)

// maxMarks is the largest number of writes that are drawn.
const maxMarks = 4000

// Timeline draws what happened in a cycle: when the service acknowledged writes, the states of its nodes, and each write.
// Each fault has a row above them.
func Timeline(h *history.History) Chart { return TimelineOfFailures(h, nil) }

// TimelineOfFailures is Timeline with a mark for each write that some failures of the cycle have taken.
func TimelineOfFailures(h *history.History, failures []metrics.Symptom) Chart {
	isLost := map[int]bool{}
	for _, s := range failures {
		for _, index := range cmp.Or(s.Loss, &metrics.Loss{}).Operations {
			isLost[index] = true
		}
	}
	c := Chart{Title: "Timeline", Finding: "The cycle has no operations.", Legend: []Key{
		barKey("fault", "fault"), barKey(classUp, "up"), barKey("bad", "service away"),
		barKey(classAffected, "affected"), barKey(classImpaired, "stopped or cut off"), barKey(classDown, "down"),
		dotKey("ok dot", "acknowledged write"), tickKey("bad tick", "unacknowledged write"),
	}}
	if len(h.Operations) == 0 {
		return c
	}
	d, scale := &c.drawing, workloadScale(h)
	windows := injectedFaults(h)
	rows := faultRows(h, windows)
	top := float64(captionHeight + len(rows)*faultHeight + padding)
	bottom := top + float64(h.Expectations.Nodes+1)*laneHeight + scatterMargin + scatterHeight
	shadeFaults(d, windows, scale, top, bottom)
	scale.drawLabels(d, captionHeight-padding) // the axis may be a screen further down
	scale.drawAxis(d, captionHeight, bottom, "time since the start of the cycle")
	drawFaultRows(d, rows, scale)

	states := Table{Caption: "Service, faults and nodes", Columns: []string{"What", "State", "From", "To", "Duration"}}
	states.addFaults(h)
	y := top
	gaps := ackGaps(h)
	away, hasFault := findOutage(h, gaps)
	drawService(d, scale, gaps, away, hasFault, y)
	switch {
	case hasFault:
		c.Finding = away.describe()
		states.Rows = append(states.Rows, []string{
			"service", "no write acknowledged", FormatDuration(away.from), FormatDuration(away.to), FormatDuration(away.length),
		})
	case h.IsControl():
		c.Finding = "The cycle is a control without faults."
	case slices.ContainsFunc(windows, func(w history.FaultWindow) bool { return w.Effective }):
		c.Finding = "No write met or followed a fault."
	default:
		c.Finding = "No fault had an observed effect."
	}
	for node := range h.Expectations.Nodes {
		y += laneHeight
		intervals := nodeStates(h, node, scale.to)
		name := h.Roles.Label(node)
		drawNode(d, scale, name, intervals, y)
		for _, s := range intervals {
			states.addInterval(name, s.name, s.from, s.to)
		}
	}
	writes := returnedWrites(h)
	if len(isLost) > 0 {
		c.Legend = append(c.Legend, dotKey("bad dot large", "lost write"))
	}
	if drawn := drawWrites(d, scale, writes, isLost, y+laneHeight+scatterMargin); drawn < len(writes) {
		c.Finding += fmt.Sprintf(" Only %d of %d writes are drawn.", drawn, len(writes))
	}
	d.height = bottom + axisHeight
	c.Tables = []Table{states, writesTable(scale, writes)}
	return c
}

// workloadScale reaches from the first operation to the last one, or until the last node is back.
func workloadScale(h *history.History) timeScale {
	s := timeScale{from: history.Unbounded}
	for i := range h.Operations {
		s.from = min(s.from, h.Operations[i].Invoked)
		s.to = max(s.to, h.Operations[i].Returned)
	}
	for _, w := range h.FaultWindows {
		s.to = max(s.to, w.InjectStarted, w.Healed)
	}
	for _, r := range h.Restarts {
		s.to = max(s.to, r.Ready, r.Rejoined)
	}
	space := (s.to - s.from) / 25
	return timeScale{from: max(s.from-2*space, 0), to: s.to + space}
}

func returnedWrites(h *history.History) []*history.Operation {
	var writes []*history.Operation
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind != history.Read && op.Returned != history.Never {
			writes = append(writes, op)
		}
	}
	return writes
}

// drawService draws the times with acknowledgements. Only gaps that are clearly longer than before the fault count as
// outages.
func drawService(d *drawing, scale timeScale, gaps []gap, o outage, hasFault bool, y float64) {
	d.text("strong halo", alignStart, 0, 0, y+laneName-4, "service")
	y += laneName
	if len(gaps) > 0 {
		d.box(classUp, scale.at(gaps[0].from), scale.at(gaps[len(gaps)-1].to), y, laneBar)
	}
	if !hasFault || !o.isVisible() {
		return
	}
	for _, g := range gaps {
		if length := g.to - g.from; length > max(o.before+o.before/2, o.length/4) && length <= o.length {
			d.box("bad", scale.at(g.from), scale.at(g.to), y, laneBar)
		}
	}
	from, to := scale.at(o.from), scale.at(o.to)
	d.box("bad", from, to, y, laneBar)
	d.label("on-mark", from, to, y+laneBar-4, "away "+FormatDuration(o.length))
}

func drawNode(d *drawing, scale timeScale, name string, states []nodeState, y float64) {
	d.text("halo", alignStart, 0, 0, y+laneName-4, shortenTo(name, maxLabel))
	y += laneName
	d.box(classUp, 0, 1, y, laneBar)
	for _, s := range visibleStates(states) {
		from, to := scale.at(s.from), scale.at(s.to)
		d.box(s.class, from, to, y, laneBar)
		inside := "on-mark"
		if s.class != classImpaired {
			inside = "strong"
		}
		if (to-from)*narrowest > textWidth(s.name) { // the legend and the table name short ones
			d.text(inside, alignMiddle, (from+to)/2, 0, y+laneBar-4, s.name)
		}
	}
}

// drawWrites draws each write at the time of its response, by latency. It returns the number of writes that it drew.
func drawWrites(d *drawing, scale timeScale, writes []*history.Operation, isLost map[int]bool, top float64) int {
	if len(writes) == 0 {
		return 0
	}
	byLatency := func(a, b *history.Operation) int { return cmp.Compare(a.Latency(), b.Latency()) }
	log := newLogScale(slices.MinFunc(writes, byLatency).Latency(), slices.MaxFunc(writes, byLatency).Latency(), top, scatterHeight)
	d.text("muted halo", alignEnd, 1, 0, top-10, "latency of each write")
	log.drawLines(d)
	var acked, failed, lost strings.Builder
	step, drawn := len(writes)/maxMarks+1, 0
	for i, op := range writes {
		if isRare := isLost[op.Index] && len(isLost) <= maxMarks; i%step != 0 && !isRare {
			continue
		}
		drawn++
		x, y := scale.at(op.Returned), log.y(op.Latency())
		switch {
		case isLost[op.Index]:
			lost.WriteString("M" + pathPoint(x, y) + "h.01")
		case op.Outcome == history.OK:
			acked.WriteString("M" + pathPoint(x, y) + "h.01")
		default:
			failed.WriteString("M" + pathPoint(x, y-5) + "v10")
		}
	}
	d.path("ok dot", top, scatterHeight, acked.String())
	d.path("bad tick", top, scatterHeight, failed.String()) // on top, so that rare failures stay visible
	if lost.Len() > 0 {
		d.path("bad dot large", top, scatterHeight, lost.String())
	}
	log.drawLabels(d)
	return drawn
}

func (t *Table) addInterval(what, state string, from, to time.Duration) {
	t.Rows = append(t.Rows, []string{what, state, FormatDuration(from), FormatDuration(to), FormatDuration(to - from)})
}

func (t *Table) addFaults(h *history.History) {
	for _, w := range h.FaultWindows {
		switch {
		case w.InjectStarted == history.Never:
			t.Rows = append(t.Rows, []string{w.Fault, "not injected", "", "", ""})
		case !w.IsHealed():
			t.Rows = append(t.Rows, []string{w.Fault, "not healed", FormatDuration(w.InjectStarted), "", ""})
		default:
			t.addInterval(w.Label(), "from injection to heal", w.InjectStarted, w.Healed)
		}
	}
}

// tableRows is the number of intervals in tables of writes.
const tableRows = 12

func writesTable(scale timeScale, writes []*history.Operation) Table {
	t := Table{Caption: "Writes by the time of their response", Columns: []string{"From", "Acknowledged", "Not acknowledged", "Median latency of acknowledged writes"}}
	latencies, failed := make([][]float64, tableRows), make([]int, tableRows)
	for _, op := range writes {
		i := min(int(scale.at(op.Returned)*tableRows), tableRows-1)
		if op.Outcome == history.OK {
			latencies[i] = append(latencies[i], float64(op.Latency()))
		} else {
			failed[i]++
		}
	}
	for i, acked := range latencies {
		from, median := scale.from+(scale.to-scale.from)*time.Duration(i)/tableRows, ""
		if len(acked) > 0 {
			slices.Sort(acked)
			median = FormatDuration(time.Duration(stats.Quantile(acked, 0.5)))
		}
		t.Rows = append(t.Rows, []string{FormatDuration(from), fmt.Sprint(len(acked)), fmt.Sprint(failed[i]), median})
	}
	return t
}
