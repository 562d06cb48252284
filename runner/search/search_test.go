package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

func TestEveryKindGetsValidSchedules(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 2, 3, 6} {
		config := thorough(t, uint64(nodes), nodes, nil)
		c := new(campaign).run(t, config, 60)
		for _, offer := range config.Offers {
			c.want(t, `\b`+offer.Name+`\b`)
		}
		for _, s := range c.schedules {
			if again, err := schedule.Parse(config.Kinds, s.String()); err != nil || again.String() != s.String() {
				t.Fatalf("%v reads as %v: %v", s, again, err)
			}
		}
	}
}

func TestChainsAndClustersVaryInLength(t *testing.T) {
	c := store().run(t, thorough(t, 1, 3, nil), 70)
	rounds := each.Map(c.schedules, func(s schedule.Schedule) int { return len(s.Rounds) })
	cycles := each.Map(c.clusters, func(cluster []schedule.Schedule) int { return len(cluster) })
	if !slices.Contains(rounds, 3) || slices.Max(rounds) < 16 || slices.Min(cycles) > 1 || slices.Max(cycles) < 8 {
		t.Errorf("the chains have %v rounds, and the clusters %v cycles", rounds, cycles)
	}
}

func TestSlowFailoverLengthensFaults(t *testing.T) {
	longest := func(takeoverMS float64) (length time.Duration) {
		c := config(t, search.Settings{Gentle: true}, 1, 3, nil)
		g := search.New(c)
		g.Recall(metrics.Record{
			Guarantees: map[string]metrics.Exercise{"failover": metrics.Exercised},
			Findings:   []metrics.Finding{{Numbers: map[string]float64{metrics.TakeoverNumber: takeoverMS}}},
		})
		for range 10 {
			s, _ := schedule.Parse(c.Kinds, g.Next(time.Hour, 1)[0].Schedule)
			length = max(length, s.Length(0))
		}
		return length
	}
	if short, long := longest(900), longest(12_000); long < 4*short || short == 0 {
		t.Errorf("the faults take up to %v, and %v with a slow failover", short, long)
	}
}

func TestGentleSearchEndsOneNodeAtATime(t *testing.T) {
	for _, s := range store().run(t, config(t, search.Settings{Gentle: true}, 1, 3, nil), 20).schedules {
		if f := s.Faults(); len(f) != 1 || strings.HasPrefix(s.Name, "kill") && f[0].Aim(3, 0).Count != 1 || s.Burst+s.Clients > 0 {
			t.Errorf("%v", s)
		}
	}
}

func TestLeaderAndFollowersAreHit(t *testing.T) {
	store().run(t, thorough(t, 1, 3, nil), 100).want(t,
		`lose_disk\(node=primary`, `lose_disk\(node=peer`, `stop\(node=primary`, `stop\(node=peer`, `kill\(node=0\+1\+2`)
}

func TestFirstCycleTimesTheFailover(t *testing.T) {
	first := search.New(config(t, search.Settings{}, 1, 3, nil)).Next(time.Hour, search.MaxCycles)
	if len(first) == 0 || !strings.Contains(first[0].Schedule, "kill(node=primary)") {
		t.Errorf("the first cluster runs %+v", first)
	}
}

func TestReplicaCatchesUpFromFarBehind(t *testing.T) {
	store().run(t, thorough(t, 1, 3, nil), 100).want(t,
		`kill\(node=2\) and on idle kill\(node=0\+1,down=.*burst=\d{4}`, `on restart reset_connections\S+ and after 0s kill.*burst=500`)
}

func TestEqualSeedsAndProfilesGiveEqualSchedules(t *testing.T) {
	text := func(seed uint64) string { return store().run(t, thorough(t, seed, 3, nil), 15).text() }
	if first := text(1); first != text(1) || first == text(2) {
		t.Error("the seed does not decide the schedules")
	}
}

// The search knows no fault by its name.
func TestRenamedFaultsGetTheSameSchedules(t *testing.T) {
	renamed := thorough(t, 1, 3, nil)
	for i := range renamed.Kinds {
		renamed.Kinds[i].Spec.Name = "my_" + renamed.Kinds[i].Spec.Name
	}
	renamed = withOffers(t, renamed)
	if got := strings.ReplaceAll(store().run(t, renamed, 15).text(), "my_", ""); got != store().run(t, thorough(t, 1, 3, nil), 15).text() {
		t.Errorf("got other schedules:\n%s", got)
	}
}

// A leak shows only in such a fill.
func TestFirstLargeFillHasNoFault(t *testing.T) {
	for seed := range uint64(3) {
		all := store().run(t, thorough(t, seed, 3, nil), 30).schedules
		i := slices.IndexFunc(all, func(s schedule.Schedule) bool { return s.Burst >= 2000 })
		if i < 0 || len(all[i].Faults()) > 0 {
			t.Errorf("seed %d: the first large fill is cycle %d of %v", seed, i, all[:i+1])
		}
	}
}
