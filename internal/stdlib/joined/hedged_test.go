package joined_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"chaosctl/internal/stdlib/joined"
)

func TestHedgedPassesACallThatHangs(t *testing.T) {
	var got []int
	isCanceled := false
	call := func(ctx context.Context, i int) (int, error) {
		if i == 0 {
			<-ctx.Done()
			isCanceled = true
		}
		return i, nil
	}
	for i := range joined.Hedged(t.Context(), []int{0, 1, 2}, time.Millisecond, call) {
		if got = append(got, i); len(got) == 2 {
			break
		}
	}
	if slices.Sort(got); !slices.Equal(got, []int{1, 2}) || !isCanceled {
		t.Errorf("got %v, canceled: %v", got, isCanceled)
	}
}
