package load

import (
	"context"
	"slices"
	"sync"

	"chaosctl/internal/stdlib/each"
)

type responderKey struct{}

// AnsweredBy lets an adapter report the node that answered a request of any kind, given the context of that request. The history
// then has this node in place of the one that was asked.
func AnsweredBy(ctx context.Context, node int) {
	if report, ok := ctx.Value(responderKey{}).(func(int)); ok {
		report(node)
	}
}

// WithResponders returns the context for a request, and a function that lists the distinct nodes that AnsweredBy got for it.
func WithResponders(ctx context.Context) (_ context.Context, responders func() []int) {
	var mu sync.Mutex
	var nodes []int
	report := func(node int) {
		AnsweredBy(ctx, node) // a reading may be part of an operation
		mu.Lock()
		defer mu.Unlock()
		nodes = each.AppendNew(nodes, node)
	}
	return context.WithValue(ctx, responderKey{}, report), func() []int {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(nodes)
	}
}
