package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/runner/search"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics/history"
)

func TestFaultsAreHeldWhileServiceIsOwed(t *testing.T) {
	own := search.Settings{TestsPromises: true}
	cached := history.Roles{{Name: "db", Count: 1, HoldsData: true}, {Name: "web", Count: 1, Serves: true}, {Name: "cache", Count: 1, Optional: true}}
	for name, test := range map[string]struct {
		settings  search.Settings
		isManual  bool
		roles     history.Roles
		remaining time.Duration
		want      []string
	}{
		"failover":            {own, false, nil, time.Hour, []string{"pause(", "pause(node=primary,", "partition(nodes=any,", "partition("}},
		"an optional role":    {own, true, cached, time.Hour, []string{"pause(node=2,", "partition(nodes=2,", "kill(node=2,", "pause(node=2,"}},
		"a short search":      {own, false, nil, 30 * time.Second, []string{"pause("}},
		"too short a search":  {own, false, nil, 10 * time.Second, nil},
		"no failover":         {own, true, nil, time.Hour, nil},
		"an existing service": {search.Settings{TestsPromises: true, Gentle: true}, false, nil, time.Hour, nil},
		"an earlier release":  {search.Settings{}, false, nil, time.Hour, nil},
	} {
		c := config(t, test.settings, 1, 3, test.roles)
		c.Guarantees.ManualFailover = test.isManual
		c.MaxRecovery = 5 * time.Second
		g := search.New(c)
		var held []string
		for range 20 {
			for _, next := range g.Next(test.remaining) {
				if strings.HasSuffix(next.Schedule, "=8.5s)") && len(held) < 4 {
					held = append(held, next.Schedule)
				}
			}
		}
		if !slices.EqualFunc(held, test.want, strings.Contains) {
			t.Errorf("%s: the held faults are %q, want %q", name, held, test.want)
		}
	}
}

func TestSearchOpensWithAPowerCutIfSyncedIsPromised(t *testing.T) {
	for _, isSynced := range []bool{true, false} {
		c := config(t, search.Settings{TestsPromises: true}, 1, 3, nil)
		c.Guarantees = history.Guarantees{Durable: true, Unsynced: !isSynced}
		first := each.Map(search.New(c).Next(time.Minute), func(c search.Cycle) string { return c.Schedule })
		if slices.Contains(first, "after 500ms power_cut(node=all)") != isSynced {
			t.Errorf("synced is %v, and the first cluster runs %q", isSynced, first)
		}
	}
}
