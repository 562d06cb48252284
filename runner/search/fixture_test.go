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

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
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

// campaign runs a generator against a service that shows fixed profiles, and on which faults usually have an effect.
type campaign struct {
	usual, filled profile.Profile
	survey        profile.Survey
	functions     []profile.Function
	functionGaps  []string
	failsAt       string // the cycle ends at a fault with this text
	slowAt        string // a round with this text takes a minute
	buffersDuring string // the service accepts changes during a fault with this text
	hasQuietLinks bool   // a fault on links has no effect within less than a second

	clusters    [][]schedule.Schedule
	schedules   []schedule.Schedule
	seen, tried []string
}

func (c *campaign) run(t *testing.T, config search.Config, clusters int) *campaign {
	t.Helper()
	g := search.New(config)
	for range clusters {
		first := len(c.schedules)
		cycles := g.Next(config.For, search.MaxCycles)
		c.runCycles(t, config, g, cycles)
		if len(cycles) > 0 && cycles[0].Observes == profile.Operations {
			c.runCycles(t, config, g, g.Continue(cycles[0], config.For, search.MaxCycles-1))
		}
		c.clusters = append(c.clusters, c.schedules[first:])
	}
	return c
}

func (c *campaign) runCycles(t *testing.T, config search.Config, g *search.Generator, cycles []search.Cycle) {
	t.Helper()
	for _, next := range cycles {
		s, err := schedule.Parse(config.Kinds, next.Schedule)
		if err = errors.Join(err, s.CheckNodes(cmp.Or(s.Nodes, config.Nodes)), s.CheckQuorum(config.Quorum)); err != nil {
			t.Fatalf("%s: %v", next.Schedule, err)
		}
		c.schedules = append(c.schedules, s)
		c.tried = append(c.tried, g.Learn(next, c.record(s, next.Observes))...)
		c.seen = append(c.seen, g.TakeNewTargets()...)
	}
}

func (c *campaign) record(s schedule.Schedule, observes profile.Subject) metrics.Record {
	r := metrics.Record{Cycle: len(c.schedules), Verdict: metrics.Pass}
	for i := range s.Rounds {
		if s.Rounds[i].Operation() != "" { // its fault ends at the first hit
			r.DurationMS += 100
			continue
		}
		r.DurationMS += metrics.Milliseconds(s.Length(i)+s.CrashPoints) + 500 + float64(2*s.Burst)
	}
	for i, f := range s.Faults() {
		misses := c.hasQuietLinks && f.Spec.ActsOnLinks() && f.Duration < time.Second
		r.FaultWindows = append(r.FaultWindows, history.FaultWindow{ID: cycle.WindowID(r.Cycle, i), Fault: f.String(), Effective: !misses})
		r.FaultCoverage = &metrics.FaultCoverage{Contained: 10}
		if c.buffersDuring != "" && strings.Contains(f.String(), c.buffersDuring) {
			r.FaultCoverage.Acked = 10
		}
		if c.slowAt != "" && strings.Contains(f.String(), c.slowAt) {
			r.DurationMS += metrics.Milliseconds(time.Minute)
		}
		if c.failsAt != "" && strings.Contains(f.String(), c.failsAt) {
			r.Verdict = metrics.Fail
			r.Findings = []metrics.Finding{{Checker: metrics.AckedLostCheck, Verdict: metrics.Fail, Gating: true}}
			r.Symptoms = []metrics.Symptom{{Signature: "data loss", Checker: metrics.AckedLostCheck}}
			break
		}
	}
	switch {
	case observes == profile.Operations:
		r.Control = true
		r.Profile = &profile.Profile{Links: c.usual.Links, Requests: c.usual.Requests, Survey: &c.survey}
	case observes == profile.Functions:
		r.Profile = &profile.Profile{Functions: c.functions, Gaps: c.functionGaps}
	case observes == profile.StepsAndLinks && s.Burst > 0:
		r.Profile = &c.filled
	case observes == profile.StepsAndLinks:
		r.Profile = &c.usual
	}
	return r
}

func (c *campaign) faults() []fault.Fault {
	return slices.Concat(each.Map(c.schedules, schedule.Schedule.Faults)...)
}

// share returns the part of the faults that have some text.
func (c *campaign) share(text string) float64 {
	return float64(strings.Count(c.text(), text)) / float64(len(c.faults()))
}

func (c *campaign) text() string {
	return strings.Join(each.Map(c.schedules, schedule.Schedule.Brief), "\n")
}

func (c *campaign) want(t *testing.T, patterns ...string) {
	t.Helper()
	text := c.text()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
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
		functions: []profile.Function{{Work: "load", Name: "main.apply"}, {Work: "load", Name: "main.propose", NeedsLeader: true}},
		filled:    profile.Profile{Steps: []profile.Step{step(profile.Load, "rename", "snap", 1), step(profile.CatchUp, "unlink", "wal", 1)}},
	}
}

func thorough(t *testing.T, seed uint64, nodes int, roles history.Roles) search.Config {
	settings := search.Settings{Heavy: true, Surveys: len(roles) > 1, FitsClients: true, FitsLimits: true}
	c := config(t, settings, seed, nodes, roles)
	c.Concurrency = 8
	c.Guarantees = history.Guarantees{Durable: true}
	c.MaxRecovery = 5 * time.Second
	return c
}

func applicationRoles() history.Roles {
	return history.Roles{
		{Name: "web", Count: 2, Serves: true}, {Name: "db", Count: 1, HoldsData: true}, {Name: "worker", Count: 1}, {Name: "mail", Count: 1, External: true},
	}
}

// application has a database with many files.
func application() *campaign {
	c := &campaign{usual: profile.Profile{Links: []profile.Link{
		{From: "web", To: "db", Protocol: profile.TCP}, {From: "worker", To: "db", Protocol: profile.TCP}, {From: "worker", To: "mail", Protocol: profile.HTTP},
	}}}
	for i := range 100 {
		s := step(profile.Load, "write", fmt.Sprint("table", i), 100)
		s.Role = "db"
		c.usual.Steps = append(c.usual.Steps, s)
	}
	return c
}
