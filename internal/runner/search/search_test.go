package search_test

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/runner/search"
	"chaosctl/metrics/history"
)

func config(t *testing.T, s search.Settings, seed uint64, nodes int, roles history.Roles) search.Config {
	return withOffers(t, search.Config{
		Settings: s, Seed: seed, For: time.Hour, Nodes: nodes, Quorum: nodes/2 + 1, Roles: roles, Kinds: fault.WithRoles(faults.Builtin(), roles),
	})
}

func withOffers(t *testing.T, c search.Config) search.Config {
	suiting := func(texts []string) (all []schedule.Schedule) {
		for _, text := range slices.Compact(slices.Sorted(slices.Values(texts))) {
			offer, err := schedule.Parse(c.Kinds, text)
			if err != nil {
				t.Fatal(err)
			}
			if offer.CheckNodes(c.Nodes) == nil && offer.CheckQuorum(c.Quorum) == nil {
				all = append(all, offer)
			}
		}
		return all
	}
	c.Offers = nil
	c.Tactics = nil
	for _, k := range c.Kinds {
		c.Offers = append(c.Offers, suiting(search.Offers(k))...)
		for _, tactic := range k.Tactics {
			for _, offer := range suiting(search.TacticOffers(k, tactic)) {
				c.Tactics = append(c.Tactics, offer.Text)
			}
		}
	}
	return c
}

func generator(t *testing.T, s search.Settings, seed uint64, nodes int) (*search.Generator, []schedule.Schedule) {
	c := config(t, s, seed, nodes, nil)
	return search.New(c), c.Offers
}

func generate(t *testing.T, s search.Settings, seed uint64, nodes int, failover time.Duration) (all, offers []schedule.Schedule) {
	kinds, quorum := faults.Builtin(), nodes/2+1
	g, offers := generator(t, s, seed, nodes)
	for number := range 12 {
		for _, text := range g.Swarm(number, failover) {
			parsed, err := schedule.Parse(kinds, text)
			if err = errors.Join(err, parsed.CheckNodes(nodes), parsed.CheckQuorum(quorum)); err != nil || parsed.Nodes != 0 {
				t.Fatalf("%s on %d nodes: %v", text, nodes, err)
			}
			if again, err := schedule.Parse(kinds, parsed.String()); err != nil || again.String() != parsed.String() {
				t.Fatalf("%v reads as %v: %v", parsed, again, err)
			}
			all = append(all, parsed)
		}
	}
	return all, offers
}

func faultsOf(schedules []schedule.Schedule) (all []fault.Fault) {
	for _, s := range schedules {
		all = append(all, s.Faults()...)
	}
	return all
}

func TestEveryKindGetsValidSchedules(t *testing.T) {
	for _, nodes := range []int{1, 2, 3, 6} {
		all, offers := generate(t, search.Settings{Heavy: true}, uint64(nodes), nodes, time.Duration(nodes-1)*10*time.Second)
		for _, offer := range offers {
			if !slices.ContainsFunc(all, func(s schedule.Schedule) bool { return s.Faults()[0].Name == offer.Name }) {
				t.Errorf("no cycle on %d nodes begins with %s", nodes, offer.Name)
			}
		}
	}
}

func TestSeedAndFailoverDecide(t *testing.T) {
	draw := func(seed uint64, failover time.Duration) (text string, length time.Duration) {
		all, _ := generate(t, search.Settings{}, seed, 3, failover)
		for _, s := range all {
			text, length = text+s.Text, length+s.Length(0)
		}
		return text, length
	}
	first, short := draw(1, 900*time.Millisecond)
	second, _ := draw(1, 2100*time.Millisecond)
	other, _ := draw(2, time.Second)
	if _, long := draw(1, 12*time.Second); first != second || first == other || long < 4*short {
		t.Errorf("one seed is equal: %v, two are: %v; the faults take %v, and %v with a slow failover", first == second, first == other, short, long)
	}
}

