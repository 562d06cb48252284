// Package unreadable marks responses that may be correct, but that chaosctl cannot read. No verdict can rest on them.
package unreadable

import (
	"context"
	"errors"

	"chaosctl/internal/input/bounded"
)

// Err is wrapped by the errors of such responses, except for those beyond a limit.
var Err = errors.New("chaosctl cannot read the response")

// Is reports whether an error wraps Err or a *bounded.LimitError.
func Is(err error) bool { return errors.Is(err, Err) || bounded.Exceeded(err) }

type handlerKey struct{}

// WithHandler returns a context in which Report calls handle, from any goroutine. The error thus bypasses the callers in between,
// which take a failed request for a failure of the service.
func WithHandler(ctx context.Context, handle func(error)) context.Context {
	return context.WithValue(ctx, handlerKey{}, handle)
}

// Report passes an error to the handler of the context, if there is one.
func Report(ctx context.Context, err error) {
	if handle, ok := ctx.Value(handlerKey{}).(func(error)); ok {
		handle(err)
	}
}
