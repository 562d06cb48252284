package cycle

import (
	"time"

	"chaosctl/metrics/history"
)

// Margin is how long the cycles of a search may go on after its time limit. It leaves 5 of the documented 30 seconds to stop the nodes.
const Margin = 25 * time.Second

// MarginOf returns the part of the Margin that the cycles with faults get. Those of an application end within 10 seconds beyond its
// recovery limit, including the time to stop the nodes.
func MarginOf(roles history.Roles, hasOperations bool, recoveryLimit time.Duration) time.Duration {
	if !roles.AreDifferent() && !hasOperations || recoveryLimit == 0 {
		return Margin
	}
	return min(Margin, recoveryLimit+8*time.Second)
}

// Reserve returns how long before the time limit of a search a fault must end, so that a missed recovery limit is still proven within
// a margin. The liveness check waits a fifth longer than the limit, and may take another fifth to try the other operations.
func Reserve(recoveryLimit, margin time.Duration) time.Duration {
	return max(0, recoveryLimit+2*recoveryLimit/5-margin)
}
