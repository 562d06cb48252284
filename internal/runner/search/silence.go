package search

import (
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/schedule"
)

const (
	// silenceAllowance is the longest ordinary timeout. Only a timeout can tell a service that a connection has ended silently.
	silenceAllowance = time.Minute
	// silenceCost is about how long a correct service waits for such a timeout.
	silenceCost = silenceAllowance / 3
)

func isSilent(f fault.Fault) bool { return slices.Contains(f.Spec.Needs.Lab, lab.Silence) }

func (t *tactic) isSilent() bool { return slices.ContainsFunc(t.variants, isSilent) }

// allowForTimeouts gives the cycles with silent faults more time to recover. They move to the end of their cluster, because a later
// cycle with the usual limit could be the first to use a dead connection.
func allowForTimeouts(kinds []fault.Kind, cycles []Cycle) []Cycle {
	var others, silent []Cycle
	for _, c := range cycles {
		parsed, err := schedule.Parse(kinds, c.Schedule) // its shard reports an error
		if err != nil || !slices.ContainsFunc(parsed.Faults(), isSilent) {
			others = append(others, c)
			continue
		}
		parsed.Allowance = silenceAllowance
		c.Schedule = parsed.Brief()
		silent = append(silent, c)
	}
	return append(others, silent...)
}
