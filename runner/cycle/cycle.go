// Package cycle runs single cycles of built-in workloads in a sandbox.
//
// Deprecated: Use chaos.Run with a campaign of one cycle.
package cycle

import (
	"cmp"
	"context"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/aimemory"
	"chaosctl/cluster/sandbox"
	"chaosctl/faults"
	"chaosctl/internal/cluster/sandboxlab"
	engine "chaosctl/internal/runner/cycle"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/child"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/internal/legacy"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
	"chaosctl/runner/workload"
)

// Seed determines every random choice of a campaign. Its text has 16 hex digits.
type Seed = engine.Seed

// ParseSeed reads 1 to 16 hex digits.
func ParseSeed(text string) (Seed, error) { return engine.ParseSeed(text) }

// HealSignal asks running cycles to heal their active faults now. The zero value is ready for use.
type HealSignal = child.HealSignal

// Settings are the parameters that all cycles of a campaign share.
type Settings engine.Settings

// With returns the settings for the cycles of a schedule.
func (s Settings) With(o faults.Options) Settings {
	return Settings(engine.Settings(s).With(schedule.Options(o)))
}

// ReadyContext returns a context that ends when started nodes must be ready.
func (s Settings) ReadyContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return engine.Settings(s).ReadyContext(ctx)
}

// Majority returns the smallest quorum that overlaps every other one.
func Majority(nodes int) int { return engine.Majority(nodes) }

// NodeConfigs returns the configurations of the nodes of a cluster, each with a data folder in dir.
func NodeConfigs(runtime cluster.Runtime, s Settings, dir string) []cluster.NodeConfig {
	return engine.NodeConfigs(runtime, engine.Settings(s), dir)
}

// Runner runs the cycles of one schedule, one after the other, on one network.
type Runner struct {
	Settings Settings
	Campaign string // its id
	Schedule faults.Schedule
	System   cluster.System
	Network  *sandbox.Network
	WorkDir  string // holds the nodes' data during a cycle
	// LogDir returns the folder that keeps the nodes' logs of a cycle that did not pass.
	LogDir func(cycle int) string
	Emit   func(event.Event)
	Heal   *HealSignal // ends active faults before their time; may be nil
	// RequestTimeout is how long clients wait for an answer; 0 for longer than any fault.
	RequestTimeout time.Duration

	runner *engine.Runner // remembers the earlier cycles
}

// Result is the outcome of a cycle.
type Result engine.Result

// Run runs a cycle, starting with the given attempt. It repeats the cycle if its only problem is
// that the fault affected too few requests, and returns the last attempt.
func (r *Runner) Run(ctx context.Context, number, firstAttempt int) Result {
	return Result(r.engine().Run(ctx, number, firstAttempt))
}

// CheckSeededLoss takes acknowledged changes from all nodes that hold data, and reports whether the checkers find the loss.
func (r *Runner) CheckSeededLoss(ctx context.Context) metrics.SeededLoss {
	return r.engine().CheckSeededLoss(ctx)
}

func (r *Runner) engine() *engine.Runner {
	if r.runner == nil {
		r.runner = &engine.Runner{Checkers: check.All(), Log: aimemory.Kind().Log}
	}
	e := r.runner
	e.Settings, e.Campaign, e.Schedule, e.Workload = engine.Settings(r.Settings), r.Campaign, legacy.Schedule(r.Schedule), findWorkload(r.Settings.Workload)
	e.Server, e.Lab, e.WorkDir, e.LogDir = r.System, sandboxlab.New(r.Network), r.WorkDir, r.LogDir
	e.Emit, e.Heal, e.RequestTimeout = r.Emit, r.Heal, r.RequestTimeout
	return e
}

// findWorkload returns a workload that fails at its start if the name is unknown.
func findWorkload(name string) load.Kind {
	for _, w := range workload.All() {
		if w.Name == cmp.Or(name, workload.Default) {
			return w.Kind()
		}
	}
	return workload.Workload{Name: name}.Kind()
}

// WriteTimeout is how long a client waits for an answer: longer than the longest fault can delay it.
func WriteTimeout(s Settings, schedule faults.Schedule) time.Duration {
	return engine.WriteTimeout(engine.Settings(s), legacy.Schedule(schedule))
}

// NewInfo returns the identity of a cycle for its record.
func NewInfo(s Settings, campaign string, schedule faults.Schedule, number, attempt int, started time.Time) history.CycleInfo {
	return engine.NewInfo(engine.Settings(s), campaign, legacy.Schedule(schedule), number, attempt, started)
}

// CrashRecord returns the record of a cycle whose shard died.
func CrashRecord(s Settings, info history.CycleInfo, schedule faults.Schedule, interrupted bool, reason string) metrics.Record {
	return (&Runner{Settings: s, Schedule: schedule}).engine().CrashRecord(info, interrupted, reason)
}

// KeepLogs moves the nodes' logs from a cycle's work folder to another folder. It does nothing if there are none.
func KeepLogs(workDir, to string) error { return engine.KeepLogs(workDir, to, nil) }

// WorkDir returns the folder for the nodes of a cycle within the work folder of its shard.
func WorkDir(shardDir string, cycle int) string { return engine.WorkDir(shardDir, cycle, 1) }
