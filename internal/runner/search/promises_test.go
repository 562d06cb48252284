package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/runner/search"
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
		g, _ := generator(t, test.settings, 1, 3)
		g.AimAt(test.roles).Expect(history.Guarantees{ManualFailover: test.isManual}, 5*time.Second, test.roles)
		var held []string
		for number := range 10 {
			texts := g.Schedules(number, 0, test.remaining)
			if len(texts) != len(g.Schedules(number, 0, 0)) {
				t.Errorf("%s: the remaining time changes the number of cycles of cluster %d", name, number)
			}
			held = append(held, slices.DeleteFunc(texts, func(text string) bool { return !strings.HasSuffix(text, "=8.5s)") })...)
		}
		if !slices.EqualFunc(held, test.want, strings.Contains) {
			t.Errorf("%s: the held faults are %q, want %q", name, held, test.want)
		}
	}
}

func TestSearchOpensWithAPowerCutIfSyncedIsPromised(t *testing.T) {
	for _, isSynced := range []bool{true, false} {
		g, _ := generator(t, search.Settings{TestsPromises: true}, 1, 3)
		first := g.Expect(history.Guarantees{Durable: true, Unsynced: !isSynced}, 0, nil).Schedules(0, 0, time.Minute)
		if slices.Contains(first, "after 500ms power_cut(node=all)") != isSynced {
			t.Errorf("synced is %v, and the first cluster runs %q", isSynced, first)
		}
	}
}
