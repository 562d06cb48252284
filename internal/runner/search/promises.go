package search

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/owed"
	"chaosctl/metrics/history"
)

const (
	// The remaining time of the search must be so many times as long as a held fault.
	firstHoldFactor, laterHoldFactor = 3, 6
)

// promises writes the cycles that test a promise on purpose. Short random faults would rarely do that.
type promises struct {
	*state
	first, later []Cycle       // of the two clusters of the opening
	hold         time.Duration // of a fault during which the liveness check can fail
	spared       []string      // the targets without which service is owed
}

func (p *promises) plan(guarantees history.Guarantees) {
	p.planOpening(guarantees)
	if p.maxRecovery > 0 {
		p.hold = p.maxRecovery*3/2 + time.Second
		p.spared = sparedTargets(&history.History{
			Expectations: history.Expectations{Nodes: p.nodes, Quorum: p.quorum, Guarantees: guarantees},
			Roles:        p.cluster.roles,
		})
	}
}

// Waived returns the promises that no cycle tests on purpose if some kinds are left out.
func Waived(kinds []fault.Kind, without []string) (names []string) {
	isLeftOut := func(target fault.TargetType) bool {
		return len(without) > 0 && !slices.ContainsFunc(kinds, func(k fault.Kind) bool {
			return (&kind{Kind: k}).suits(target) && !slices.Contains(without, k.Spec.Name)
		})
	}
	if isLeftOut(fault.OnAbsence) {
		names = append(names, "catches-up")
	}
	if isLeftOut(fault.OnRestart) {
		names = append(names, "failover")
	}
	return names
}

// sparedTargets returns a node of each optional role first. If the service can spare any other node, a follower and the leader follow.
// Otherwise a node of each role that has a replacement does.
func sparedTargets(cluster *history.History) []string {
	var optional, replaceable []string
	sparesAny := true
	for node := range cluster.Expectations.Nodes {
		role := cluster.Roles.Of(node)
		switch {
		case !owed.Survives(cluster, []int{node}):
			sparesAny = false
		case node > 0 && role == cluster.Roles.Of(node-1):
		case role.Optional:
			optional = append(optional, strconv.Itoa(node))
		default:
			replaceable = append(replaceable, strconv.Itoa(node))
		}
	}
	if sparesAny {
		return append(optional, "peer", "primary")
	}
	return append(optional, replaceable...)
}

// largeMinority cuts off several nodes that must not form a quorum. The default cluster is too small for that.
func (p *promises) largeMinority(turn int) ([]Cycle, time.Duration) {
	cut := p.separator()
	if turn > 0 || cut == nil || !p.settings.Resizes || p.nodes >= LargeCluster {
		return nil, 0
	}
	d := p.plainDraft()
	d.size = LargeCluster
	d.options.Nodes = LargeCluster
	length := 4 * max(time.Second, unitOf(p.speed.failover()))
	d.put(d.lasting(d.aimed(cut.first(), "minority"), cut, length), leadTime)
	return []Cycle{{Schedule: d.String()}}, length
}

// heldCluster writes the held faults after that of the opening.
func (p *promises) heldCluster(turn int) ([]Cycle, time.Duration) {
	if p.hold > p.remaining/laterHoldFactor {
		return nil, 0
	}
	return p.held(1+turn, p.hold), p.hold
}

// held returns a cycle that keeps one node away for longer than the recovery limit, or none if no service is owed then. If that exceeds
// the budget, the fault is short. The turns go through all targets with one kind, and then with the next.
func (p *promises) held(turn int, budget time.Duration) []Cycle {
	kinds := p.suiting(fault.OnAbsence)
	if len(kinds) == 0 || len(p.spared) == 0 {
		return nil
	}
	slices.SortStableFunc(kinds, func(a, b *kind) int { return cmp.Compare(absenceRank(a), absenceRank(b)) })
	duration := p.hold
	if duration > budget {
		duration = leadTime
	}
	k := kinds[turn/len(p.spared)%len(kinds)]
	victim := p.spared[turn%len(p.spared)]
	if node, err := strconv.Atoi(victim); err == nil && p.cluster.roles.Of(node).External {
		k = p.separator()
	}
	if k == nil {
		return nil
	}
	d := p.plainDraft()
	d.options.Clients = 0
	d.put(d.lasting(d.aimed(k.first(), victim), k, duration), leadTime)
	return []Cycle{{Schedule: d.String()}}
}

// absenceRank puts first the kinds that are hardest to notice: a paused node accepts requests, and an ended one refuses them at once.
func absenceRank(k *kind) int {
	switch {
	case restarts(k):
		return 2
	case k.Spec.ActsOnLinks():
		return 1
	}
	return 0
}
