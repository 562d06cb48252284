package load

import (
	"time"

	"chaosctl/cluster"
)

// Cue lets the harness choose the random values of an operation, and the moment of one step, so that it meets a step of another operation.
type Cue struct {
	// Began gets the index of the operation before its first request.
	Began func(index int)
	// Choices seeds the draws from few numbers, such as that of a product. With 0, the operation draws its own.
	Choices uint64

	Step int // from 0; -1 if no step waits
	// Before runs before that step, and reports whether to send it. If not, the operation ends there.
	Before func() bool
	// After gets the result and the text of the request. The later steps follow when it returns.
	After func(result cluster.WriteResult, request string)
	// Grace is added to the timeout of that step, because it also waits for the other operation.
	Grace time.Duration

	// Shared is the number of steps after which the first operation leaves its state for the second, which begins there.
	Shared int
	// First is nil in the first operation. The second one begins once the first has called Before.
	First *Cue
	// IsOtherClient is as in history.Pair.
	IsOtherClient bool
	// State belongs to the adapter.
	State any
}
