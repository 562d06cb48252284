package search

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/sys/each"
	"chaosctl/internal/sys/filecall"
)

// targetGroup is a set of targets that share clusters.
type targetGroup int

const (
	promiseTargets targetGroup = iota
	usualSteps                 // that a short cycle shows
	rareSteps                  // that need much data, or an action
	linkTargets
	roleTargets
	crashPointTargets
)

// tactic is a fault.Tactic with those of its variants that the campaign supports.
type tactic struct {
	name     string
	target   fault.TargetType
	variants []fault.Fault
	weight   fault.Weight
	bestAt   []string
}

// place is a step, a link or a role. Each tactic that suits it makes a target.
type place struct {
	group  targetGroup
	rank   int // a lower one gets its first try sooner
	tries  int // of all its targets
	misses int // tries in a row that did not reach it

	role   string
	caller string        // of a link
	step   profile.Step  // of the groups of steps
	fill   time.Duration // after which a rare step was seen
}

// target is a place with a way to break it.
type target struct {
	name        string
	place       *place
	tactic      *tactic
	tries       int // as planned
	hasHit      bool
	endsInKnown bool // its last try has led to a known failure
}

// targetList holds the targets in the order of their discovery.
type targetList struct {
	all      []*target
	reported int
	steps    map[profile.Place]*place
	links    []profile.Link // without ports
}

// add returns the target with a name, which may exist already.
func (l *targetList) add(name string, p *place, t *tactic) *target {
	if i := slices.IndexFunc(l.all, func(other *target) bool { return other.name == name }); i >= 0 {
		return l.all[i]
	}
	l.all = append(l.all, &target{name: name, place: p, tactic: t})
	return l.all[len(l.all)-1]
}

func (l *targetList) takeNew() []string {
	fresh := l.all[l.reported:]
	l.reported = len(l.all)
	return each.Map(fresh, func(t *target) string { return t.name })
}

func (l *targetList) in(group targetGroup) []*target {
	return slices.DeleteFunc(slices.Clone(l.all), func(t *target) bool { return t.place.group != group })
}

// TacticOffers returns each variant of a tactic as a schedule.
func TacticOffers(k fault.Kind, t fault.Tactic) []string {
	return withVariants(withParams(k.Spec.Name, t.Params), t.Variants)
}

func supportedTactics(kinds []fault.Kind, supported []string) (all []*tactic) {
	for _, k := range kinds {
		for _, declared := range k.Tactics {
			t := &tactic{name: withParams(k.Spec.Name, declared.Params), target: declared.Target, weight: k.Weight, bestAt: declared.BestAt}
			for _, text := range TacticOffers(k, declared) {
				if f, err := fault.Parse(kinds, text); err == nil && slices.Contains(supported, text) {
					t.variants = append(t.variants, f)
				}
			}
			if len(t.variants) > 0 {
				all = append(all, t)
			}
		}
	}
	return all
}

// coverage finds the targets of a service, and writes the clusters that try them.
type coverage struct {
	*state
	tactics  []*tactic
	isTraced bool
}

// addPlace adds a target for each tactic of some types.
func (c *coverage) addPlace(name string, p *place, types ...fault.TargetType) {
	for _, wanted := range types {
		for _, t := range c.tactics {
			if t.target == wanted {
				c.targets.add(name+": "+withoutCall(t.name), p, t)
			}
		}
	}
}

// plan adds the targets that need no profile.
func (c *coverage) plan() {
	c.tactics = supportedTactics(c.all, c.settings.Tactics)
	if len(c.settings.CrashPoints) > 0 {
		c.targets.add("crash points of one node", &place{group: crashPointTargets}, nil)
	}
	for _, role := range c.cluster.ownRoles() {
		for _, t := range c.tactics {
			if name, rank := c.roleTarget(role, t); name != "" {
				c.targets.add(name+": "+t.name, &place{group: roleTargets, role: role, rank: rank}, t)
			}
		}
	}
}

// The ranks of the targets on roles.
const (
	likeliest = iota
	likely
	possible
)

