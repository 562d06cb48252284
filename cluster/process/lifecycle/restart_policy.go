package lifecycle

import "time"

// RestartPolicy says when a unit starts again that has ended by itself.
type RestartPolicy struct {
	Condition RestartCondition `json:"condition"`
	Limit     int              `json:"limit,omitempty"` // of restarts since chaosctl last started the unit; 0 for none
}

// RestartCondition selects exits. The empty one selects none.
type RestartCondition string

// The conditions of a policy.
const (
	Always    RestartCondition = "always"
	OnFailure RestartCondition = "on-failure"
	UntilUp   RestartCondition = "until-up" // any exit while the cluster starts; later, the cycle restarts the node
)

// Lasts reports whether the policy applies after the start of the cluster.
func (p RestartPolicy) Lasts() bool { return p.Condition == Always || p.Condition == OnFailure }

// Covers reports whether an exit leads to a further restart.
func (p RestartPolicy) Covers(isFailure bool, restarts int) bool {
	if p.Condition == "" || p.Condition == OnFailure && !isFailure {
		return false
	}
	return p.Limit == 0 || restarts < p.Limit
}

// The backoff of Docker.
const (
	firstBackoff = 100 * time.Millisecond
	maxBackoff   = time.Minute
	stableRun    = 10 * time.Second // resets it
)

// shortBackoff replaces maxBackoff where it decides nothing, so that it does not count as the recovery of a service.
const shortBackoff = time.Second

// Backoff returns the pause before a restart, given the last pause and the length of the run after it.
func (p RestartPolicy) Backoff(last, ran time.Duration) time.Duration {
	if last == 0 || ran >= stableRun {
		return firstBackoff
	}
	if p.Limit > 0 { // the pauses decide how long an outage it outlasts
		return min(2*last, maxBackoff)
	}
	return min(2*last, shortBackoff)
}
