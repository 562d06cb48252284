package reproducer

import (
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

// atFailedPoint gives a case with crash points the fault of the point that has failed. An error is aimed at its call. That leaves so
// few points that the case checks them all.
func (y Cycle) atFailedPoint(kinds []fault.Kind, c Case) Case {
	w := y.window(0)
	if y.Record.Verdict != metrics.Fail || w.InjectStarted == history.Never {
		return c
	}
	text := schedule.KillPointFault // its points include the clean stop
	if w.DiskFailed || w.Facts[history.DisksCut] > 0 {
		text = w.Fault
	}
	actual, err := fault.Parse(kinds, text)
	if err != nil { // the registry has no such kind
		return c
	}
	c.Errors = false
	if w.DiskFailed && c.CrashPoints != schedule.AllCrashPoints {
		c.Record = max(time.Second, c.Schedule().RecordingTime().Round(time.Second))
		c.CrashPoints = schedule.AllCrashPoints
	}
	return c.Replacing(func(int, fault.Fault) fault.Fault { return actual })
}