// roleTarget returns the name of the place at which a tactic hits a role, or "" if it does not suit.
func (c *coverage) roleTarget(role string, t *tactic) (name string, rank int) {
	holdsData := c.cluster.holdsData(role)
	isWorker := !holdsData && !c.cluster.roles.Of(c.cluster.members(role)[0]).Serves
	switch f := t.variants[0]; {
	case t.target == fault.OnLease && isWorker:
		return "leases of " + label(role), likeliest
	case t.target == fault.OnLease && c.nodes > 1:
		return "leases of " + label(role), possible
	case t.target == fault.OnDisk && holdsData:
		return "disk of " + label(role), likely
	case t.target != fault.OnRole, needsData(f) && !holdsData, isSilent(f) && c.nodes == 1:
		return "", 0
	case f.DisksLost(c.quorum) > 0:
		return label(role), likely
	case t.weight == fault.Occasional, f.Spec.ActsOnLinks() && !c.isReplicated(role): // its links have their own targets
		return label(role), possible
	}
	return label(role), likeliest
}

func label(role string) string { return cmp.Or(role, "node") }

func (c *coverage) addProfile(seen profile.Profile, fill time.Duration) {
	c.isTraced = c.isTraced || len(seen.Steps) > 0 || len(seen.Gaps) == 0
	byPhase := func(a, b profile.Step) int { return cmp.Compare(phaseRank(a.Phase), phaseRank(b.Phase)) }
	for _, step := range slices.SortedStableFunc(slices.Values(seen.Steps), byPhase) {
		c.addStep(step, fill)
	}
	for _, link := range seen.Links {
		c.addLink(link)
	}
}

func (c *coverage) addStep(step profile.Step, fill time.Duration) {
	step.Role = c.cluster.canonical(step.Role)
	underLoad := step.Place
	underLoad.Phase = profile.Load
	isUnderLoad := c.targets.steps[underLoad] != nil
	// During a fill, the load is the likelier cause.
	if step.Phase == profile.Failover && (isUnderLoad || fill > 0 || len(c.cluster.members(step.Role)) < 2) {
		step.Phase = profile.Load
	}
	if c.targets.steps[step.Place] != nil || len(c.targets.steps) == profile.MaxSteps || !slices.Contains(c.cluster.ownRoles(), step.Role) {
		return
	}
	p := &place{group: usualSteps, role: step.Role, step: step, fill: fill, rank: stepRank(step)}
	written := underLoad
	written.Call = filecall.Write
	usual := c.targets.steps[written]
	isCoincidence := step.Call == filecall.Send && usual != nil && usual.group == usualSteps // more load only makes it likelier
	if fill > 0 && !isCoincidence {
		p.group = rareSteps
	}
	c.targets.steps[step.Place] = p
	if step.Call == filecall.Send {
		c.addPlace(fmt.Sprintf("%s, %s, send with unsynced %s", label(step.Role), step.Phase, step.File), p, fault.OnUnsyncedSend)
		return
	}
	c.addPlace(fmt.Sprintf("%s, %s, %s of %s", label(step.Role), step.Phase, step.Call, step.File), p, fault.OnStep)
}

// stepRank orders steps by their phase. Within one, appends follow the other changes, because programs are built to survive a crash in
// them. Sends come last, because their rounds are long.
func stepRank(step profile.Step) int {
	later := []string{filecall.Write, filecall.Sync, filecall.Send}
	return (len(later)+1)*phaseRank(step.Phase) + 1 + slices.Index(later, step.Call)
}

func phaseRank(phase profile.Phase) int {
	return slices.Index([]profile.Phase{profile.Load, profile.Start, profile.Failover, profile.CatchUp}, phase)
}

func (c *coverage) addLink(seen profile.Link) {
	link := profile.Link{From: c.cluster.canonical(seen.From), To: c.cluster.canonical(seen.To), Protocol: seen.Protocol}
	if slices.Contains(c.targets.links, link) || len(c.targets.links) == profile.MaxLinks {
		return
	}
	c.targets.links = append(c.targets.links, link)
	name := fmt.Sprintf("link from %s to %s", label(link.From), label(link.To))
	p := &place{group: linkTargets, role: link.To, caller: link.From}
	if link.Protocol == profile.HTTP {
		c.addPlace(name, p, fault.OnHTTPLink)
	}
	if link.Protocol != profile.UDP {
		c.addPlace(name, p, fault.OnLink, fault.OnTimeout)
	}
}
