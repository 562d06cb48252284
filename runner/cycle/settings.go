package cycle

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

// Settings are the parameters that all cycles of a campaign share.
type Settings struct {
	Nodes         int                `json:"nodes"`
	Quorum        int                `json:"quorum"` // copies per acknowledged write
	QuorumTimeout time.Duration      `json:"quorum_timeout"`
	SettleTimeout time.Duration      `json:"settle_timeout"` // limit for the nodes to agree
	MaxRecovery   time.Duration      `json:"max_recovery"`   // limit for the recovery from a fault; 0 for none
	Threshold     float64            `json:"threshold"`      // least convergence bound that passes
	Guarantees    history.Guarantees `json:"guarantees"`     // of the system under test
	Writes        int                `json:"writes"`         // operations per cycle
	Workload      string             `json:"workload"`
	Rate          float64            `json:"rate"` // operations per second; 0 lets each client wait for its answer
	Concurrency   int                `json:"concurrency"`
	Seed          Seed               `json:"seed"`
	// ProbeRate is the number of probes per second and node. With 0, clients stop after the planned operations.
	ProbeRate float64 `json:"probe_rate,omitempty"`
	// ReadyTimeout limits the start of a node; 0 selects the default.
	ReadyTimeout time.Duration `json:"ready_timeout,omitempty"`
	// NeedsPeers is set if a node needs others to become ready, or to answer reads. Killed nodes then restart together and connected.
	NeedsPeers bool `json:"needs_peers,omitempty"`
	// Isolation is the level that transactions are checked for; empty for serializable.
	Isolation history.Isolation `json:"isolation,omitempty"`
}

// With returns the settings for the cycles of a schedule.
func (s Settings) With(o schedule.Options) Settings {
	if o.Nodes > 0 {
		s.Nodes, s.Quorum = o.Nodes, Majority(o.Nodes)
	}
	s.Quorum, s.Writes = cmp.Or(o.Quorum, s.Quorum), cmp.Or(o.Writes, s.Writes)
	s.Concurrency, s.Workload = cmp.Or(o.Clients, s.Concurrency), cmp.Or(o.Workload, s.Workload)
	s.SettleTimeout += o.Allowance
	if s.MaxRecovery > 0 { // no limit stays no limit
		s.MaxRecovery += o.Allowance
	}
	return s
}

// Majority returns the smallest quorum that overlaps every other one.
func Majority(nodes int) int { return nodes/2 + 1 }

// Clients is the number of concurrent clients.
func (s Settings) Clients() int { return min(s.Concurrency, s.Writes) }

// RecoveryLimit is how long the cycle waits for the service after a fault.
func (s Settings) RecoveryLimit() time.Duration { return cmp.Or(s.MaxRecovery, s.SettleTimeout) }

// defaultReadyTimeout bounds the time until started nodes accept requests.
const defaultReadyTimeout = 10 * time.Second

// ReadyContext returns a context that ends when started nodes must be ready.
func (s Settings) ReadyContext(ctx context.Context) (context.Context, context.CancelFunc) {
	timeout := cmp.Or(s.ReadyTimeout, defaultReadyTimeout)
	return context.WithTimeoutCause(ctx, timeout, fmt.Errorf("not ready within %v (ready_timeout of a description)", timeout))
}

// RestartLimit bounds the start of a node after a fault. It exceeds the recovery limit, so that the history proves a start that takes
// too long.
func (s Settings) RestartLimit() time.Duration {
	return max(cmp.Or(s.ReadyTimeout, defaultReadyTimeout), s.MaxRecovery+time.Second)
}

// RestartContext returns a context that ends when restarted nodes must be ready.
func (s Settings) RestartContext(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := s.RestartLimit()
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("not ready within %v (--max-recovery, or ready_timeout of a description)", limit))
}

// expectations returns the settings that the verdict of a cycle depends on.
func (s Settings) expectations(coverage fault.Coverage) history.Expectations {
	e := history.Expectations{
		Nodes:           s.Nodes,
		Quorum:          s.Quorum,
		Writes:          s.Writes,
		Workload:        s.Workload,
		Threshold:       s.Threshold,
		SettleLimit:     s.SettleTimeout,
		MaxRecovery:     s.MaxRecovery,
		Guarantees:      s.Guarantees,
		ProbeRate:       s.ProbeRate,
		RequireMidWrite: coverage.MidWrite,
	}
	if coverage.Contained {
		e.MinContained = 1 // a slow system has few; the record says how many
	}
	if coverage.Overlap {
		e.MinOverlapping = 1
	}
	return e
}
