package output

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/message"
	"chaosctl/metrics/history"
)

// MergedFile is the name of the result of Merge among the logs of a cycle.
const MergedFile = "merged.txt"

// maxMerged is the number of bytes that Merge takes from the end of each log.
const maxMerged = 1 << 20

type mergedLine struct {
	at           time.Duration
	source, text string
}

// Merge returns the ends of some logs in the order of time, with the starts of their nodes and the faults. Times are seconds from the
// start of the cycle, and negative in earlier cycles. It returns "" if no log has times.
func Merge(logs []Log, start time.Time, faults []history.FaultWindow) string {
	var all []mergedLine
	for _, log := range logs {
		for l := range log.lines(maxMerged) {
			switch {
			case l.at.IsZero():
			case l.isStart:
				all = append(all, mergedLine{l.at.Sub(start), log.Label, "--- starts ---"})
			default:
				all = append(all, mergedLine{l.at.Sub(start), log.Label, "| " + message.OneLine(l.text)})
			}
		}
	}
	if len(all) == 0 {
		return ""
	}
	for _, w := range faults {
		if w.InjectStarted != history.Never {
			all = append(all, mergedLine{w.InjectStarted, "chaosctl", fmt.Sprintf("--- %s hits nodes %v ---", message.OneLine(w.Label()), w.Nodes)})
		}
	}
	slices.SortStableFunc(all, func(a, b mergedLine) int { return cmp.Compare(a.at, b.at) })
	var text strings.Builder
	for _, l := range all {
		fmt.Fprintf(&text, "%9.3f  %s %s\n", l.at.Seconds(), l.source, l.text)
	}
	return text.String()
}
