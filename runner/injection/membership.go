package injection

import (
	"context"
	"fmt"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
)

// replaceable is a lab.Node that is built on a cluster.Node.
type replaceable interface {
	Replace(ctx context.Context, m cluster.Membership) error
	MustJoin() bool
}

// MustJoin reports whether a node was removed from its cluster, so that it needs the others for its next start.
func MustJoin(n lab.Node) bool {
	r, ok := n.(replaceable)
	return ok && r.MustJoin()
}

// replacer returns Target.Replace.
func (w *witness) replacer() func(context.Context, int) error {
	m, hasMembers := w.harness.blueprint.Server.(cluster.Membership)
	if _, ok := w.nodes[0].member.(replaceable); !ok || !hasMembers {
		return nil
	}
	return func(ctx context.Context, node int) error {
		if node < 0 || node >= len(w.nodes) || !w.nodes[node].received().sent || !w.nodes[node].hasEnded() {
			return fmt.Errorf("replace node %d: the fault has not ended it", node)
		}
		if err := w.act(); err != nil {
			return err
		}
		return w.nodes[node].member.(replaceable).Replace(ctx, m)
	}
}
