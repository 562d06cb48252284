package charts

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/history"
)

// Measures of the row of a fault, in pixels.
const (
	faultBar    = 5
	faultHeight = laneName + faultBar + 4
)

const (
	maxFaultRows = 32 // beyond it, the faults of one kind share a row
	maxInjected  = 4  // more lines across the lanes would hide the states of nodes
)

// faultRow is a row of the timeline above the service.
type faultRow struct {
	label   string
	windows []history.FaultWindow
}

// injectedFaults returns the faults in the order of their injection.
func injectedFaults(h *history.History) []history.FaultWindow {
	windows := slices.DeleteFunc(slices.Clone(h.FaultWindows), func(w history.FaultWindow) bool { return w.InjectStarted == history.Never })
	slices.SortStableFunc(windows, func(a, b history.FaultWindow) int { return cmp.Compare(a.InjectStarted, b.InjectStarted) })
	return windows
}

func faultRows(h *history.History, windows []history.FaultWindow) []faultRow {
	var rows []faultRow
	for _, w := range windows {
		kind := faultexpr.Read(w.Fault).Kind
		if len(windows) <= maxFaultRows {
			rows = append(rows, faultRow{faultLabel(h, shorten(kind), w), []history.FaultWindow{w}})
			continue
		}
		i := slices.IndexFunc(rows, func(r faultRow) bool { return r.label == shorten(kind) })
		if i < 0 {
			i, rows = len(rows), append(rows, faultRow{label: shorten(kind)})
		}
		rows[i].windows = append(rows[i].windows, w)
	}
	return rows
}

// faultLabel names the nodes of a fault if they fit on a phone, and otherwise counts them.
func faultLabel(h *history.History, kind string, w history.FaultWindow) string {
	label := kind + ": " + h.Roles.Labels(w.Nodes)
	switch {
	case isUnhealed(w):
		return kind + " (not healed)"
	case !w.Effective:
		return kind + " (no effect)"
	case len(w.Nodes) == 0:
		return kind
	case len(w.Nodes) > 1 && len(label) > maxLabel:
		return fmt.Sprintf("%s: %d nodes", kind, len(w.Nodes))
	}
	return shortenTo(label, maxLabel)
}

// faultEnd returns when the bar of a fault ends. A kill is a moment: the lane of its node shows how long the node was down.
func faultEnd(w history.FaultWindow, scale timeScale) time.Duration {
	switch {
	case isUnhealed(w):
		return scale.to
	case w.IsHealed() && !w.Killed:
		return w.Healed
	}
	return max(w.InjectStarted, w.ActiveFrom)
}

func isUnhealed(w history.FaultWindow) bool {
	return !w.Killed && !w.IsHealed() && w.ActiveFrom != history.Never
}

func drawFaultRows(d *drawing, rows []faultRow, scale timeScale) {
	const shortest = 0.008 // keeps a moment visible
	for i, row := range rows {
		y := float64(captionHeight + i*faultHeight)
		for _, w := range row.windows {
			class := "fault"
			if !w.Effective {
				class = "idle"
			}
			from := min(scale.at(w.InjectStarted), 1-shortest)
			end := max(scale.at(faultEnd(w, scale)), from+shortest)
			d.box(class, from, end, y+laneName, faultBar)
		}
		d.caption("halo", scale.at(row.windows[0].InjectStarted), y+laneName-4, row.label)
	}
}

// shadeFaults shades each time once, however many faults overlap in it.
func shadeFaults(d *drawing, windows []history.FaultWindow, scale timeScale, top, bottom float64) {
	shaded := scale.from
	for _, w := range windows {
		if end := faultEnd(w, scale); !w.Killed && end > shaded {
			d.box("window", scale.at(max(w.InjectStarted, shaded)), scale.at(end), top, bottom-top)
			shaded = end
		}
		if len(windows) <= maxInjected {
			d.vertical("inject", scale.at(w.InjectStarted), top, bottom)
		}
	}
}
