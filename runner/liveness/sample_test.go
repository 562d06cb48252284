package liveness

import (
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"chaosctl/metrics/history"
)

func TestSampleFindsOneFailureInTwenty(t *testing.T) {
	const runs = 40
	found := 0
	for seed := range uint64(runs) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			s := newService(after(500, func(c call) bool { return orders(c) && random.Float64() < 0.05 }))
			s.isThorough = true
			if waits := s.checkAfterFault(t.Context()).Waits; len(waits) > 0 && waits[0].Sample.After.Failed >= minFailures {
				found++
			}
		})
	}
	if found < runs-3 {
		t.Errorf("found in %d of %d runs", found, runs)
	}
}

func TestSampleOfACorrectServiceIsShort(t *testing.T) {
	for name, test := range map[string]struct {
		closed, mostOrders int
	}{"no failure": {0, 2*minCleanSize + 4}, "ten closed connections": {10, 200}} {
		synctest.Test(t, func(t *testing.T) {
			s := newService(after(500, func(c call) bool { return orders(c) && c.number > 4 && c.number <= 4+test.closed }))
			check := s.checkAfterFault(t.Context())
			if len(check.Waits) > 0 || s.counts["order"] > test.mostOrders || check.Ended-check.Began > testLimit/5 {
				t.Errorf("%s: %d orders, and the check %+v", name, s.counts["order"], check)
			}
		})
	}
}

func TestComparisonWithoutAControl(t *testing.T) {
	for before, want := range map[history.Rate]history.RefusalCause{
		{Sent: 500}:             history.RefusedByFault,
		{Sent: 20}:              history.RefusedUnknown,
		{Sent: 100, Failed: 5}:  history.RefusedByLoad,
		{Sent: 100, Failed: 90}: history.RefusedByLoad,
	} {
		r := history.Refusal{Sample: &history.Sample{After: history.Rate{Sent: 300, Failed: 30}, Before: before}}
		if CompareWithEarlier(&r, false); r.Cause != want {
			t.Errorf("%v before: got %+v, want the cause %s", before, r, want)
		}
	}
}

func TestUsualRefusalExcusesNoOtherOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(func(c call) int {
			switch {
			case orders(c) && c.number%10 == 9:
				return 409
			case orders(c) && c.since > 0 && c.number%2 == 0:
				return locked
			}
			return 200
		})
		waits := s.checkAfterFault(t.Context()).Waits
		if len(waits) == 0 || !strings.Contains(waits[0].Words, "lock is held") {
			t.Errorf("got the waits %+v", waits)
		}
	})
}

func TestLaterChecksTakeOverAPartOfTheSample(t *testing.T) {
	ordersWith := func(later int) (n int) {
		synctest.Test(t, func(t *testing.T) {
			s := newService(func(call) int { return 200 })
			s.isThorough, s.later = true, later
			s.checkAfterFault(t.Context())
			n = s.counts["order"]
		})
		return n
	}
	alone, few, many := ordersWith(0), ordersWith(10), ordersWith(1000)
	if alone <= few || few <= many || many < minCleanSize {
		t.Errorf("got %d, %d and %d orders", alone, few, many)
	}
}
