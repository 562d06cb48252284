package cycle

import (
	"context"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/system"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
	"chaosctl/runner/schedule"
)

// Inputs holds all that a cycle depends on. Between the cycles of a Runner, its caller replaces only the Try.
type Inputs struct {
	Service
	Host
	Series
	Try
}

// Service is the system under test, and the rules by which it is judged.
type Service struct {
	System               system.Kind
	Server               cluster.Server // the adapter of System
	Program, NextProgram string         // as in fault.Setup
	Checkout             string         // as in history.History
	Checkers             []check.Checker
	Known                []metrics.KnownFailure
}

// Host says where the nodes run, and where the events and the files of a cycle go.
type Host struct {
	Place lab.Kind
	Lab   lab.Lab
	// NextLab returns the lab for a new cluster, and closes the last one. It is nil if all clusters use Lab.
	NextLab func(context.Context) lab.Lab
	// Disk is history.ModelDisk or history.DriveDisk if power cuts must use that one, wherever the host has it.
	Disk string
	// Control restricts the hooks on the calls of the nodes.
	Control callhook.Control
	// WatchStalls is usage.WatchStalls, or nil if the lab runs no processes.
	WatchStalls func(elapsed func() time.Duration) (stop func() []history.Stall)

	WorkDir string // holds the nodes' data during a cycle
	// LogDir returns the folder that keeps the nodes' logs of a cycle that did not pass.
	LogDir func(cycle int) string
	// DataDir returns the folder that keeps the nodes' data of a failed cycle. It may be nil.
	DataDir         func(cycle int) string
	KeepsSecretData bool // also if the redactor has secrets
	// Redactor removes secrets from histories and kept logs. It may be nil.
	Redactor *secret.Redactor

	Emit func(event.Event)
	Heal *child.HealSignal // ends active faults before their time; may be nil
	// Heartbeat gets the progress of the cycles. It may be nil.
	Heartbeat *child.Heartbeat
}

// Series says how the cycles of a runner follow each other, and what they repeat of an earlier run.
type Series struct {
	Campaign string // its id
	// Reuse is the highest number of cycles on one cluster. Above 1, Continues must report whether a cycle follows the given one.
	Reuse     int
	Continues func(cycle int) bool
	// Replayed are the attempts that ran on one cluster in an earlier run, and that run again.
	Replayed []history.Attempt
	// Drawn holds, by WindowID, the parameters that faults drew in an earlier run.
	Drawn map[string]map[string]string
	// Fit changes the settings of each cycle. It is nil until a survey has found it.
	Fit *profile.Fit
}

// Try says what one cycle does.
type Try struct {
	Schedule schedule.Schedule
	Settings Settings
	Workload load.Kind
	Policy   Policy
	// Later has the other schedules that may follow on the same cluster.
	Later []schedule.Schedule

	// IsFirst marks the first cycle of a schedule. Its liveness check takes the largest sample, which costs seconds on a slow service.
	IsFirst bool
	// Following counts the cycles that are sure to repeat the schedule after the first.
	Following int
	// Observes says which profile of the service the cycle records.
	Observes profile.Subject
	// Fitting has the settings that a survey may change. If Series.Fit is nil, a cycle outside a search runs its own survey.
	Fitting profile.Fitting
	// Sweep lets the cycle choose its own rounds. It may be nil.
	Sweep *Sweep
	// Recording is that of a suite, if an earlier cycle of its sweep has made one.
	Recording []byte

	// Deadline is the time after which Policy.EndsEarly begins no further round; zero for none.
	Deadline time.Time
	// LoadLimit is the time after which a chain begins no further round; 0 for none. It needs a Deadline.
	LoadLimit time.Duration

	experiment *Experiment // adds its stages to those of the schedule; may be nil
}
