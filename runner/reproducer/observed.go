package reproducer

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/repeat"
	"chaosctl/runner/schedule"
)

// Cycle is the evidence of a stored cycle.
type Cycle struct {
	Record   metrics.Record
	Leaders  []history.LeaderReport // none if the system has no leader, or if the history is gone
	SeenMS   float64                // as in metrics.Symptom
	FileHits map[string]int         // how often the faults of the campaign have hit each file; see CountFileHits
}

// Planned returns the case of the whole schedule, with the choices that the seed does not determine.
func (y Cycle) Planned(kinds []fault.Kind, campaign cycle.Settings) (Case, error) {
	s, err := schedule.Parse(kinds, y.Record.FaultSpec)
	if err != nil {
		return Case{}, err
	}
	if y.Record.Fit != nil {
		s.Options = s.Fitted(*y.Record.Fit)
	}
	if s.CrashPoints > 0 {
		return y.atFailedPoint(kinds, NewCase(s, campaign)), nil
	}
	return NewCase(s, campaign).Replacing(func(position int, f fault.Fault) fault.Fault {
		w := y.window(position)
		f.Duration = max(f.Duration, w.Planned) // a later attempt holds it longer
		return WithParams(f, y.repeatable(f, w.Drawn))
	}), nil
}

// fileParam is the parameter in which a fault records the file that it has hit.
const fileParam = "file"

// CountFileHits adds the files of a cycle to Cycle.FileHits.
func CountFileHits(hits map[string]int, r metrics.Record) {
	for _, w := range r.FaultWindows {
		hits[w.Drawn[fileParam]]++
	}
}

// repeatable leaves out a file that was hit only once, because its name may be random. A fault that was aimed at no step keeps it,
// because it would hardly find that step again.
func (y Cycle) repeatable(f fault.Fault, drawn map[string]string) map[string]string {
	s, hasSteps := f.Injector.(stepper)
	if wasAimed := hasSteps && s.OtherSteps() != nil; wasAimed && y.FileHits[drawn[fileParam]] < 2 {
		drawn = maps.Clone(drawn)
		delete(drawn, fileParam)
	}
	return drawn
}

// Injected returns the planned case without the faults that never began. A try would wait long for their events.
func (y Cycle) Injected(planned Case) Case {
	c := planned.Keeping(func(position int) bool { return y.window(position).InjectStarted != history.Never })
	keepLoad(&c, planned)
	return c
}

// Observed turns the planned case into what happened. It has the faults that can have caused the failure, in the order in which they
// began, and aimed at the nodes that they hit.
func (y Cycle) Observed(kinds []fault.Kind, planned Case) Case {
	var windows []history.FaultWindow // by position in the result
	c := planned.Keeping(func(position int) bool {
		w := y.window(position)
		if !y.isPossibleCause(w) {
			return false
		}
		windows = append(windows, w)
		return true
	})
	keepLoad(&c, planned)
	c = c.Replacing(func(position int, f fault.Fault) fault.Fault { return y.asPerformed(kinds, f, windows[position]) })
	aimed := c.Replacing(func(position int, f fault.Fault) fault.Fault {
		target := y.target(f, c.Nodes, windows[position], windows)
		if target == "" {
			return f
		}
		return WithParams(f, map[string]string{f.Aim(c.Nodes, 0).Param: target})
	})
	if aimed.Schedule().CheckNodes(c.Nodes) == nil { // faults that followed each other by chance may conflict on paper
		c = aimed
	}
	for i, r := range c.Rounds {
		c.Rounds[i] = inObservedOrder(r, windows[:len(r.Faults)])
		windows = windows[len(r.Faults):]
	}
	return c
}

func (y Cycle) window(position int) history.FaultWindow {
	for _, w := range y.Record.FaultWindows {
		if w.ID == cycle.WindowID(y.Record.Cycle, position) {
			return w
		}
	}
	return history.FaultWindow{InjectStarted: history.Never}
}

// isPossibleCause keeps a fault that has ended a node or filled its disk, even if the failure has kept it from proving its effect.
func (y Cycle) isPossibleCause(w history.FaultWindow) bool {
	isTooLate := y.SeenMS > 0 && metrics.Milliseconds(w.InjectStarted) > y.SeenMS
	hasActed := repeat.HadEffect(y.Record, w) || w.Killed || w.Restarted || w.Facts[history.BytesFilled] > 0
	isOfOtherCall := w.Cleared && y.Record.Suite != nil // its own damage would end a replay first
	return w.InjectStarted != history.Never && hasActed && !isTooLate && !isOfOtherCall
}

