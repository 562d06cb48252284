package check

import (
	"reflect"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Cycle is the input of a checker. A test can make one as &Cycle{History: h}.
type Cycle struct {
	*history.History
	memo *memo
}

// memo holds the results of Shared.
type memo struct {
	source func() *history.History
	values map[memoKey]any
}

// memoKey identifies a function. Instances of a generic function may share their code, but not their type.
type memoKey struct {
	code   uintptr
	result reflect.Type
}

func newMemo(source func() *history.History) *memo { return &memo{source, map[memoKey]any{}} }

// Shared returns the result of build, such as an index or a graph. It calls build once per cycle, however many checkers ask. The
// result must depend on the history only, not on variables that build captures. Shared is not safe for concurrent use.
func Shared[T any](c *Cycle, build func(*history.History) T) T {
	if c.memo == nil {
		c.memo = newMemo(func() *history.History { return c.History })
	}
	key := memoKey{reflect.ValueOf(build).Pointer(), reflect.TypeFor[T]()}
	if value, isBuilt := c.memo.values[key].(*T); isBuilt {
		return *value
	}
	value := build(c.memo.source())
	c.memo.values[key] = &value
	return value
}

// modeled gives a check the model of the cycle.
func modeled(check func(*model.Model) metrics.Finding) func(*Cycle) metrics.Finding {
	return func(c *Cycle) metrics.Finding { return check(Shared(c, model.New)) }
}
