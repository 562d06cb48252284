package charts

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// nodeState is a time in which a node was not simply up.
type nodeState struct {
	name, class string
	from, to    time.Duration
}

// Classes of node states.
const (
	classUp       = "up"
	classAffected = "affected"
	classDown     = "down"
	classImpaired = "impaired"
)

// nodeStates returns the states of a node in the order of time. A node is up at all other times before end.
func nodeStates(h *history.History, node int, end time.Duration) []nodeState {
	states := downStates(h, node, end)
	for _, w := range h.FaultWindows {
		if !w.HasInterval() || w.Killed || !slices.Contains(w.Nodes, node) {
			continue
		}
		s := nodeState{"affected", classAffected, w.ActiveFrom, w.HealStarted}
		switch {
		case slices.Contains(w.Stopped, node):
			s.name, s.class = "stopped", classImpaired
		case slices.Contains(w.Isolated, node):
			s.name, s.class = "cut off", classImpaired
		}
		states = append(states, s)
	}
	slices.SortStableFunc(states, func(a, b nodeState) int { return int(a.from - b.from) })
	return states
}

func (s nodeState) severity() int {
	return slices.Index([]string{"affected", "cut off", "stopped", "down"}, s.name)
}

// visibleStates returns states that do not overlap: at each time, the most severe one.
func visibleStates(states []nodeState) []nodeState {
	var times []time.Duration
	for _, s := range states {
		times = append(times, s.from, s.to)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	var visible []nodeState
	for i := 1; i < len(times); i++ {
		worst := nodeState{from: times[i-1], to: times[i]}
		for _, s := range states {
			if s.from <= worst.from && worst.to <= s.to && s.severity() > worst.severity() {
				worst.name, worst.class = s.name, s.class
			}
		}
		if last := len(visible) - 1; last >= 0 && visible[last].name == worst.name {
			visible[last].to = worst.to
		} else {
			visible = append(visible, worst)
		}
	}
	return slices.DeleteFunc(visible, func(s nodeState) bool { return s.name == "" })
}

// downStates returns the times without a process, and those in which a restarted node was still cut off.
func downStates(h *history.History, node int, end time.Duration) []nodeState {
	var states []nodeState
	for _, exit := range h.Exits {
		if exit.Node != node {
			continue
		}
		down := nodeState{"down", classDown, exit.At, end}
		for _, r := range h.Restarts {
			if r.Node != node || r.Started < exit.At || r.Ready == history.Never {
				continue
			}
			down.to = r.Ready
			if r.Rejoined != history.Never && r.Rejoined > r.Ready {
				states = append(states, nodeState{"cut off", classImpaired, r.Ready, r.Rejoined})
			}
			break
		}
		states = append(states, down)
	}
	return states
}
