package crashpoints

import (
	"chaosctl/metrics"
	"chaosctl/runner/cycle"
	"chaosctl/runner/tools/crashpoints/crashnode"
)

// gravity is highest for the point that decides its cycle. A cycle goes on after a known failure, which would otherwise hide all others.
type gravity int

const (
	passed gravity = iota
	unjudged
	// suspectedFailure is known but for a further fault, such as the kill of the recording. If the cycle also shows the known failure
	// without that fault, both count as one.
	suspectedFailure
	knownFailure
	newFailure
)

// knownFailures has the failures that a campaign accepts. The zero value has none.
type knownFailures struct {
	entries []metrics.KnownFailure
	runner  *cycle.Runner
	cycle   int
}

func (k knownFailures) gravityOf(crash crashnode.Crash) gravity {
	switch {
	case crash.Verdict == metrics.Pass:
		return passed
	case crash.Verdict != metrics.Fail:
		return unjudged
	case len(k.entries) == 0:
		return newFailure
	}
	record := crash.Record(k.runner, k.cycle)
	record.Known = metrics.MatchKnown(k.entries, record)
	if metrics.HasOnlyKnownFailures(record) {
		return knownFailure
	}
	if !metrics.MayAllBeKnown(k.entries, record) {
		return newFailure
	}
	return suspectedFailure
}
