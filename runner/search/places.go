package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/metrics/profile"
)

// places turns profiles into targets. It remembers the places that it has seen, so that each adds its targets once.
type places struct {
	service   *service
	usual     map[profile.Place]bool // that a light load reaches
	rare      map[profile.Place]bool
	functions map[profile.Function]bool
	requests  *requestSet
}

func newPlaces(s *service) places {
	return places{
		service: s, usual: map[profile.Place]bool{}, rare: map[profile.Place]bool{}, functions: map[profile.Function]bool{},
		requests: &requestSet{service: s, isKnown: map[string]bool{}, hasFirst: map[string]bool{}},
	}
}

// add adds the targets for the new steps, links, requests and functions of a profile, which may be nil. The argument load is the setup
// of the profile's cycle if its load was heavy, and zero otherwise.
func (p places) add(seen *profile.Profile, load setup) {
	s := p.service
	if seen == nil || s.Gentle {
		return
	}
	phases := []profile.Phase{profile.Load, profile.Start, profile.Failover, profile.CatchUp}
	byPhase := func(a, b profile.Step) int { return slices.Index(phases, a.Phase) - slices.Index(phases, b.Phase) }
	for _, step := range slices.SortedStableFunc(slices.Values(seen.Steps), byPhase) {
		step.Role = s.cluster.canonical(step.Role)
		if len(p.usual)+len(p.rare) < profile.MaxSteps && slices.Contains(s.cluster.testedRoles(), step.Role) {
			p.addStep(step, load)
		}
	}
	for _, link := range seen.Links {
		addLink(s, link)
	}
	p.requests.add(seen.Requests)
	shift := s.random.IntN(profile.MaxFunctions) // another seed begins with other functions
	for position, f := range seen.Functions {
		f.Role = s.cluster.canonical(f.Role)
		key := profile.Function{Role: f.Role, Name: f.Name}
		if !p.functions[key] && slices.Contains(s.cluster.testedRoles(), f.Role) && len(p.functions) < profile.MaxFunctions {
			p.functions[key] = true
			addFunction(s, f, spreadRank(shift+position))
		}
	}
}

// addStep adds the targets of a new step. A usual step gets them with a light load. A rare step gets them with a heavy load, which is
// needed to reach it again.
func (p places) addStep(step profile.Step, load setup) {
	burst := load.burst
	s := p.service
	underLoad := step.Place
	underLoad.Phase = profile.Load
	isUsualWork := p.usual[underLoad]
	isDueToLoad := isUsualWork || p.rare[underLoad] || burst > 0 || len(s.cluster.members(step.Role)) < 2
	if step.Phase == profile.Failover && isDueToLoad {
		step.Phase = profile.Load
	}
	isKnown := p.usual[step.Place]
	isRare := burst > 0 && !isKnown
	switch step.Phase {
	case profile.Load:
		isRare = !isKnown && !isFrequent(step)
	case profile.CatchUp: // a light load may have reached the step of a snapshot by chance
		isNewOrRare := !isKnown || p.rare[underLoad]
		isRare = burst > 0 && !isUsualWork && isNewOrRare
	}
	// Under a heavy load, some message always leaves while a file is being written.
	isCoincidence := isRare && step.Call == filecall.Send && burst > 0
	switch {
	case isCoincidence, step.Phase == profile.CatchUp && isUsualWork && !s.cluster.isReplicated(step.Role): // it has nothing to catch up on
	case isRare && !p.rare[step.Place]:
		p.rare[step.Place] = true
		load.burst = cmp.Or(burst, s.limitBurst(s.tuning.HeavyBurst))
		addStepAndRead(s, step, load)
	case !isRare && !isKnown:
		p.usual[step.Place] = true
		addStepAndRead(s, step, setup{})
	}
}

// addStepAndRead also adds the step at which a restarted node reads the file of a write. Profiles have no reads.
func addStepAndRead(s *service, step profile.Step, load setup) {
	addStep(s, step, load)
	if step.Phase == profile.Load && step.Call == filecall.Write {
		read := profile.Place{Role: step.Role, Phase: profile.Start, Call: filecall.Read, File: step.File}
		addStep(s, profile.Step{Place: read, Count: s.tuning.CallsPerUpdate}, load)
	}
}

// isFrequent reports whether a fault can expect a step at once.
func isFrequent(step profile.Step) bool {
	const leastCount, longestInterval = 10, 400 * time.Millisecond
	return step.Count >= leastCount && step.IntervalMS < longestInterval.Milliseconds()
}
