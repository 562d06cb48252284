package timeline

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/history"
)

// storyCalls is the number of hindered calls that get a priority.
const storyCalls = 3

// calls returns the calls that a fault has hindered.
func calls(h *history.History, w history.FaultWindow) (events []Event) {
	for _, call := range w.Calls {
		e := moment(Call, call.At, call.Node)
		e.Detail = call.String()
		e.Fault = w.Fault
		if call.Call == "sync" && call.Errno != "" {
			e.Note = lossAfterSync(h, call)
		}
		events = append(events, e)
	}
	return events
}

// lossAfterSync says what the failed syncs of a file have lost, or returns "". The node still sees that data until a power cut.
func lossAfterSync(h *history.History, call history.HinderedCall) string {
	for _, cut := range h.FaultWindows {
		for _, file := range cut.Unsynced {
			isOfCall := file.Node == call.Node && file.File == call.File && file.Change == history.FileSyncFailed
			if isOfCall && max(cut.ActiveFrom, cut.Healed) > call.At {
				return fmt.Sprintf("its failed syncs lost up to %d bytes", file.Bytes)
			}
		}
	}
	return ""
}

// prioritizeCalls selects the first call with each outcome before a time, unless a trial has shown that its fault is harmless.
func (t *Timeline) prioritizeCalls(focus time.Duration) {
	cause := t.Failures[0].Cause
	var outcomes []string
	for i, e := range t.Events {
		if e.Kind != Call || slices.Contains(outcomes, e.Detail) || len(outcomes) == storyCalls {
			continue
		}
		if !cause.Shown && time.Duration(e.At) <= focus || cause.Shown && slices.Contains(cause.Faults, faultexpr.Read(e.Fault).Kind) {
			t.Events[i].Priority = firstPriority + len(outcomes)*laterPriority
			outcomes = append(outcomes, e.Detail)
		}
	}
}