// asPerformed replaces a fault that has only restarted its nodes, after which the chain went on. It would miss its step in a replay,
// too, so no pass would count.
func (y Cycle) asPerformed(kinds []fault.Kind, f fault.Fault, w history.FaultWindow) fault.Fault {
	hasGoneOn := slices.ContainsFunc(y.Record.FaultWindows, func(later history.FaultWindow) bool {
		return later.Effective && w.IsHealed() && later.InjectStarted > w.Healed
	})
	if !w.Restarted || !hasGoneOn || repeat.HadEffect(y.Record, w) {
		return f
	}
	restart, err := fault.Parse(kinds, "kill(down=20ms,node="+nodeSet(w.Nodes)+")")
	if err != nil { // the registry has no such kind
		return f
	}
	return restart
}

func nodeSet(nodes []int) string { return strings.Join(each.Map(nodes, strconv.Itoa), "+") }

// keepLoad keeps the clients of a timed schedule running if no fault is left to do that. The load alone has then caused the failure.
func keepLoad(c *Case, planned Case) {
	if s := planned.Schedule(); len(c.Rounds) == 0 && s.IsTimed() {
		c.Load = s.Length(0)
	}
}

// target returns the value that aims a fault at the nodes of its window, or "" to leave the fault as it is. Another cluster elects
// another leader, so a node is named by its part in the cluster. Only a number can say that several faults hit one follower.
func (y Cycle) target(f fault.Fault, size int, w history.FaultWindow, all []history.FaultWindow) string {
	leader := y.leaderAt(w.InjectStarted)
	aim := f.Aim(size, max(leader, 0))
	isOpen := aim.Count < len(aim.Among)
	// Without a leader, the primary is the first node that serves, and another role may take its place.
	isOpen = isOpen || leader < 0 && len(y.Record.Roles) > 1 && aim.Param != "" && f.Param(aim.Param) == "primary"
	isUsersChoice := !isOpen && !y.Record.Generated
	if aim.Param == "" || aim.Count != len(w.Nodes) || aim.Count == size || isUsersChoice {
		return ""
	}
	numbers := nodeSet(w.Nodes)
	if leader < 0 && !isOpen {
		return ""
	}
	if leader < 0 || len(w.Nodes) > 1 {
		return numbers
	}
	hits, hitsAsLeader := 0, 0
	for _, other := range all {
		if len(other.Nodes) < size && slices.Contains(other.Nodes, w.Nodes[0]) {
			hits++
			if len(other.Nodes) == 1 && y.leaderAt(other.InjectStarted) == w.Nodes[0] {
				hitsAsLeader++
			}
		}
	}
	switch {
	case hitsAsLeader == hits:
		return "primary"
	case len(all) == 1 && len(y.Record.Roles) == 0:
		return "peer"
	}
	return numbers
}

// leaderAt returns the last leader that the system has reported, or -1.
func (y Cycle) leaderAt(at time.Duration) int {
	leader := -1
	for _, report := range y.Leaders {
		if report.At <= at && report.Node >= 0 { // a question just before a fault gets little time
			leader = report.Node
		}
	}
	return leader
}

// inObservedOrder sorts a round by its delays. A fault that had to wait, so that a later one overtook it, gets the delay that it
// really had. A fault that waits for an event or a step of the program keeps its start, which is more exact than any time.
func inObservedOrder(r schedule.Round, windows []history.FaultWindow) schedule.Round {
	began := map[int]time.Duration{}
	order := make([]int, len(r.Faults))
	for i, start := range r.Starts {
		if len(start) == 0 { // the position decides
			return r
		}
		if len(start) == 1 && start[0].Event == "" && !r.Faults[i].Spec.Steps {
			began[i] = windows[i].InjectStarted
		}
		order[i] = i
	}
	byTime := slices.SortedFunc(maps.Keys(began), func(a, b int) int { return cmp.Or(cmp.Compare(began[a], began[b]), a-b) })
	for i := 1; i < len(byTime); i++ {
		earlier, later := byTime[i-1], byTime[i]
		if r.Starts[later].Delay() <= r.Starts[earlier].Delay() {
			gap := (began[later] - began[earlier]).Round(time.Millisecond)
			r.Starts[later][0].Delay = r.Starts[earlier].Delay() + gap
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(r.Starts[a].Delay(), r.Starts[b].Delay()) })
	sorted := schedule.Round{AtOnce: r.AtOnce}
	for _, i := range order {
		sorted.Faults = append(sorted.Faults, r.Faults[i])
		sorted.Starts = append(sorted.Starts, r.Starts[i])
	}
	return sorted
}
