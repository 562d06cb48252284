// Package steps lets the harness follow an operation with several steps. The observer travels in the context of the operation, because
// the workload between the harness and the adapter knows no steps.
package steps

import "context"

type contextKey struct{}

// Observe returns a context whose operations call a function between two steps. If such an operation fails, the adapter also keeps
// its progress, so that the same call continues at the step that has failed.
func Observe(ctx context.Context, between func()) context.Context {
	return context.WithValue(ctx, contextKey{}, between)
}

// Observer returns the function of Observe, or nil.
func Observer(ctx context.Context) (between func()) {
	between, _ = ctx.Value(contextKey{}).(func())
	return between
}
