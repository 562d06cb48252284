package joined

import (
	"context"
	"iter"
	"sync"
	"time"
)

// Hedged calls a function for the items in order, and yields the results as they arrive. A call begins once the one before has a
// result or has taken the delay. Calls that remain when the loop ends are canceled and awaited.
func Hedged[T, R any](ctx context.Context, items []T, delay time.Duration, call func(context.Context, T) (R, error)) iter.Seq2[R, error] {
	type result struct {
		value R
		err   error
	}
	return func(yield func(R, error) bool) {
		var calls sync.WaitGroup
		defer calls.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		results, rest := make(chan result, len(items)), items
		for pending := len(items); pending > 0; {
			var next <-chan time.Time
			if len(rest) > 0 {
				item := rest[0]
				rest, next = rest[1:], time.After(delay)
				calls.Go(func() {
					value, err := call(ctx, item)
					results <- result{value, err}
				})
			}
			select {
			case <-next:
			case r := <-results:
				if pending--; !yield(r.value, r.err) {
					return
				}
			}
		}
	}
}
