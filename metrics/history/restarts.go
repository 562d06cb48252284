package history

import (
	"slices"
	"time"
)

// OOMKills is the fact of a FaultWindow that counts the processes that the kernel killed at a memory limit of the fault.
const OOMKills = "oom_kills"

// MayLeaveDown reports whether the nodes of a fault may not run after it. Those that do not are restarted, unless they are gone.
func (w FaultWindow) MayLeaveDown() bool { return w.Killed || w.Restarted || w.allowsExit() }

func (w FaultWindow) allowsExit() bool { return w.DiskFailed || w.Starved }

// RestartInterval is a time within a fault at which all nodes that it has restarted were running.
type RestartInterval struct {
	After    Restart
	From, To time.Duration
}

// RestartIntervals returns the times between the restart of one node by a fault, and its signal to another one or its end.
func (h *History) RestartIntervals() []RestartInterval {
	var intervals []RestartInterval
	for _, w := range h.FaultWindows {
		var last *Restart
		for i, r := range h.Restarts {
			if !w.Restarted || r.Signaled == 0 || !slices.Contains(w.Nodes, r.Node) || r.Started < w.InjectStarted || r.Started > w.HealStarted {
				continue
			}
			if last != nil && last.Node != r.Node && last.Ready != Never {
				intervals = append(intervals, RestartInterval{After: *last, From: last.Ready, To: r.Signaled})
			}
			last = &h.Restarts[i]
		}
		if last == nil || last.Ready == Never {
			continue
		}
		endsAgain := func(e Exit) bool { return e.Node == last.Node && e.At >= last.Started && e.At <= w.HealStarted }
		if !slices.ContainsFunc(h.Exits, endsAgain) {
			intervals = append(intervals, RestartInterval{After: *last, From: last.Ready, To: w.HealStarted})
		}
	}
	return intervals
}
