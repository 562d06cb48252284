package search_test

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/runner/search"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// campaign runs a generator against a service that shows fixed profiles, and on which every fault has an effect.
type campaign struct {
	usual, filled profile.Profile
	failsAt       string // the cycle ends at a fault with this text

	schedules   []schedule.Schedule
	seen, tried []string
}

func (c *campaign) run(t *testing.T, config search.Config, clusters int) *campaign {
	t.Helper()
	g := search.New(config)
	for range clusters {
		for _, next := range g.Next(config.For) {
			s, err := schedule.Parse(config.Kinds, next.Schedule)
			if err = errors.Join(err, s.CheckNodes(cmp.Or(s.Nodes, config.Nodes))); err != nil {
				t.Fatalf("%s: %v", next.Schedule, err)
			}
			c.schedules = append(c.schedules, s)
			c.tried = append(c.tried, g.Learn(next, c.record(s, next.IsProfiled))...)
			c.seen = append(c.seen, g.TakeNewTargets()...)
		}
	}
	return c
}

func (c *campaign) record(s schedule.Schedule, isProfiled bool) metrics.Record {
	r := metrics.Record{Cycle: len(c.schedules), Verdict: metrics.Pass}
	for i, f := range s.Faults() {
		r.FaultWindows = append(r.FaultWindows, history.FaultWindow{ID: cycle.WindowID(r.Cycle, i), Fault: f.String(), Effective: true})
		if c.failsAt != "" && strings.Contains(f.String(), c.failsAt) {
			r.Verdict = metrics.Fail
			break
		}
	}
	switch {
	case isProfiled && s.Writes > 0:
		r.Profile = &c.filled
	case isProfiled:
		r.Profile = &c.usual
	}
	return r
}

func (c *campaign) text() string {
	return strings.Join(each.Map(c.schedules, schedule.Schedule.Brief), "\n")
}

func (c *campaign) want(t *testing.T, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(c.text()) {
			t.Errorf("no schedule matches %s", pattern)
		}
	}
}

func step(phase profile.Phase, call, file string, count int) profile.Step {
	return profile.Step{Place: profile.Place{Phase: phase, Call: call, File: file}, Count: count, IntervalMS: int64(3000 / count)}
}

func store() *campaign {
	return &campaign{
		usual: profile.Profile{
			Steps: []profile.Step{
				step(profile.Load, "write", "wal", 300), step(profile.Load, "sync", "wal", 300), step(profile.Load, "send", "wal", 300),
				step(profile.Load, "open", "index", 100), step(profile.Start, "truncate", "wal", 3), step(profile.Failover, "rename", "vote", 2),
			},
			Links: []profile.Link{{Port: 7000, Protocol: profile.TCP}},
		},
		filled: profile.Profile{Steps: []profile.Step{step(profile.Load, "rename", "snap", 1), step(profile.CatchUp, "unlink", "wal", 1)}},
	}
}

func thorough(t *testing.T, seed uint64, nodes int, roles history.Roles) search.Config {
	c := config(t, search.Settings{TestsPromises: true, Heavy: true}, seed, nodes, roles)
	c.Guarantees = history.Guarantees{Durable: true}
	c.MaxRecovery = 5 * time.Second
	return c
}

func TestEveryTargetGetsATry(t *testing.T) {
	for _, nodes := range []int{1, 2, 3, 5} {
		c := store()
		c.failsAt = "file=index" // a bug must not hide the targets that follow it in a cycle
		if nodes == 1 {
			c.usual.Links = nil
		}
		c.run(t, thorough(t, uint64(nodes), nodes, nil), 50)
		for _, name := range c.seen {
			if !slices.Contains(c.tried, name) {
				t.Errorf("%d nodes: %q was not tried", nodes, name)
			}
		}
		catchUp := `unlink,%sfile=wal%s,during=catch-up,away=3s`
		if nodes == 1 { // it cannot fall behind
			catchUp = strings.Replace(catchUp, "3s", "100ms", 1)
		}
		for _, place := range []string{`open,%sfile=index%s`, `rename,%sfile=snap,wildcard=id%s`, `truncate,%sfile=wal%s,during=start`, catchUp} {
			for _, when := range []string{"", "when=after,"} {
				c.want(t, fmt.Sprintf(place, when, `(,n=\d)?(,hold=\w+)?`)+",wait", fmt.Sprintf(place, when, `[^)]*end=power_cut`))
			}
		}
	}
}

