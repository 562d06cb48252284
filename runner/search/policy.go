package search

import "chaosctl/runner/cycle"

// Policy returns the policy for the cycles of a search. The next schedule makes better use of the time than any wait.
func Policy() cycle.Policy {
	p := generatedPolicy()
	p.LimitsFaultWaits = true
	p.EndsEarly = true
	p.DefersWorkChecks = true
	p.ConfirmsLateRecovery = true // a search keeps all processors busy
	return p
}

// RepeatPolicy returns the policy for the cycle that a replay or a trial is about. It waits as long as a cycle with named faults does.
func RepeatPolicy() cycle.Policy {
	p := generatedPolicy()
	p.StopsAtKnownFailure = true
	return p
}

// generatedPolicy suits schedules that no user has written. They differ from cycle to cycle, and their faults need not fit the service.
func generatedPolicy() cycle.Policy {
	return cycle.Policy{AllowsMissedFaults: true, SingleAttempt: true, KeepsFullChecklist: true, LogsRequests: true, CollectsBehaviours: true}
}
