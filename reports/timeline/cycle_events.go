package timeline

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// moment returns an event without a duration.
func moment(kind Kind, at time.Duration, nodes ...int) Event {
	return Event{At: Offset(at), Until: Offset(at), Kind: kind, Nodes: names(nodes)}
}

func names(nodes []int) []string { return each.Map(nodes, history.NodeName) }

// faults returns the beginning and the end of each fault. The end of a kill is the restart of the node.
func faults(h *history.History) []Event {
	var events []Event
	for _, w := range h.FaultWindows {
		if w.InjectStarted == history.Never {
			continue
		}
		injected := moment(Fault, w.InjectStarted, w.Nodes...)
		injected.Until, injected.Detail = Offset(w.ActiveFrom), w.Label()
		injected.Fault = w.Fault
		injected.Words = metrics.DescribeEffect(w, h.Roles)
		if len(w.Requests) > 0 {
			injected.Requests = w.Requests
			injected.At = Offset(time.Duration(w.Requests[0].AtUS) * time.Microsecond)
			injected.Until = max(injected.Until, injected.At)
		}
		if !w.Effective {
			injected.Note = "no observed effect"
		}
		if w.Killed {
			injected.Kind = Kill
		}
		events = append(events, injected)
		events = append(events, calls(h, w)...)
		if !w.Killed && w.HealStarted != history.Never {
			healed := moment(Heal, w.HealStarted, w.Nodes...)
			healed.Until, healed.Detail = Offset(w.Healed), w.Fault
			events = append(events, healed)
		}
	}
	return events
}

// isOperatorKill reports whether an expected exit lies between a disk error and a restart, and belongs to no fault.
func isOperatorKill(h *history.History, e history.Exit) bool {
	var last history.FaultWindow
	for _, w := range h.FaultWindows {
		canEndNode := w.DiskFailed || w.Killed || w.Restarted
		if canEndNode && slices.Contains(w.Nodes, e.Node) && last.InjectStarted <= w.InjectStarted && w.InjectStarted <= e.At {
			last = w
		}
	}
	isRestarted := slices.ContainsFunc(h.Restarts, func(r history.Restart) bool { return r.Node == e.Node && r.Started >= e.At })
	needsRestart := h.Expectations.Guarantees.RestartAfterDiskError || h.Roles.Of(e.Node).RestartAfterDiskError
	return needsRestart && last.DiskFailed && !last.Killed && last.Healed < e.At && isRestarted
}

// processes returns the restarts of nodes, and the exits that no fault explains.
func processes(h *history.History) []Event {
	var events []Event
	for _, e := range h.Exits {
		if !e.Expected {
			exit := moment(Exit, e.At, e.Node)
			exit.Detail = e.Status
			events = append(events, exit)
		} else if isOperatorKill(h, e) {
			kill := moment(Kill, e.At, e.Node)
			kill.Detail = "as restart_after_disk_error asks"
			if h.Roles.Of(e.Node).RestartAfterDiskError {
				kill.Detail = "to restart a trusted role after a disk error"
			}
			events = append(events, kill)
		}
	}
	for _, r := range h.Restarts {
		restart := moment(Restart, r.Started, r.Node)
		restart.Until, restart.Detail = Offset(r.Ready), r.Error
		if r.BySupervisor {
			restart.Detail = BySupervisor
		}
		events = append(events, restart)
		if r.Rejoined == history.Never || h.Expectations.Nodes == 1 {
			continue
		}
		if last := &events[len(events)-1]; last.Kind == Rejoin && last.At == Offset(r.Rejoined) {
			last.Nodes = append(last.Nodes, history.NodeName(r.Node))
		} else {
			events = append(events, moment(Rejoin, r.Rejoined, r.Node))
		}
	}
	return events
}

// livenessWaits returns the operations that the liveness checks had to repeat.
func livenessWaits(h *history.History) []Event {
	var events []Event
	for _, check := range h.Liveness {
		for _, w := range check.Waits {
			e := moment(Outage, w.From)
			if w.Node >= 0 {
				e = moment(Outage, w.From, w.Node)
			}
			result := "not served"
			if w.Served {
				result = "served"
			}
			if w.OfUser {
				result += " to one user"
			}
			e.Until = Offset(w.Until)
			e.Detail = fmt.Sprintf("%s %s after %d attempts: %s", strings.TrimSpace(w.Operation+" "+w.Key), result, len(w.Attempts), w.Error)
			events = append(events, e)
		}
	}
	return events
}

// stages returns the stages of the cycle with the number of operations that ended in each, by outcome.
func stages(h *history.History) []Event {
	var events []Event
	for _, s := range h.Stages {
		stage := moment(Stage, s.Began)
		stage.Until, stage.Stage = Offset(s.Ended), s.Name
		for i := range h.Operations {
			if op := &h.Operations[i]; op.Returned >= s.Began && op.Returned < s.Ended {
				if stage.Outcomes == nil {
					stage.Outcomes = map[string]int{}
				}
				stage.Outcomes[op.Outcome.String()]++
			}
		}
		events = append(events, stage)
	}
	return events
}

// lastStage returns when the last stage began.
func lastStage(h *history.History) time.Duration {
	at := time.Duration(0)
	for _, s := range h.Stages {
		at = max(at, s.Began)
	}
	return at
}

// namedOperations returns the operations with some indexes.
func namedOperations(h *history.History, indexes []int) []Event {
	var events []Event
	for i := range h.Operations {
		if op := &h.Operations[i]; slices.Contains(indexes, op.Index) {
			e := operation(op, op.Hash)
			e.Operation = e.index
			if op.Key != "" {
				e.Key = h.Qualified(op.Namespace, op.Key)
			}
			events = append(events, e)
		}
	}
	return events
}

// evidenceAtEnd returns evidence without a time of its own. The cycle collects it when it stops the nodes.
func evidenceAtEnd(h *history.History) []Event {
	at := lastStage(h)
	var events []Event
	add := func(kind Kind, detail string, nodes ...int) {
		e := moment(kind, at, nodes...)
		e.Detail = detail
		events = append(events, e)
	}
	for _, n := range h.Assertions {
		for _, a := range n.Reported {
			if a.Broken {
				add(Log, "broke "+a.String(), n.Node)
			}
		}
		if n.Error != "" {
			add(Log, n.Error, n.Node)
		}
	}
	for _, c := range h.CrashLines {
		add(Log, c.Line, c.Node)
	}
	for _, c := range h.Integrity {
		if !c.OK {
			add(File, c.Detail, c.Node)
		}
	}
	for _, text := range slices.Concat(h.HostErrors, h.Errors) {
		add(Problem, text)
	}
	for _, r := range h.Rereads {
		if len(r.Differ) > 0 {
			add(Problem, "keys of "+r.Namespace+" have changed since its cycle: "+strings.Join(r.Differ, " "), r.Nodes...)
		}
	}
	if h.Interrupted {
		add(Problem, "the cycle was interrupted")
	}
	return events
}

// usage returns the resource usage of the nodes.
func usage(h *history.History) []Event {
	var events []Event
	for _, u := range h.Usage {
		e := moment(Usage, u.At)
		const mebi = 1 << 20
		e.Nodes = []string{u.Node}
		e.Detail = fmt.Sprintf("%d MiB of memory, %d MiB on disk, %d open files", u.RSSBytes/mebi, u.DiskBytes/mebi, u.OpenFiles)
		events = append(events, e)
	}
	return events
}

// BySupervisor is the Detail of a Restart that another program has made.
const BySupervisor = "by a supervisor"
