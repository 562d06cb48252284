package each_test

import (
	"maps"
	"slices"
	"testing"

	"chaosctl/internal/stdlib/each"
)

func TestResultsKeepTheOrderAndLeaveTheInputAlone(t *testing.T) {
	items := []int{3, 1, 3, 2}
	for name, c := range map[string]struct{ got, want []int }{
		"Filter":    {each.Filter(items, func(n int) bool { return n > 1 }), []int{3, 3, 2}},
		"Unique":    {each.Unique(items), []int{3, 1, 2}},
		"AppendNew": {each.AppendNew([]int{2}, items...), []int{2, 3, 1}},
		"Without":   {each.Without(items, []int{3, 4}), []int{1, 2}},
		"Intersect": {each.Intersect(items, []int{2, 3, 4}), []int{3, 3, 2}},
		"the input": {items, []int{3, 1, 3, 2}},
	} {
		if !slices.Equal(c.got, c.want) {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
}

func TestCountAndSet(t *testing.T) {
	items := []int{3, 1, 3, 2}
	if got := each.Count(items, func(n int) bool { return n > 1 }); got != 3 {
		t.Errorf("Count: got %d, want 3", got)
	}
	if got, want := each.Set(items), map[int]bool{1: true, 2: true, 3: true}; !maps.Equal(got, want) {
		t.Errorf("Set: got %v, want %v", got, want)
	}
}