func TestEachFrequentStepIsTriedBeforeAnyIsRepeated(t *testing.T) {
	c := store().run(t, thorough(t, 1, 3, nil), search.OpeningClusters+1)
	var places []string
	for _, name := range c.tried {
		if place, _, _ := strings.Cut(name, ":"); strings.Contains(place, ", load, ") {
			places = append(places, place)
		}
	}
	if len(places) < 4 || len(slices.Compact(slices.Sorted(slices.Values(places[:4])))) != 4 {
		t.Errorf("the first cluster tries %q", places)
	}
}

func TestServiceDependsOnTheNodeThatLostPower(t *testing.T) {
	text := store().run(t, thorough(t, 1, 3, nil), 5).text()
	m := regexp.MustCompile(`crash_at\(node=(\d),call=send\S+ and after 0s partition\(nodes=(\d),\S+ and after \S+ partition\(nodes=(\d),`).FindStringSubmatch(text)
	if len(m) < 4 || m[1] == m[2] || m[2] == m[3] || m[1] == m[3] {
		t.Errorf("got %q in\n%s", m, text)
	}
}

func TestEqualSeedsAndProfilesGiveEqualSchedules(t *testing.T) {
	text := func(seed uint64) string { return store().run(t, thorough(t, seed, 3, nil), 15).text() }
	if first := text(1); first != text(1) || first == text(2) {
		t.Error("the seed does not decide the schedules")
	}
}

func TestOnlyUsedLinksAreHit(t *testing.T) {
	roles := history.Roles{
		{Name: "web", Count: 1, Serves: true}, {Name: "db", Count: 1, HoldsData: true}, {Name: "worker", Count: 1}, {Name: "mail", Count: 1, External: true},
	}
	c := &campaign{usual: profile.Profile{Links: []profile.Link{
		{From: "web", To: "db", Protocol: profile.TCP}, {From: "worker", To: "db", Protocol: profile.TCP}, {From: "worker", To: "mail", Protocol: profile.HTTP},
	}}}
	c.run(t, thorough(t, 1, 4, roles), 30)
	c.want(t, `drop_acks\(node=db,\S*peers=web\)`, `reset_connections\(node=db,\S*peers=worker`, `http_error\(node=mail,\S*peers=worker\S*delivered=true`,
		`delay_requests\(node=mail,for=6s,peers=worker,until=timeout`, `pause\(node=2,for=6s\)`)
	unused := regexp.MustCompile(`\(\w+=(web,\S*(peers|to)=(worker|mail)|db,\S*(peers|to)=mail)`)
	if found := unused.FindString(c.text()); found != "" {
		t.Errorf("a fault hits an unused link: %s", found)
	}
}

func TestSilentCyclesGetAMinuteAndEndTheirCluster(t *testing.T) {
	roles := history.Roles{{Name: "web", Count: 1, Serves: true}, {Name: "db", Count: 1, HoldsData: true}}
	config := thorough(t, 1, 2, roles)
	c := &campaign{usual: profile.Profile{Links: []profile.Link{{From: "web", To: "db", Protocol: profile.TCP}}}}
	g := search.New(config)
	silent := 0
	for range 40 {
		mayHaveDeadConnections := false
		for _, next := range g.Next(config.For) {
			s, err := schedule.Parse(config.Kinds, next.Schedule)
			if err != nil {
				t.Fatal(err)
			}
			if strings.Contains(next.Schedule, "silent=true") {
				mayHaveDeadConnections = true
				silent++
			}
			if (s.Allowance == time.Minute) != mayHaveDeadConnections {
				t.Errorf("%s has the wrong allowance", next.Schedule)
			}
			c.schedules = append(c.schedules, s)
			g.Learn(next, c.record(s, next.IsProfiled))
		}
	}
	c.want(t, `power_cut\(node=0,\S*silent=true`, `power_cut\(node=1,\S*silent=true`, `reset_connections\(node=db,\S*peers=web,silent=true`)
	if silent > len(c.schedules)/20 {
		t.Errorf("%d of %d cycles are silent", silent, len(c.schedules))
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

func TestProfileOfASearchIsLimited(t *testing.T) {
	c := &campaign{}
	for i := range 2 * profile.MaxSteps {
		c.usual.Steps = append(c.usual.Steps, step(profile.Load, "send", fmt.Sprint("file", i), 1))
	}
	c.run(t, thorough(t, 1, 3, nil), 3)
	if steps := strings.Count(strings.Join(c.seen, "\n"), "unsynced file"); steps != profile.MaxSteps {
		t.Errorf("got %d steps", steps)
	}
}
