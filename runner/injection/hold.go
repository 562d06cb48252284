package injection

import (
	"maps"
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/clip"
	"chaosctl/metrics/history"
)

const stateTraced = 't' // of a stopped thread that has a tracer, in proc(5)

// ThreadStates implements lab.Process. A hold is over when Inject returns, so a fault proves it by calling this meanwhile.
func (n *node) ThreadStates() ([]byte, error) {
	states, err := n.Process.ThreadStates()
	if slices.Contains(states, stateTraced) || n.witness.harness.Hooks.IsHolding(n.member.Config().Index) {
		n.witness.mu.Lock()
		defer n.witness.mu.Unlock()
		n.wasHeld = true
	}
	return states, err
}

// verifyHeld also bounds the description of the place, which comes from the program under test.
func (e *evidence) verifyHeld(v *verdict) {
	v.Point, v.Drawn = clip.Line(v.Point, maxText), maps.Clone(v.Drawn)
	maps.DeleteFunc(v.Drawn, func(name, value string) bool {
		return value != clip.Line(value, maxText) || !slices.ContainsFunc(e.fault.Spec.Params, func(p fault.Param) bool { return p.Name == name })
	})
	e.mu.Lock()
	defer e.mu.Unlock()
	if v.Held && (len(v.Nodes) == 0 || slices.ContainsFunc(v.Nodes, func(node int) bool { return !e.nodes[node].wasHeld })) {
		v.refute("held", "no thread of nodes %v was seen to wait for a tracer", v.Nodes)
		v.Held = false
	}
}

// includeHold lets the times of a window begin with its hold. The fault says when that was, within the time of its injection.
func (w *witness) includeHold(verified, times history.FaultWindow) history.FaultWindow {
	switch from := max(w.started, verified.InjectStarted); {
	case !verified.Held:
	case verified.Killed || verified.Restarted:
		times.InjectStarted = min(from, times.InjectStarted)
	default:
		times.ActiveFrom = min(from, times.ActiveFrom)
		times.InjectStarted = times.ActiveFrom
	}
	return times
}
