package search_test

import (
	"slices"
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/runner/race"
)

// races runs a search on a shop with two pairs, and returns its rounds with a race.
func races(t *testing.T, prepare func(*campaign)) (rounds []string) {
	order := history.OperationStep{Operation: "order", Number: 2}
	c := shop()
	c.survey.Pairs = []history.Pair{{First: order, Second: order, Shared: 1}, {First: order, Second: order, IsOtherClient: true}}
	prepare(c)
	config := shopConfig(t, 1)
	config.Kinds = append(config.Kinds, race.Kind())
	for _, s := range c.run(t, withOffers(t, config), 12).schedules {
		for _, f := range s.Faults() {
			if race.IsIn(s) {
				rounds = append(rounds, f.Brief())
			}
		}
	}
	return rounds
}

func TestEachPairGetsItsFirstHoldsBeforeAnyGetsAll(t *testing.T) {
	want := []string{"race(step=2,holds=first)", "race(step=2,client=other,shared=0,holds=first)", "race(step=2)", "race(step=2,client=other,shared=0)"}
	if got := races(t, func(*campaign) {}); !slices.Equal(got, want) {
		t.Errorf("the races are %q", got)
	}
}

func TestErrorsWithTwoClientsLeadToTheirPair(t *testing.T) {
	got := races(t, func(c *campaign) { c.survey.Contended = []string{"order"} })
	if len(got) == 0 || got[0] != "race(step=2,client=other,shared=0,holds=first)" {
		t.Errorf("the races are %q", got)
	}
}

func TestPairThatHasFailedGetsNoSecondRound(t *testing.T) {
	got := races(t, func(c *campaign) { c.failsAt = "client=other" })
	if slices.Contains(got, "race(step=2,client=other,shared=0)") || !slices.Contains(got, "race(step=2)") {
		t.Errorf("the races are %q", got)
	}
}
