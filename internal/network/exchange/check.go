package exchange

import "context"

// Check is the result of a condition on a successful response to a client.
type Check struct {
	Path     string // as in Exchange
	Node     int
	IsAlways bool   // no fault excuses a wrong response
	Err      error  // nil unless the response is wrong
	Problem  string // why the condition could not be applied
}

type checksKey struct{}

// WithChecks returns a context in which ReportCheck calls handle, from any goroutine.
func WithChecks(ctx context.Context, handle func(Check)) context.Context {
	return context.WithValue(ctx, checksKey{}, handle)
}

// ReportCheck passes a check to the handler of the context, if there is one.
func ReportCheck(ctx context.Context, c Check) {
	if handle, ok := ctx.Value(checksKey{}).(func(Check)); ok {
		handle(c)
	}
}
