package search

import (
	"slices"
	"strconv"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/owed"
	"chaosctl/internal/metrics/profile"
	"chaosctl/metrics/history"
)

const (
	// leadTime lets the service acknowledge writes before the only fault of a cycle.
	leadTime = 500 * time.Millisecond
	// New requests must follow those that hang in a short election. Otherwise their timeout would count as the failover time.
	measuringLoad = 1200 * time.Millisecond
	// The remaining time of the search must be so many times as long as a held fault.
	holdFactor = 3
)

// addPromises adds a short cycle for each promise. The first ones also time the failover, and record a profile under a steady load.
func addPromises(s *service) {
	restart := s.kindFor(fault.OnRestart)
	observed := setup{observes: profile.StepsAndLinks}
	if restart != nil || !s.Gentle {
		addPromise(s, "", observed, func(m *move) {
			m.options.Load = leadTime + measuringLoad
			if restart != nil {
				m.put(m.aimed(restart.first(), primary), leadTime)
			}
		})
	}
	if s.Gentle || !s.TestsPromises {
		return
	}
	onData := func(promise string, with setup, k *kind, nodes string) {
		if k != nil {
			addPromise(s, promise, with, func(m *move) { m.put(m.aimed(k.first(), m.holders(nodes)), leadTime) })
		}
	}
	if s.Guarantees.Durable && !s.Guarantees.Unsynced {
		onData("synced", observed, s.kindFor(fault.OnSync), "all")
		if s.table.price != nil { // it also tests durable, so an application has a verdict after a single restart
			slices.Reverse(s.table.promises)
		}
	}
	if restart != nil && s.Nodes > 1 { // it also shows how each role starts
		promise := ""
		if s.Guarantees.Durable {
			promise = "durable"
		}
		addPromise(s, promise, observed, func(m *move) { m.put(m.aimed(restart.first(), "all"), leadTime+measuringLoad) })
	}
	for _, workload := range s.OtherWorkloads {
		if restart != nil {
			addPromise(s, workload, setup{workload: workload}, func(m *move) { m.put(m.aimed(restart.first(), primary), leadTime) })
		}
	}
	if s.Guarantees.RejoinsAfterDataLoss {
		onData("rejoins-after-data-loss", setup{}, s.kindFor(fault.OnRejoin), "any")
	}
	for _, k := range s.kinds {
		if promise := k.Spec.Needs.Promise; promise != "" { // it is offered only to a system that gives the promise
			onData(promise, setup{}, k, "any")
		}
	}
}

// addPromise takes the word of a guarantee, or "".
func addPromise(s *service, promise string, with setup, write func(*move)) {
	t := target{setup: with, priority: promised, isOnce: true}
	t.isAlone = true
	if promise != "" {
		t.name = profile.PromisePrefix + promise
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
	if s.MaxRecovery == 0 || !s.TestsPromises {
		return
	}
	hold := s.holdTime()
	first := s.priorityOfWaits()
	for _, victim := range sparedTargets(s.promisedCluster()) {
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

// Waived returns the promises that no cycle tests on purpose if some kinds are left out.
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
		return append(optional, peer, primary)
	}
	return append(optional, replaceable...)
}
