package search

import (
	"time"

	"chaosctl/runner/cycle"
)

// timeFor returns the time that must remain for a try of a target. After a silent fault, a failure shows only at the end of the allowance.
func (s *service) timeFor(t *target) time.Duration {
	if t.isSilent {
		return max(t.needs, cycle.Reserve(s.MaxRecovery+silenceAllowance, cycle.MarginOf(s.Roles, s.IsApplication, s.MaxRecovery)))
	}
	return t.needs
}
