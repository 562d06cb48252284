package cycle

import "time"

// Margin is how long the cycles of a search may go on after its time limit. It leaves 5 of the documented 30 seconds to stop the nodes.
const Margin = 25 * time.Second

// Reserve returns how long before the time limit of a search a fault must end, so that a missed recovery limit is still proven within
// the Margin. The liveness check waits a fifth longer than the limit, and may take another fifth to try the other operations.
func Reserve(recoveryLimit time.Duration) time.Duration {
	return max(0, recoveryLimit+2*recoveryLimit/5-Margin)
}
