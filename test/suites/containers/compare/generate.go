package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/test/suites/containers/plan"
)

type mapping = map[string]any

// service is the plan of a probe, with its keys in the Compose file.
type service struct {
	plan.Service
	keys      mapping
	container string // its name in Docker
}

// project is a Compose project, without its observer.
type project struct {
	name        string
	network     string
	services    []*service
	cannotStart bool // a dependency fails on purpose
}

// generator draws only projects whose report under Docker does not depend on timing.
type generator struct {
	*rand.Rand
	project
}

func generate(seed uint64) project {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	g.name = fmt.Sprint("p", seed)
	g.network = g.name + pick(g, "_default", "_default", "-net")
	for i, name := range []string{"a", "b", "c", "d"}[:2+g.IntN(3)] {
		s := &service{keys: mapping{}}
		s.Name = name
		s.IsJob = i != 1 && g.oneIn(3) // b is always a server
		g.drawDependencies(s)
		g.services = append(g.services, s)
	}
	for _, s := range g.services {
		g.drawWait(s)
	}
	for _, s := range g.services {
		g.drawHealth(s)
		g.drawRestarts(s)
		g.drawFault(s)
		g.drawProcess(s)
		g.drawMounts(s)
		g.drawNames(s)
	}
	if g.oneIn(2) { // the other half also runs with a chaosctl that refuses these keys
		for _, s := range g.services {
			g.drawLimits(s)
			g.drawInjectedFiles(s)
		}
	}
	return g.project
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func pick[T any](g *generator, values ...T) T { return values[g.IntN(len(values))] }

// maybe sets a key to one of some values in one of n services, and reports whether it did.
func (g *generator) maybe(n int, s *service, key string, values ...any) bool {
	if !g.oneIn(n) {
		return false
	}
	s.keys[key] = pick(g, values...)
	return true
}

func (g *generator) drawDependencies(s *service) {
	s.DependsOn = map[string]plan.Condition{}
	for _, other := range g.services {
		if g.oneIn(2) {
			continue
		}
		s.DependsOn[other.Name] = pick(g, plan.Started, plan.Healthy)
		if other.IsJob && !g.oneIn(3) {
			s.DependsOn[other.Name] = plan.Completed
		}
	}
}

// drawWait lets a service wait for the start of another one. An engine that waits for more than depends_on says then never starts both.
func (g *generator) drawWait(s *service) {
	for _, other := range g.services {
		needsRunningJob := s.IsJob && other.DependsOn[s.Name] == plan.Healthy // Compose fails if the job ends too early
		if other == s || !needsRunningJob && !g.oneIn(3) {
			continue
		}
		s.Awaits = append(s.Awaits, other.Name)
		if !g.hasDeadlock() {
			continue
		}
		s.Awaits = s.Awaits[:len(s.Awaits)-1]
		if needsRunningJob {
			other.DependsOn[s.Name] = plan.Started
		}
	}
}

func (p project) hasDeadlock() bool {
	started := map[string]bool{}
	isMissing := func(name string) bool { return !started[name] }
	for range p.services {
		for _, s := range p.services {
			started[s.Name] = !slices.ContainsFunc(p.services, func(other *service) bool {
				condition, isNeeded := s.DependsOn[other.Name]
				isDelayed := condition == plan.Completed || condition == plan.Healthy && !other.IsJob
				return isNeeded && isMissing(other.Name) || isDelayed && slices.ContainsFunc(other.Awaits, isMissing)
			})
		}
	}
	return slices.ContainsFunc(p.services, func(s *service) bool { return isMissing(s.Name) })
}

func (p project) isAwaited(s *service, condition plan.Condition) bool {
	return slices.ContainsFunc(p.services, func(other *service) bool { return other.DependsOn[s.Name] == condition })
}

func (p project) blocksOthers(s *service) bool {
	return p.isAwaited(s, plan.Healthy) || p.isAwaited(s, plan.Completed)
}

func (g *generator) drawHealth(s *service) {
	if g.blocksOthers(s) {
		s.IsBroken = g.oneIn(20)
		g.cannotStart = g.cannotStart || s.IsBroken
	} else {
		s.IsBroken = !s.IsJob && g.oneIn(4)
	}
	if !g.isAwaited(s, plan.Healthy) && !g.oneIn(3) {
		return
	}
	s.CheckInterval = pick(g, 400*time.Millisecond, time.Second)
	s.FailedChecks = g.IntN(3)
	check := mapping{"test": []string{"CMD", "/probe", "check", s.Name}, "interval": s.CheckInterval.String(), "retries": 1000}
	switch {
	case s.IsBroken:
		check["retries"] = 2
	case g.oneIn(3):
		check["retries"] = 1
		check["start_period"] = "2m"
	case g.oneIn(5):
		s.FirstCheckHangs = true
		check["timeout"] = "2s"
	}
	s.keys["healthcheck"] = check
}

// policy is a restart policy.
type policy struct {
	keys         mapping
	limit        int
	coversExitOK bool
}

func (g *generator) drawRestarts(s *service) {
	const unlimited = 1000
	p := pick(g,
		policy{},
		policy{keys: mapping{"restart": "no"}},
		policy{keys: mapping{"restart": "always"}, limit: unlimited, coversExitOK: true},
		policy{keys: mapping{"restart": "unless-stopped"}, limit: unlimited, coversExitOK: true},
		policy{keys: mapping{"restart": "on-failure"}, limit: unlimited},
		policy{keys: mapping{"restart": "on-failure:1"}, limit: 1},
		policy{keys: mapping{"restart": "on-failure:2"}, limit: 2},
		policy{keys: mapping{"deploy": mapping{"restart_policy": mapping{"condition": "on-failure", "max_attempts": 1}}}, limit: 1},
	)
	if s.IsJob && (p.coversExitOK || s.IsBroken) { // it would never end
		return
	}
	maps.Copy(s.keys, p.keys)
	if p.limit > 0 && !g.blocksOthers(s) && g.oneIn(4) { // Compose fails if it happens to see the exit of a dependency
		s.FailedStarts = 1
	}
	if s.IsJob || g.oneIn(2) {
		return
	}
	for count := 1 + g.IntN(3); len(s.Exits) < count && !s.StaysDown; {
		code := pick(g, 0, 1, 3)
		s.Exits = append(s.Exits, code)
		s.StaysDown = s.FailedStarts+len(s.Exits) > p.limit || code == 0 && !p.coversExitOK
	}
}

func (g *generator) drawFault(s *service) {
	if s.IsJob || s.StaysDown {
		return
	}
	s.Fault = pick(g, plan.Stop, plan.Stop, plan.Kill, "")
	g.maybe(2, s, "stop_signal", "SIGINT", "SIGUSR1", "QUIT")
	g.maybe(2, s, "stop_grace_period", "30s")
	if s.Fault == plan.Stop && g.oneIn(4) {
		s.IgnoredGrace = time.Second
		s.keys["stop_grace_period"] = s.IgnoredGrace.String()
	}
}
