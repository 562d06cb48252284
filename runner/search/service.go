package search

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

// service holds the campaign, its faults, and the facts that cycles have shown.
type service struct {
	Config
	tuning  Tuning
	random  *rand.Rand
	cluster layout
	kinds   []*kind // that suit it, the common ones first
	tactics []*tactic

	speed speed
	fit   fit
	links []profile.Link // without ports
	table table

	hasFailed bool // a cycle has failed the campaign

	isOfOperation map[string]bool // by request
}

func newService(c Config) *service {
	random := rand.New(rand.NewPCG(c.Seed, 0))
	tuning, _ := ParseTuning(c.Tuning) // the plan has checked it
	cluster := layout{c.Roles, c.Nodes}
	s := &service{
		Config: c, tuning: tuning, random: random, cluster: cluster, tactics: supportedTactics(c.Kinds, c.Tactics),
		speed: speed{restarts: map[string]time.Duration{}},
		table: table{random: random, shares: tuning.sharesFor(cluster), byName: map[string]*target{}},
	}
	for _, declared := range c.Kinds {
		if k := newKind(declared, c); len(k.offers) > 0 {
			s.kinds = append(s.kinds, k)
		}
	}
	slices.SortStableFunc(s.kinds, func(a, b *kind) int { return cmp.Compare(min(b.Weight, fault.Common), min(a.Weight, fault.Common)) })
	return s
}

// suiting returns the kinds for a type of target.
func (s *service) suiting(target fault.TargetType) []*kind {
	return slices.DeleteFunc(slices.Clone(s.kinds), func(k *kind) bool { return !suits(k.Kind, target) })
}

// kindFor returns the first kind for a type of target, or nil.
func (s *service) kindFor(target fault.TargetType) *kind { return cmp.Or(s.suiting(target)...) }

// separator returns a kind that cuts nodes off from the others and lets them run, or nil.
func (s *service) separator() *kind {
	return cmp.Or(slices.DeleteFunc(s.suiting(fault.OnAbsence), func(k *kind) bool { return !k.Spec.ActsOnLinks() })...)
}

func (s *service) actions() []*kind {
	return slices.DeleteFunc(slices.Clone(s.kinds), func(k *kind) bool { return !k.Spec.Action })
}

func (s *service) tacticsFor(types ...fault.TargetType) []*tactic {
	return slices.DeleteFunc(slices.Clone(s.tactics), func(t *tactic) bool { return !slices.Contains(types, t.target) })
}

// priorityOfWaits returns the priority of targets that mostly wait. They have one only if further clusters can run meanwhile.
// Otherwise they would delay all other faults.
func (s *service) priorityOfWaits() priority {
	if s.Elastic {
		return early
	}
	return inDepth
}

// priorityOfLengthy returns the priority of a first try that waits for many seconds. An application gets it on a further cluster at
// once, unless that costs a slow start.
func (s *service) priorityOfLengthy(otherwise priority) priority {
	if s.Elastic && s.Surveys && s.cluster.hasDifferentRoles() && s.speed.setUp < profile.SlowStart {
		return lengthy
	}
	return otherwise
}

// priorityOfRequests returns the priority of the first shared rounds at requests. If no operation can run alone, there is no sweep,
// and these rounds get its priority.
func (s *service) priorityOfRequests() priority {
	if s.Surveys && s.IsRestless {
		return swept
	}
	return everyday
}

// priorityOfStorage returns the priority of targets that test the storage of a node in detail. They have one only on a single node. A
// cluster first needs its time for the faults that test replication.
func (s *service) priorityOfStorage() priority {
	if s.Nodes == 1 {
		return early
	}
	return inDepth
}

// leastTime returns the least time that a try of a target costs; see table.price. A wait costs less if other clusters can use the
// processors meanwhile.
func (s *service) leastTime(t *target) time.Duration {
	least := t.needs
	if s.Elastic {
		least = scale(least, s.tuning.WaitCost)
	}
	endsNode := slices.ContainsFunc(s.kinds, func(k *kind) bool { return restarts(k.Spec) && slices.Contains(t.kinds, k.Spec.Name) })
	if endsNode {
		least += s.speed.restart()
	}
	if t.ownsCluster || t.isSilent {
		least += s.speed.setUp
	}
	return least + s.speed.burstTime(t.burst)
}

// generalWorkload returns the most general workload, or "" for that of the campaign.
func (s *service) generalWorkload() string { return cmp.Or(s.Workloads...) }

// limitBurst returns the largest burst up to some size that the service may get.
func (s *service) limitBurst(size int) int {
	if s.Heavy && s.IsApplication { // its invariants read each change back
		size = min(size, s.tuning.Growth*s.tuning.HeavyBurst)
	}
	return s.fitBurst(size)
}

// fitBurst is like limitBurst, but lacks its limit for applications. It suits a single burst that is worth a slow final read.
func (s *service) fitBurst(size int) int {
	const longestBurst = 10 * time.Second
	size = min(size, cmp.Or(s.fit.burst, size))
	if s.speed.change > changeTime {
		size = min(size, max(s.tuning.LightBurst, int(longestBurst/s.speed.change)))
	}
	if !s.Heavy {
		size = min(size, max(s.Writes, s.tuning.HeavyBurst/2))
	}
	return min(size, schedule.MaxBurst)
}

// longestTimeout is a little more than the minute that many clients wait.
const longestTimeout = 64 * time.Second

// recoveryLimit returns the time within which the service must recover. No correct service can have a longer lease.
func (s *service) recoveryLimit() time.Duration { return cmp.Or(s.MaxRecovery, 10*time.Second) }

// holdTime is the duration of a fault that shows whether the service recovers without its node.
func (s *service) holdTime() time.Duration { return s.MaxRecovery*3/2 + time.Second }

// guaranteedCluster returns the facts that decide which nodes the service can spare.
func (s *service) guaranteedCluster() *history.History {
	return &history.History{Expectations: history.Expectations{Nodes: s.Nodes, Quorum: s.Quorum, Guarantees: s.Guarantees}, Roles: s.Roles}
}

// outlasting returns the duration of a fault that is to outlast a lease or a timeout, as far as the search has the time.
func (s *service) outlasting(timeout time.Duration) time.Duration {
	const shortest, timeShare = 2 * time.Second, 6
	return max(shortest, min(min(timeout, longestTimeout)+time.Second, (s.For/timeShare).Round(time.Second)))
}

func shuffle[T any](r *rand.Rand, list []T) {
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }
