package injection

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/proxy"
	"chaosctl/metrics/history"
)

// noteBypasses says in the window of a fault on connections which of them it could not reach.
func (w *witness) noteBypasses(window *history.FaultWindow) {
	network, canBeBypassed := w.harness.blueprint.Lab.Network().(proxy.Bypassed)
	if !canBeBypassed || !slices.Contains(w.fault.Spec.Needs.Lab, lab.Connections) {
		return
	}
	var direct []string
	for _, l := range network.Bypasses() {
		isRelevant := len(window.Nodes) == 0 || slices.Contains(window.Nodes, l.From) || slices.Contains(window.Nodes, l.To)
		if isRelevant && l.From < len(w.nodes) {
			direct = append(direct, fmt.Sprintf("%s to %s", w.nodes[l.From].member.Config().Label(), w.nodes[l.To].member.Config().Label()))
		}
	}
	if direct == nil {
		return
	}
	note := "connections from " + strings.Join(direct, " and from ") + " bypass the listeners of the plain lab, so only a sandbox can hit them"
	if window.Effective {
		window.Limit = strings.TrimPrefix(window.Limit+"; "+note, "; ")
	} else {
		window.Reason = strings.TrimPrefix(window.Reason+"; "+note, "; ")
	}
}
