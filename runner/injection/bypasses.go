package injection

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
)

// noteBypasses says in the window of a fault on connections which of them it could not reach.
func (w *witness) noteBypasses(window *history.FaultWindow) {
	network, canBeBypassed := w.harness.blueprint.Lab.Network().(proxy.Bypassed)
	if !canBeBypassed || !slices.Contains(w.fault.Spec.Needs.Lab, lab.Connections) {
		return
	}
	label := func(node int) string { return w.nodes[node].member.Config().Label() }
	var notes []string
	for _, l := range network.Bypasses() {
		isRelevant := len(window.Nodes) == 0 || slices.Contains(window.Nodes, l.From) || slices.Contains(window.Nodes, l.To)
		switch {
		case !isRelevant || l.From >= len(w.nodes):
		case l.From != proxy.UnknownSender:
			notes = append(notes, fmt.Sprintf("connections from %s to %s bypass its listener", label(l.From), label(l.To)))
		case !window.Effective:
			notes = append(notes, fmt.Sprintf("no connection to %s has passed its listener, so its callers may bypass it", label(l.To)))
		}
	}
	if notes == nil {
		return
	}
	note := "in the plain lab, " + strings.Join(notes, ", and ") + ": only a sandbox can hit such connections"
	if window.Effective {
		window.Limit = strings.TrimPrefix(window.Limit+"; "+note, "; ")
	} else {
		window.Reason = strings.TrimPrefix(window.Reason+"; "+note, "; ")
	}
}
