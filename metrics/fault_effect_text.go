package metrics

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
)

// DescribeEffect says what a fault did to its nodes, from its evidence. It returns "" if only its name says that.
func DescribeEffect(w history.FaultWindow, roles history.Roles) string {
	if !w.Effective && !harshness.EndsNodes(w) {
		return ""
	}
	if w.Facts[history.OperationsAffected] > 0 && w.Point != "" {
		return hinderedCalls(w)
	}
	if w.Races != nil {
		return w.Races.Last.First.Operation + " meets " + w.Races.Last.DescribeSecond()
	}
	if len(w.Requests) > 0 {
		return describeRequest(w, roles)
	}
	words := effectOf(w, roles)
	switch {
	case w.Point == "":
		return words
	case words == "":
		return "held at " + w.Point
	}
	return words + " at " + w.Point
}

// shutdownTime is the time from the signal of a stop to the end of the node. It is 0 for a kill.
func shutdownTime(w history.FaultWindow) time.Duration {
	return time.Duration(w.Facts["shutdown_ms"]) * time.Millisecond
}

func hinderedCalls(w history.FaultWindow) string {
	if len(w.Calls) > 0 { // each has its own time and outcome
		return fmt.Sprintf("disk fault begins (hindered calls: %d)", w.Facts[history.OperationsAffected])
	}
	words := w.Point + " was delayed"
	if faultexpr.Read(w.Fault).Param("short") == "true" {
		words = w.Point + " was cut short"
	} else if w.DiskFailed {
		words = w.Point + " failed"
	}
	if others := w.Facts[history.OperationsAffected] - 1; others > 0 {
		words += fmt.Sprintf(", and %d more calls", others)
	}
	return words
}

func effectOf(w history.FaultWindow, roles history.Roles) string {
	switch level := harshness.Of(w); {
	case w.Disk != history.DiskIntact:
		return map[history.DiskState]string{
			history.DiskEmpty: "lost its disk", history.DiskReverted: "got an older copy of its disk",
			history.DiskCorrupt: "had its files damaged", history.DiskGone: "was removed for good",
		}[w.Disk]
	case w.Facts[history.BytesFilled] > 0:
		return "ran out of disk space"
	case w.DiskFailed:
		return "got errors from its disk"
	case level == harshness.TornPowerCut:
		return "lost power in the middle of a write"
	case level == harshness.PowerCut:
		return "lost power"
	case level == harshness.Kill && w.Facts["killed_after_grace"] > 0:
		return fmt.Sprintf("asked to stop, and killed %s later", formatSpan(shutdownTime(w)))
	case level == harshness.Kill:
		return "killed"
	case level == harshness.Stop:
		return "stopped cleanly"
	case len(w.Stopped) > 0:
		return "paused"
	case len(w.Isolated) > 0 && slices.Equal(w.Isolated, w.Nodes):
		return "cut off from the others"
	case len(w.Isolated) > 0:
		return roles.Labels(w.Isolated) + " cut off from the others"
	case len(w.Groups) > 1:
		groups := make([]string, len(w.Groups))
		for i, group := range w.Groups {
			groups[i] = roles.Labels(group)
		}
		return "split into " + strings.Join(groups, " | ")
	}
	return ""
}
