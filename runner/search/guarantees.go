package search

import (
	"slices"
	"strconv"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
	"chaosctl/metrics/profile"
)

const (
	// leadTime lets the service acknowledge writes before the only fault of a cycle.
	leadTime = 500 * time.Millisecond
	// New requests must follow those that hang in a short election. Otherwise their timeout would count as the failover time.
	measuringLoad = 1200 * time.Millisecond
	// A held fault begins only if the search has at least holdFactor times its duration left.
	holdFactor = 3
)

// addGuaranteeTests adds a short cycle for each guarantee of the service. The first ones also measure the failover, and record a
// profile under a steady load.
func addGuaranteeTests(s *service) {
	restart := s.kindFor(fault.OnRestart)
	observed := setup{observes: profile.StepsAndLinks}
	if restart != nil || !s.Gentle {
		addGuaranteeTest(s, "", observed, func(m *move) {
			m.options.Load = leadTime + measuringLoad
			if restart != nil {
				m.put(m.aimed(restart.first(), primary), leadTime)
			}
		})
	}
	if s.Gentle {
		return
	}
	onData := func(guarantee string, with setup, k *kind, nodes string) {
		if k != nil {
			addGuaranteeTest(s, guarantee, with, func(m *move) { m.put(m.aimed(k.first(), m.holders(nodes)), leadTime) })
		}
	}
	if s.Guarantees.Durable && !s.Guarantees.Unsynced {
		onData("synced", observed, s.kindFor(fault.OnSync), "all")
		if s.table.price != nil { // it also tests durable, so an application has a verdict after a single restart
			slices.Reverse(s.table.guarantees)
		}
	}
	if restart != nil && s.Nodes > 1 { // it also shows how each role starts
		guarantee := ""
		if s.Guarantees.Durable {
			guarantee = "durable"
		}
		if cut := s.table.byName[profile.PromisePrefix+"synced"]; cut != nil && s.table.price != nil {
			cut.covers = profile.PromisePrefix + guarantee // an application's power cut comes first, and tests durable too
		}
		addGuaranteeTest(s, guarantee, observed, func(m *move) { m.put(m.aimed(restart.first(), "all"), leadTime+measuringLoad) })
	}
	for _, workload := range s.OtherWorkloads {
		if restart != nil {
			addGuaranteeTest(s, workload, setup{workload: workload}, func(m *move) { m.put(m.aimed(restart.first(), primary), leadTime) })
		}
	}
	if s.Guarantees.RejoinsAfterDataLoss {
		onData("rejoins-after-data-loss", setup{}, s.kindFor(fault.OnRejoin), "any")
	}
	for _, k := range s.kinds {
		if survivesOnlyStops(s) && k.Spec.Name == harshness.Stop.Ending() {
			onData(metrics.SurvivesStop, setup{}, k, "any")
		}
		if guarantee := k.Spec.Needs.Promise; guarantee != "" { // it is offered only to a system that gives the guarantee
			onData(guarantee, setup{}, k, "any")
		}
	}
}

// TestsDurability reports whether a cycle is the last one that the verdict on durable and synced needs.
func (g *Generator) TestsDurability(c Cycle) bool {
	t := c.moves[0].target
	if synced := g.table.byName[profile.PromisePrefix+"synced"]; synced != nil {
		return t == synced
	}
	return t.priority == forVerdict && c.Observes == profile.StepsAndLinks
}

// addGuaranteeTest adds one such cycle. The argument guarantee is the name under which results list it, or "" if they do not.
func addGuaranteeTest(s *service, guarantee string, with setup, write func(*move)) {
	t := target{setup: with, priority: forVerdict, isOnce: true}
	t.isAlone = true
	isTestable := !s.ShowsNoLoss || with.workload != "" // a verdict waits only for a test that could succeed
	if guarantee != "" && isTestable {
		t.name = profile.PromisePrefix + guarantee
	}
	t.write = func(m *move) {
		m.options.Burst = 0
		if with.workload == "" {
			m.options.Workload = s.generalWorkload()
		}
		write(m)
	}
	s.table.add(t, observing)
}

// addHeldFaults keeps one node away for longer than the recovery limit, if the service must do without it.
func addHeldFaults(s *service) {
	if s.MaxRecovery == 0 {
		return
	}
	hold := s.holdTime()
	first := s.priorityOfWaits()
	for _, victim := range sparedTargets(s.guaranteedCluster()) {
		node, err := strconv.Atoi(victim)
		isExternal := err == nil && s.Roles.Of(node).External
		for _, k := range s.suiting(fault.OnAbsence) {
			if isExternal && !k.Spec.ActsOnLinks() {
				continue
			}
			t := target{
				name: "service without node " + victim + ": " + k.Spec.Name, kinds: k.names(), setup: setup{isAlone: true}, needs: holdFactor * hold,
				write: func(m *move) { m.put(m.lasting(m.aimed(k.first(), victim), hold), 0) },
			}
			if restarts(k.Spec) { // an ended node refuses requests at once, and so is the easiest to notice
				t.rank = 1
			} else {
				t.priority = first
				first = inDepth
			}
			s.table.add(t, waiting, "held", victim)
		}
	}
}

// Waived returns the guarantees that the search cannot test on purpose, because the user has left out all kinds that would test them.
func Waived(kinds []fault.Kind, without []string) (names []string) {
	isLeftOut := func(target fault.TargetType) bool {
		return len(without) > 0 && !slices.ContainsFunc(kinds, func(k fault.Kind) bool {
			return suits(k, target) && !slices.Contains(without, k.Spec.Name)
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

// sparedTargets returns selectors for the nodes that the service must be able to do without. One node of each optional role comes
// first. If the service can spare any one node, a follower and the leader come next. Otherwise, one node of each role that has a
// replacement comes next.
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
		return append(optional, peer, primary)
	}
	return append(optional, replaceable...)
}
