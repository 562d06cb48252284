package cycle

// Policy says how a cycle treats its schedule. Whoever makes a Try chooses it. With the zero value, every round runs, and every fault
// must have an effect.
type Policy struct {
	// AllowsMissedFaults records a fault that fails or meets no request, and lets the cycle pass anyway.
	AllowsMissedFaults bool
	// LimitsFaultWaits gives a fault only the length of its round to find its moment. No write is held back for it.
	LimitsFaultWaits bool
	// SingleAttempt forbids a further attempt with other random choices and longer faults.
	SingleAttempt bool
	// EndsEarly skips the rounds that would only wait: those that would miss their request, and all after an outage or the deadline.
	EndsEarly bool

	// DefersWorkChecks waits for the workers only before a node restarts again, and leaves their verdict to the final evaluation.
	DefersWorkChecks bool
	// ConfirmsLateRecovery runs the cycle again if its only failure is a late recovery on a busy host.
	ConfirmsLateRecovery bool
	// KeepsFullChecklist keeps every step of the liveness check, even if the last cycle was short. See load.Check.IsBrief.
	KeepsFullChecklist bool
	// StopsAtKnownFailure ends crash points at a known failure, as at a new one.
	StopsAtKnownFailure bool
	// IsControl marks a cycle that tests the description or the checkers. See history.Expectations.Control.
	IsControl bool
	// SkipsDrivers runs none of the drivers of the description.
	SkipsDrivers bool
	// SkipsDatabase does not compare the database of an application before and after an operation.
	SkipsDatabase bool

	// LogsRequests puts a proxy between different roles even if no fault needs one, so that a failure can be traced to a request.
	// Applications always get it, and so does a service with a known failure that names a request.
	LogsRequests bool
	// CollectsBehaviours records the kinds of log lines and files that the service shows for the first time.
	CollectsBehaviours bool
}
