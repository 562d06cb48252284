// Package event defines the events of a running campaign. They form one stream, which the
// progress display, the record writer and the supervisor of the shards consume.
package event

import (
	"encoding/json"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Type is the kind of an event.
type Type string

// The types of events.
const (
	StageStarted      Type = "stage_started"
	StartDelayed      Type = "start_delayed"   // a start or a warm-up has not succeeded yet; Message says why
	LoadProgressed    Type = "load_progressed" // Acked has grown during a long load
	FaultInjected     Type = "fault_injected"
	FaultHealed       Type = "fault_healed"
	SweepAdvanced     Type = "sweep_advanced" // the operation in Message runs alone under the fault of FaultWindow
	RoundOverdue      Type = "round_overdue"  // the Damage after FaultWindow, or an outage, has outlasted the recovery limit
	CycleFinished     Type = "cycle_finished"
	SeededLossChecked Type = "seeded_loss_checked" // see --seed-loss
	ControlStarted    Type = "control_started"     // a cycle without a record has begun; Message says what it is for
	FaultProbed       Type = "fault_probed"        // see chaosctl doctor
	PhaseFinished     Type = "phase_finished"      // see chaosctl campaign
	StepStarted       Type = "step_started"        // what chaosctl check-system or bench waits for
	StepFinished      Type = "step_finished"       // see chaosctl check-system and bench
	KeysRemoved       Type = "keys_removed"        // from a service that runs already; Error says why some may be left
	ShardStopped      Type = "shard_stopped"       // before its last cycle, for StopReason
	ShardDied         Type = "shard_died"          // without a StopReason; Error says how
	Heartbeat         Type = "heartbeat"           // of a child with a deadline; only the watchdog of its parent sees it
	CycleRevised      Type = "cycle_revised"       // a cycle ran on two workers, and the failed Record replaces the earlier one
	WorkersChanged    Type = "workers_changed"     // Message says how
	TrialFinished     Type = "trial_finished"      // a search has tried a smaller case of the failed Cycle; Message says which
)

// Event is one event of a campaign. Fields that do not belong to its type are empty.
type Event struct {
	Type  Type      `json:"type"`
	Time  time.Time `json:"time"`
	Shard int       `json:"shard"`
	Fault string    `json:"fault,omitempty"` // the name that the user gave
	Label string    `json:"label,omitempty"` // unique name of the fault within the campaign, for file names
	Cycle int       `json:"cycle,omitempty"`

	Stage   string `json:"stage,omitempty"`
	Acked   int    `json:"acked,omitempty"`   // writes acknowledged so far in the cycle
	Planned int    `json:"planned,omitempty"` // the rounds of a sweep
	IsMinor bool   `json:"minor,omitempty"`   // A sweep has run the rounds that find the most.

	FaultWindow *history.FaultWindow `json:"fault_window,omitempty"`
	Damage      metrics.Signature    `json:"damage,omitempty"` // in the database, after that window
	Record      *metrics.Record      `json:"record,omitempty"`
	History     []byte               `json:"history,omitempty"` // of the record's cycle, as written by history.Encode
	SeededLoss  *metrics.SeededLoss  `json:"seeded_loss,omitempty"`
	Phase       json.RawMessage      `json:"phase,omitempty"` // the result of a phase, as in its file
	Step        json.RawMessage      `json:"step,omitempty"`
	StopReason  *StopReason          `json:"stop_reason,omitempty"`
	Error       string               `json:"error,omitempty"`
	Message     string               `json:"message,omitempty"`
	Logs        map[string][]byte    `json:"logs,omitempty"` // of the nodes by file name, if a worker ran the cycle and it did not pass

	Progress       *Progress `json:"progress,omitempty"`
	Stderr         string    `json:"stderr,omitempty"`          // of a shard that died, with the stacks of its goroutines
	MissedDeadline bool      `json:"missed_deadline,omitempty"` // its parent has killed that shard
}

// Progress is the content of a heartbeat. Any change of it counts as progress.
type Progress struct {
	Steps    int           `json:"steps"`
	Activity string        `json:"activity,omitempty"`
	Limit    time.Duration `json:"limit,omitempty"` // for the time until the next change; 0 for none
}

// StopReason says why a shard or a campaign ended before its last cycle.
type StopReason struct {
	Code    StopCode `json:"code"`
	Message string   `json:"message"`
}

func (s *StopReason) Error() string { return s.Message }

// StopCode classifies a StopReason.
type StopCode string

// The reasons to stop early.
const (
	NotReady       StopCode = "not_ready"       // the first cluster did not start or accept a write
	WriteRefused   StopCode = "write_refused"   // the system refused the warm-up write
	HealUnproven   StopCode = "heal_unproven"   // a fault may still be active
	Unhealthy      StopCode = "unhealthy"       // a service that runs already fails its health probe
	HarnessFailed  StopCode = "harness_failed"  // chaosctl itself cannot go on
	FailedFast     StopCode = "failed_fast"     // --fail-fast, and a cycle failed
	Interrupted    StopCode = "interrupted"     // by a signal
	EnoughEvidence StopCode = "enough_evidence" // --stop-when has decided
	PortConflict   StopCode = "port_conflict"   // the nodes cannot share the network of the host
)
