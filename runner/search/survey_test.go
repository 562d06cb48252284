package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

// slowShop needs 4 s to start, and 400 ms for an order.
func slowShop() *campaign {
	c := shop()
	c.survey.StartMS = 4000
	c.survey.Clients = 2
	c.survey.Operations[1].LatencyMS = 400
	return c
}

func TestLoadAndLimitFollowTheSurvey(t *testing.T) {
	const allowance = 5 * time.Second // twice 4 s and five times 400 ms, less the default
	c := slowShop().run(t, shopConfig(t, 1), 30)
	for _, s := range c.schedules[1:] {
		if s.Clients < 1 || s.Clients > 2 || s.Burst > 50 || s.Allowance%time.Minute != allowance {
			t.Errorf("the options are %v", s.Options)
		}
	}
	if c.survey.FittedClients != 2 || c.survey.FittedMaxRecoveryMS != 10_000 {
		t.Errorf("the record says %+v", c.survey)
	}
}

func TestFittedLimitHasACap(t *testing.T) {
	c := slowShop()
	c.survey.StartMS = 90_000
	if got := c.run(t, shopConfig(t, 1), 1).schedules[1].Allowance; got != 55*time.Second {
		t.Errorf("the allowance is %v", got)
	}
}

func TestSettingsOfTheUserStay(t *testing.T) {
	config := shopConfig(t, 1)
	config.Settings = search.Settings{Surveys: true, KeepsWrites: true, Tactics: config.Tactics}
	config.Writes = 120
	for _, s := range slowShop().run(t, config, 10).schedules {
		hasFewWrites := s.Burst > 0 && (s.Burst+1)*len(s.Rounds) < config.Writes
		if s.Clients != 0 || s.Allowance%time.Minute != 0 || hasFewWrites {
			t.Errorf("%d rounds have the options %v", len(s.Rounds), s.Options)
		}
	}
}

func TestNoClusterStartsDuringTheSurvey(t *testing.T) {
	g := search.New(shopConfig(t, 1))
	g.Next(time.Minute, search.MaxCycles)
	if cycles := g.Next(time.Minute, search.MaxCycles); len(cycles) > 0 {
		t.Errorf("another cluster runs %s", cycles[0].Schedule)
	}
}

func TestSlowStartIsPaidRarely(t *testing.T) {
	cyclesPerCluster := func(startMS int64) float64 {
		c := shop()
		c.survey.StartMS = startMS
		config := shopConfig(t, 1)
		config.For = time.Hour
		c.run(t, config, 6)
		return float64(len(c.schedules)) / float64(len(c.clusters))
	}
	if fast, slow := cyclesPerCluster(100), cyclesPerCluster(30_000); slow < 2*fast {
		t.Errorf("a cluster has %.1f cycles if it starts at once, and %.1f if it needs 30 s", fast, slow)
	}
}

func TestCheapFaultsComeBeforeRestarts(t *testing.T) {
	c := shop()
	c.survey.StartMS = 20_000
	config := shopConfig(t, 1)
	config.For = time.Hour
	c.run(t, config, 8)
	first := func(text string) int {
		return slices.IndexFunc(c.schedules, func(s schedule.Schedule) bool { return strings.Contains(s.Text, text) })
	}
	if pools, stop := first("count=32"), first("stop("); pools < 0 || stop < pools {
		t.Errorf("cycle %d empties a pool, and cycle %d stops a node", pools, stop)
	}
}

func TestLoadFollowsTheWorkers(t *testing.T) {
	for fitsLimits, want := range map[bool]schedule.Options{
		true:  {Burst: 200, Work: 100 * time.Millisecond},
		false: {Burst: 50}, // the work of half the limit
	} {
		c := shop()
		c.survey.WorkUS = 50_000
		config := shopConfig(t, 1)
		config.FitsLimits = fitsLimits
		for _, s := range c.run(t, config, 30).schedules[1:] {
			if s.Work != want.Work || s.Burst > want.Burst {
				t.Errorf("the options are %v, want at most %v", s.Options, want)
			}
		}
	}
}

func TestLimitFollowsASlowPoll(t *testing.T) {
	c := shop()
	c.survey.LagMS = 8000
	c.run(t, shopConfig(t, 1), 1)
	if c.survey.FittedMaxRecoveryMS != 25_000 {
		t.Errorf("the record says %+v", c.survey)
	}
}
