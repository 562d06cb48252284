package describe

import (
	"context"

	"chaosctl/cluster"
)

// swappingAdapter is an adapter for a service with compare-and-set.
type swappingAdapter struct{ readingAdapter }

var _ cluster.Swapper = swappingAdapter{}

// Swap implements cluster.Swapper. It sends the request once.
func (a swappingAdapter) Swap(ctx context.Context, n cluster.NodeConfig, s cluster.Swap) cluster.WriteResult {
	v := a.variables(n)
	v.Key = s.ID
	v.Expected = s.Expected
	v.Value = s.Value
	result := a.ledger.record("write", s.ID, s.Value, func() cluster.WriteResult { return a.change(ctx, a.requests.swap, v, s.Sent) })
	result.Mismatch = result.Mismatch || result.NotFound
	result.NotFound = false
	return result
}

// checkSwap finds the mistakes about compare-and-set.
func checkSwap(d *Definition, m *mistakes) {
	if d.Swap == nil || d.Client != nil {
		return
	}
	if d.Read == nil {
		m.add("swap", "it needs read, from which clients learn the value to expect")
	}
	switch {
	case d.Swap.Mismatch != nil:
	case d.Swap.Command != "":
		m.add("swap.mismatch", "it is missing: it lists the exit codes or words which say that the key has another value")
	default:
		d.Swap.Mismatch = []string{"412"} // not 409, which may also mean a conflict with a change that failed
	}
}
