package repeat_test

import (
	"testing"

	"chaosctl/runner/repeat"
)

func TestUnmeasuredFailureGetsTheMostHits(t *testing.T) {
	t.Parallel()
	for rate, want := range map[repeat.Rate]int{
		{Failed: 1, Cycles: 1}: 7, {Failed: 10, Cycles: 10}: 4, {Failed: 500, Cycles: 500}: 2, {Failed: 5, Cycles: 10}: 2, {}: 2,
	} {
		if got := rate.Hits(); got != want {
			t.Errorf("%+v gets %d hits, want %d", rate, got, want)
		}
	}
}
