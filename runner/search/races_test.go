package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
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

func TestProofOfARaceDoesNotDelayTheOtherPairs(t *testing.T) {
	cyclesBeforeSecondPair := func(slowAt string) int {
		order := history.OperationStep{Operation: "order", Number: 2}
		c := shop()
		c.survey.Pairs = []history.Pair{{First: order, Second: order, Shared: 1}, {First: order, Second: order, IsOtherClient: true}}
		c.failsAt = "race(step=2,holds=first"
		c.slowAt = slowAt
		config := shopConfig(t, 1)
		config.For = 2 * time.Minute
		config.Kinds = append(config.Kinds, race.Kind())
		return slices.IndexFunc(c.run(t, withOffers(t, config), 12).schedules, func(s schedule.Schedule) bool {
			return race.IsIn(s) && strings.Contains(s.Faults()[0].Brief(), "client=other")
		})
	}
	want := cyclesBeforeSecondPair("")
	if got := cyclesBeforeSecondPair("race(step=2,holds=first"); got != want || want < 0 {
		t.Errorf("the second pair has cycle %d after a slow failure, and cycle %d after a quick one", got, want)
	}
}

func TestGuaranteeIsTestedBeforeTheTimeEnds(t *testing.T) {
	c := shop()
	for step := range 30 {
		order := history.OperationStep{Operation: "order", Number: step + 1}
		c.survey.Pairs = append(c.survey.Pairs, history.Pair{First: order, Second: order, IsOtherClient: true})
	}
	config := shopConfig(t, 1)
	config.Kinds = append(config.Kinds, race.Kind())
	config = withOffers(t, config)
	g := search.New(config)
	c.runCycles(t, config, g, g.Next(config.For, 1))
	for _, want := range []string{"drop_acks", "race(", "power_cut"} { // after a slow survey
		next := g.Next(config.For/4, 1)
		if !strings.Contains(next[0].Schedule, want) {
			t.Fatalf("got %s, want %s", next[0].Schedule, want)
		}
		c.runCycles(t, config, g, next)
	}
}

func TestRaceDoesNotWaitForAFurtherClusterForEver(t *testing.T) {
	order := history.OperationStep{Operation: "order", Number: 1}
	for remaining, isRace := range map[time.Duration]bool{55 * time.Second: false, 40 * time.Second: true} {
		c := shop()
		c.survey.Pairs = []history.Pair{{First: order, Second: order}}
		config := shopConfig(t, 1)
		config.Elastic = true
		config.Kinds = append(config.Kinds, race.Kind())
		config = withOffers(t, config)
		g := search.New(config)
		survey := g.Next(config.For, 1)
		c.runCycles(t, config, g, survey)
		c.runCycles(t, config, g, g.Continue(survey[0], remaining, 1))
		if next := g.Next(remaining, 1)[0].Schedule; strings.Contains(next, "race(") != isRace {
			t.Errorf("with %v left, the only cluster gets %s", remaining, next)
		}
	}
}
