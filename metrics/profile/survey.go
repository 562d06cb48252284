package profile

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// SlowStart is the default limit of a recovery. A start that takes longer can keep the processors from another cluster for all that time.
const SlowStart = 5 * time.Second

// WorkMargin multiplies Survey.WorkUS to give the time that workers get for each change.
const WorkMargin = 2

// Survey holds the measurements of a service without faults, with which a campaign opens.
type Survey struct {
	StartMS    int64       `json:"start_ms"`          // of a new cluster, with its init and setup
	Clients    int         `json:"clients,omitempty"` // that it serves without a long queue; 0 if that was not measured
	Operations []Operation `json:"operations,omitempty"`
	// WorkUS is the time that workers need for each change of a backlog. It is 0 if the invariants show no work after a response.
	WorkUS int64 `json:"work_us,omitempty"`
	// LagMS is the longest wait for the work of a few changes, as for the next poll of a worker.
	LagMS int64 `json:"lag_ms,omitempty"`
	// Deferred are the requests that follow some operation within a second, although no invariant waits for them.
	Deferred []CausedRequest `json:"deferred,omitempty"`
	// Pairs are the steps that may race. Contended has the operations whose errors with two clients may come from a race.
	Pairs     []history.Pair `json:"pairs,omitempty"`
	Contended []string       `json:"contended,omitempty"`

	// Fit fills in the settings that it has derived, if they differ from the defaults.
	FittedClients       int   `json:"fitted_clients,omitempty"`
	FittedWrites        int   `json:"fitted_writes,omitempty"`
	FittedMaxRecoveryMS int64 `json:"fitted_max_recovery_ms,omitempty"`
	// SweepMS is the search's estimate of the time until each request that changes something has had a fault. It is 0 if no request can get one.
	SweepMS int64 `json:"sweep_ms,omitempty"`
}

// StartsSlowly reports whether a start takes SlowStart or more. The receiver may be nil.
func (s *Survey) StartsSlowly() bool { return s != nil && s.StartMS >= SlowStart.Milliseconds() }

// HasCause reports whether one of the operations causes a request.
func (s *Survey) HasCause(r CausedRequest) bool {
	isSame := func(other CausedRequest) bool {
		return other.From == r.From && other.To == r.To && other.Name == r.Name
	}
	return slices.ContainsFunc(s.Operations, func(o Operation) bool { return slices.ContainsFunc(o.Requests, isSame) })
}

// Excludes reports whether no operation has caused a request of the same cycle. It is that of an invariant, a login or a slow timer, and
// only a profile under load can tell those apart.
func (s *Survey) Excludes(r Request) bool {
	caused := CausedRequest{From: r.From, To: r.To, Name: r.Name}
	isDeferred := slices.ContainsFunc(s.Deferred, func(c CausedRequest) bool { return c.Is(r) })
	return len(s.Operations) > 0 && !r.IsHandshake && !isDeferred && !s.HasCause(caused)
}

// Operation describes the runs of one operation while no other one runs.
type Operation struct {
	Name      string          `json:"name"`
	LatencyMS int64           `json:"latency_ms"`
	WorkMS    int64           `json:"work_ms,omitempty"` // from its response until the invariants show its work
	Requests  []CausedRequest `json:"requests,omitempty"`
}

// CausedRequest names a Request that an operation causes, in any role.
type CausedRequest struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Name  string `json:"name"`
	Times int    `json:"times"` // in each run
}

// Is reports whether it names a request.
func (c CausedRequest) Is(r Request) bool {
	return c.From == r.From && c.To == r.To && c.Name == r.Name
}
