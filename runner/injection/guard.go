package injection

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/clip"
)

// grace is how long a fault may go on after the end of its context. That is enough to undo what it has begun.
const grace = fault.HealTimeout + time.Second

// Limits of what a fault reports.
const (
	maxText     = 1000 // bytes
	maxFactName = 64   // bytes
	maxFacts    = 64
)

var (
	errPanicked  = errors.New("panicked")
	errAbandoned = errors.New("was abandoned")
)

// guard calls a method of a fault. It turns a panic into an error, and gives up a while after the end of ctx. The text of the
// error is one short line.
func guard[T any](ctx context.Context, method string, call func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		var r result
		returned := false
		defer func() {
			if !returned { // also after runtime.Goexit
				r.err = cleanError(fmt.Errorf("%s %w: %v", method, errPanicked, recover()))
			}
			done <- r
		}()
		r.value, r.err = call()
		r.err, returned = cleanError(r.err), true
	}()
	var r result
	select {
	case r = <-done:
	case <-ctx.Done():
		select {
		case r = <-done:
		case <-time.After(grace):
			r.err = fmt.Errorf("%s %w: it did not return within %v after it was told to end", method, errAbandoned, grace)
		}
	}
	return r.value, r.err
}

// cleanedError wraps an error and replaces its text.
type cleanedError struct {
	text string
	err  error
}

func (c *cleanedError) Error() string { return c.text }
func (c *cleanedError) Unwrap() error { return c.err }

func cleanError(err error) error {
	if err == nil {
		return nil
	}
	return &cleanedError{clip.Line(err.Error(), maxText), err}
}

func cleanFacts(facts map[string]int64) map[string]int64 {
	cleaned := map[string]int64{}
	for _, name := range slices.Sorted(maps.Keys(facts))[:min(len(facts), maxFacts)] {
		cleaned[clip.Line(name, maxFactName)] = facts[name]
	}
	return cleaned
}