func TestLeaderIsHitAsOftenAsFollowers(t *testing.T) {
	all, _ := generate(t, search.Settings{}, 1, 3, 0)
	var hits, total float64
	for _, f := range faultsOf(all) {
		if aim := f.Aim(3, 0); aim.Count == 1 {
			if total++; slices.Contains(aim.Among, 0) {
				hits += 1 / float64(len(aim.Among))
			}
		}
	}
	if share := hits / total; share < 0.4 || share > 0.6 {
		t.Errorf("%.2f of %v faults hit the leader", share, total)
	}
}

func TestGentleSearchEndsOneNodeAtATime(t *testing.T) {
	all, _ := generate(t, search.Settings{Gentle: true}, 1, 3, 0)
	for _, s := range all {
		if f := s.Faults(); len(f) != 1 || strings.HasPrefix(s.Name, "kill") && f[0].Aim(3, 0).Count != 1 {
			t.Errorf("%v", s)
		}
	}
}

func TestNoCommonKindFillsOrMissesThreeClusters(t *testing.T) {
	for seed := range uint64(10) {
		g, _ := generator(t, search.Settings{}, seed, 3)
		clusters := 0
		for number := range 3 {
			if strings.Contains(strings.Join(g.Swarm(number, 0), " "), " power_cut") {
				clusters++
			}
		}
		if clusters == 0 || clusters == 3 {
			t.Errorf("seed %d: %d of 3 clusters have power_cut", seed, clusters)
		}
	}
}

func TestLeaderAndFollowerLoseTheirDisks(t *testing.T) {
	for seed := range uint64(3) {
		all, _ := generate(t, search.Settings{}, seed, 3, 0)
		for _, among := range [][]int{{0}, {1, 2}} {
			if !slices.ContainsFunc(faultsOf(all), func(f fault.Fault) bool {
				return f.Name == "lose_disk" && slices.Equal(f.Aim(3, 0).Among, among)
			}) {
				t.Errorf("seed %d: no lose_disk aims at the nodes %v", seed, among)
			}
		}
	}
}

func TestFirstCycleTimesTheFailover(t *testing.T) {
	g, _ := generator(t, search.Settings{}, 1, 3)
	if first := g.Next(time.Hour); len(first) != 1 || !strings.Contains(first[0].Schedule, "kill(node=primary)") {
		t.Errorf("the first cluster runs %+v", first)
	}
}

func TestNodeCrashesWhileTheQuorumShifts(t *testing.T) {
	shift := regexp.MustCompile(`^after \S+ \w+\(nodes?=(\d),\S+ and after (\S+) (?:kill|power_cut)\(node=(\d),\S+ and after (\S+) \w+\(nodes?=(\d),`)
	all, _ := generate(t, search.Settings{}, 1, 3, 0)
	if !slices.ContainsFunc(all, func(s schedule.Schedule) bool {
		m := shift.FindStringSubmatch(s.Text)
		return len(m) == 6 && m[2] == m[4] && m[1] != m[3] && m[3] != m[5] && m[1] != m[5]
	}) {
		t.Error("no schedule takes one node away, and then crashes the second while it takes the third away")
	}
}

func TestClustersEndWithAnAbsenceUnderFullLoad(t *testing.T) {
	g, _ := generator(t, search.Settings{Heavy: true}, 1, 3)
	restartsPeers := false
	for number := range 6 {
		texts := g.Swarm(number, 0)
		last, err := schedule.Parse(faults.Builtin(), texts[len(texts)-1])
		if err != nil {
			t.Fatal(err)
		}
		if f := last.Faults()[0]; f.Duration+f.Down < 3*time.Second || last.Writes < 7500 {
			t.Errorf("cluster %d ends with %v", number, last)
		}
		restartsPeers = restartsPeers || regexp.MustCompile(` kill\(node=\d\+\d,down=`).MatchString(last.Text)
	}
	if !restartsPeers {
		t.Error("the peers of an absent node never restart")
	}
}
