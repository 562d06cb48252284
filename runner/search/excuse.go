package search

import (
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/harshness"
	"chaosctl/runner/injection"
	"chaosctl/runner/schedule"
)

// excuse says which loss of data, or which known failure, a fault makes acceptable. All moves of a chain have the same excuse.
// Otherwise the excuse of one move would cover the damage of another.
type excuse int

const (
	noExcuse    excuse = iota
	crashExcuse        // the service need not keep its data in a crash
	ownExcuse          // the move needs a cycle of its own, which lies between two full reads
)

// processKey is the ConflictKey of the faults that end or freeze a node.
const processKey = "process"

// excuseOf returns the excuse that a fault gives the service.
func excuseOf(s *service, f fault.Fault) excuse {
	kinds := metrics.KindsIn(f.String())
	isAmongKinds := func(name string) bool { return slices.Contains(kinds, name) }
	endings := []string{harshness.Stop.Ending(), harshness.Kill.Ending(), harshness.PowerCut.Ending()}
	hidesEnding := f.Spec.ConflictKey == processKey && schedule.MayRestart(f) && !slices.ContainsFunc(endings, isAmongKinds)
	mayCountAs := func(name string) bool { // an entry for a kill also accepts what crash_loop does
		isKillOrStop := name == harshness.Kill.Ending() || name == harshness.Stop.Ending()
		mayEndThatWay := hidesEnding && isKillOrStop
		return isAmongKinds(name) || mayEndThatWay
	}
	isKnown := slices.ContainsFunc(s.Known, func(k metrics.KnownFailure) bool {
		return k.Request == "" && slices.ContainsFunc(k.Faults, mayCountAs) // the evidence tells requests apart within a chain
	})
	cutsPower := slices.ContainsFunc(s.Kinds, func(k fault.Kind) bool { return isAmongKinds(k.Spec.Name) && suits(k, fault.OnSync) })
	mayRemount := f.Spec.ConflictKey == injection.DiskKey // after an error that makes the file system give up
	_, losesDisks := f.Injector.(fault.DiskLoser)
	dropsUnsynced := cutsPower || mayRemount
	mayEndProcess := f.Spec.ConflictKey == processKey || mayRemount
	switch {
	case isKnown, losesDisks, s.Guarantees.Unsynced && dropsUnsynced, survivesOnlyStops(s) && isAmongKinds(harshness.Stop.Ending()):
		return ownExcuse
	case !s.Guarantees.Durable && mayEndProcess:
		return crashExcuse
	}
	return noExcuse
}

func survivesOnlyStops(s *service) bool { return s.Guarantees.SurvivesStop && !s.Guarantees.Durable }
