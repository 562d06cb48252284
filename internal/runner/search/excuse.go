package search

import (
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/harshness"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
)

// excuse is the loss that a fault permits. The moves of a chain have the same one, so that none hides the damage of another.
type excuse int

const (
	noExcuse    excuse = iota
	crashExcuse        // the service need not keep its data in a crash
	ownExcuse          // the move needs a cycle of its own, which lies between two full reads
)

// processKey is the ConflictKey of the faults that end or freeze a node.
const processKey = "process"

func excuseOf(s *service, f fault.Fault) excuse {
	kinds := metrics.KindsIn(f.String())
	isAmongKinds := func(name string) bool { return slices.Contains(kinds, name) }
	endings := []string{harshness.Stop.Ending(), harshness.Kill.Ending(), harshness.PowerCut.Ending()}
	hidesEnding := f.Spec.ConflictKey == processKey && schedule.MayRestart(f) && !slices.ContainsFunc(endings, isAmongKinds)
	mayCountAs := func(name string) bool { // an entry for a kill also accepts what crash_loop does
		return isAmongKinds(name) || hidesEnding && (name == harshness.Kill.Ending() || name == harshness.Stop.Ending())
	}
	isKnown := slices.ContainsFunc(s.Known, func(k metrics.KnownFailure) bool {
		return k.Request == "" && slices.ContainsFunc(k.Faults, mayCountAs) // the evidence tells requests apart within a chain
	})
	cutsPower := slices.ContainsFunc(s.Kinds, func(k fault.Kind) bool { return isAmongKinds(k.Spec.Name) && suits(k, fault.OnSync) })
	mayRemount := f.Spec.ConflictKey == injection.DiskKey // after an error that makes the file system give up
	_, losesDisks := f.Injector.(fault.DiskLoser)
	switch {
	case isKnown, losesDisks, s.Guarantees.Unsynced && (cutsPower || mayRemount):
		return ownExcuse
	case !s.Guarantees.Durable && (f.Spec.ConflictKey == processKey || mayRemount):
		return crashExcuse
	}
	return noExcuse
}
