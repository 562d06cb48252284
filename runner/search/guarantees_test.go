package search_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/search"
)

func TestFaultsAreHeldWhileServiceIsOwed(t *testing.T) {
	own := search.Settings{}
	cached := history.Roles{{Name: "db", Count: 1, HoldsData: true}, {Name: "web", Count: 1, Serves: true}, {Name: "cache", Count: 1, Optional: true}}
	for name, test := range map[string]struct {
		settings  search.Settings
		isManual  bool
		roles     history.Roles
		remaining time.Duration
		want      []string
	}{
		"failover":            {own, false, nil, time.Hour, []string{"kill(node=peer,", "kill(node=primary,", "partition(", "partition(nodes=any,", "pause(", "pause(node=primary,"}},
		"an optional role":    {own, true, cached, time.Hour, []string{"kill(node=2,", "partition(nodes=2,", "pause(node=2,"}},
		"a short search":      {own, true, cached, 30 * time.Second, []string{"kill(node=2,", "partition(nodes=2,", "pause(node=2,"}},
		"too short a search":  {own, false, nil, 10 * time.Second, nil},
		"no failover":         {own, true, nil, time.Hour, nil},
		"an existing service": {search.Settings{Gentle: true}, false, nil, time.Hour, nil},
	} {
		c := config(t, test.settings, 1, 3, test.roles)
		c.Guarantees.ManualFailover = test.isManual
		c.MaxRecovery = 5 * time.Second
		c.For = test.remaining
		held := regexp.MustCompile(`\S+=8.5s\)`).FindAllString(new(campaign).run(t, c, 80).text(), -1)
		held = slices.Compact(slices.Sorted(slices.Values(held)))
		if !slices.EqualFunc(held, test.want, strings.Contains) {
			t.Errorf("%s: the held faults are %q, want %q", name, held, test.want)
		}
	}
}

func TestSearchOpensWithAPowerCutIfSyncedIsPromised(t *testing.T) {
	for _, isSynced := range []bool{true, false} {
		c := config(t, search.Settings{}, 1, 3, nil)
		c.Guarantees = history.Guarantees{Durable: true, Unsynced: !isSynced}
		first := each.Map(search.New(c).Next(time.Minute, search.MaxCycles), func(c search.Cycle) string { return c.Schedule })
		if slices.Contains(first, "after 500ms power_cut(node=all)") != isSynced {
			t.Errorf("synced is %v, and the first cluster runs %q", isSynced, first)
		}
	}
}

func TestVerdictWaitsForNoTestThatCannotSucceed(t *testing.T) {
	for _, showsNoLoss := range []bool{true, false} {
		c := config(t, search.Settings{}, 1, 3, nil)
		c.Guarantees = history.Guarantees{Durable: true}
		c.ShowsNoLoss = showsNoLoss
		if names := search.New(c).TakeNewTargets(); slices.Contains(names, profile.PromisePrefix+"durable") == showsNoLoss {
			t.Errorf("showsNoLoss is %v, and the targets are %q", showsNoLoss, names)
		}
	}
}

func TestPowerCutOfAnApplicationCountsAsItsTestOfDurable(t *testing.T) {
	c := shop()
	config := shopConfig(t, 1)
	g := search.New(config)
	for !slices.Contains(c.tried, profile.PromisePrefix+"synced") {
		c.runCycles(t, config, g, g.Next(config.For, 1))
	}
	if !slices.Contains(c.tried, profile.PromisePrefix+"durable") {
		t.Errorf("after the power cut, the tried targets are %q", c.tried)
	}
}
