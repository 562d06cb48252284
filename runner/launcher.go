package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/process/image"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/gcpace"
	"chaosctl/metrics"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// Launcher runs a shard and streams its events. It closes the channel once nothing of the shard is
// left. Closing stop ends the shard in good order. The end of ctx kills it.
type Launcher interface {
	Launch(ctx context.Context, s Shard, stop <-chan struct{}) (<-chan event.Event, error)
}

// ShardProgram is the name of the child process that runs a shard.
const ShardProgram = "shard"

// ChildLauncher runs shards as child processes.
type ChildLauncher struct {
	Executable string
	Sandboxed  bool              // as in lab.Kind
	SharesHost bool              // as in lab.Kind
	Heal       *child.HealSignal // heals the active faults of all shards; may be nil
	DataFolder string            // as in Shard
}

// Launch implements Launcher.
func (l ChildLauncher) Launch(ctx context.Context, s Shard, stop <-chan struct{}) (<-chan event.Event, error) {
	o := child.Options{Executable: l.Executable, Program: ShardProgram, Sandboxed: l.Sandboxed, Stop: stop, Heal: l.Heal, Janitors: s.Janitors}
	o.Secrets = s.Campaign.Secrets
	o.HasDeadline = true
	if s.Campaign.HasSecrets() { // even if this process is killed
		o.Temporary = []string{s.workDir()}
	}
	if s.Purpose != metrics.ForTrial {
		s.DataFolder = l.DataFolder
	}
	if s.sequel != nil {
		o.Messages = s.sequel.messages
	}
	o.Marked = l.SharesHost
	if s.plan != nil && (len(s.plan.Service.Drivers) > 0 || s.plan.Service.HasTestCommand) { // nil on a worker, whose environment is not the user's
		o.Environment = userenv.Environment(os.Environ()).WithoutSecrets()
	}
	o.Images = image.Dirs(s.Campaign.Images)
	o.DataDir = s.workDir()
	if err := CreateWork(s.Campaign, s.Dir); err != nil {
		return nil, fmt.Errorf("start shard %d: %w", s.Index, err)
	}
	running, err := child.Start(ctx, o, s)
	if err != nil {
		return nil, fmt.Errorf("start shard %d: %w", s.Index, err)
	}
	events := make(chan event.Event)
	go func() {
		defer close(events)
		if err := running.Events(func(e event.Event) { events <- e }); err != nil {
			death := running.Death("the shard died", err)
			death.Shard = s.Index
			events <- death
		}
	}()
	return events, nil
}

// CrashPointRunner runs a cycle whose schedule has crash points.
type CrashPointRunner func(ctx context.Context, p *Plan, r *cycle.Runner, number int) cycle.Result

// ServeShards returns the child process that runs a shard. It plans the campaign again, with the same function as its parent.
func ServeShards(newPlan func(Campaign) (*Plan, error), runCrashPoints CrashPointRunner) cluster.Program {
	return child.Task(ShardProgram, func(ctx context.Context, s Shard, parent *child.Parent) (err error) {
		gcpace.Budget{Bytes: 96 << 20, MaxPercent: 800}.Apply() // collections take processor time from the nodes
		heartbeat, stopHeartbeat := parent.StartHeartbeat()
		defer stopHeartbeat()
		s.Campaign = s.Campaign.withPaths(s.Paths)
		s.Campaign.Secrets = parent.Secrets
		parent.Redactor.LearnDetected(s.Campaign.Credentials())
		s.Campaign.Dir, s.Campaign.Faults, s.Campaign.isChecked = s.Dir, []string{s.Fault}, true
		// A shard that a program has built needs no numbers for the whole campaign.
		s.Campaign.First, s.Campaign.Cycles, s.Campaign.Parallel = max(s.Campaign.First, 1), max(s.Campaign.Cycles, 1), max(s.Campaign.Parallel, 1)
		if s.plan, err = newPlan(s.Campaign); err != nil {
			return err
		}
		heartbeat.Allow(cycle.Patience(s.plan.Place))
		r := s.runnerOf(s.First)
		r.Heartbeat = heartbeat
		longest := r.Schedule
		for _, text := range s.Generated {
			if other, err := schedule.Parse(s.plan.Registry.Faults, text); err != nil {
				return err
			} else if other.LongestFault() > longest.LongestFault() {
				longest = other
			}
		}
		r.Lab, err = s.plan.Place.Open(ctx, r.Settings.Nodes)
		if err != nil {
			return s.reportOpenError(ctx, parent, err)
		}
		r.Server, r.WorkDir, r.LogDir, r.Heal = s.plan.open(longest), s.workDir(), s.logDir, &parent.Heal
		if s.DataFolder != "" {
			r.DataDir = func(cycle int) string { return filepath.Join(s.DataFolder, CycleFolder(s.Label, cycle)) }
			r.KeepsSecretData = s.Campaign.KeepData
		}
		r.Redactor = parent.Redactor
		r.Redactor.LearnFrom(r.Server)
		r.Emit = func(e event.Event) {
			e.Shard, e.Label = s.Index, s.Label
			_ = parent.Emit(e) // the task returns the error
		}
		if !s.plan.Place.Sandboxed {
			r.Emit = withoutBlocking(r.Emit)
		}
		if reporter, ok := r.Server.(cluster.SlowStartReporter); ok {
			emit := r.Emit
			reporter.ReportSlowStartsTo(func(line string) { emit(event.Event{Type: event.StartDelayed, Time: time.Now(), Message: line}) })
		}
		current := r.Lab
		if s.plan.Place.SharesHost && s.Campaign.Definition != "" {
			r.NextLab = func(ctx context.Context) lab.Lab {
				current = s.replaceLab(ctx, current, r.Settings.Nodes)
				return current
			}
		}
		s.run(ctx, parent, r, runCrashPoints)
		heartbeat.Begin("the removal of its lab")
		err = current.Close()
		if unhealed, ok := errors.AsType[*fault.UnhealedError](err); ok {
			r.Emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.HealUnproven, Message: unhealed.Error()}})
			return nil
		}
		return err
	})
}

// replaceLab opens a lab at other addresses, because only root can destroy sockets in TIME_WAIT. If that fails, it keeps the old lab.
func (s Shard) replaceLab(ctx context.Context, old lab.Lab, nodes int) lab.Lab {
	fresh, err := s.plan.Place.Open(ctx, nodes)
	if err != nil {
		return old
	}
	_ = old.Close() // its last cycle has reported its problems
	return fresh
}

// reportOpenError ends a shard whose lab did not open. An error that it returns becomes the record of the first cycle.
func (s Shard) reportOpenError(ctx context.Context, parent *child.Parent, err error) error {
	_, isGone := errors.AsType[*lab.UnavailableError](err)
	var reason event.StopReason
	switch {
	case ctx.Err() != nil: // a resumed campaign would keep that record
		reason = event.StopReason{Code: event.Interrupted, Message: context.Cause(ctx).Error()}
	case isGone: // further shards would fail the same way
		reason = event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	default:
		return err
	}
	return parent.Emit(event.Event{Type: event.ShardStopped, Shard: s.Index, StopReason: &reason})
}

// emitPatience is how long a cycle waits for its parent to take an event.
const emitPatience = 100 * time.Millisecond

// withoutBlocking lets a cycle go on and heal its faults while the parent is suspended. Only the events between cycles wait for it.
func withoutBlocking(emit func(event.Event)) func(event.Event) {
	var newest atomic.Pointer[chan struct{}] // closed once all events so far are sent
	return func(e event.Event) {
		sent := make(chan struct{})
		earlier := newest.Swap(&sent)
		go func() {
			defer close(sent)
			if earlier != nil {
				<-*earlier
			}
			emit(e)
		}()
		var timeout <-chan time.Time
		if e.Record == nil && e.StopReason == nil && e.SeededLoss == nil {
			timeout = time.After(emitPatience)
		}
		select {
		case <-sent:
		case <-timeout:
		}
	}
}

func (s Shard) run(ctx context.Context, parent *child.Parent, r *cycle.Runner, runCrashPoints CrashPointRunner) {
	limited, cancel := s.withCutoff(ctx)
	defer cancel()
	if s.SeedLoss {
		loss := r.CheckSeededLoss(limited)
		r.Emit(event.Event{Type: event.SeededLossChecked, SeededLoss: &loss})
		return
	}
	r.Continues = s.continues
	for number := s.First; r.HasCluster() || ctx.Err() == nil && (number == s.First || r.Continues(number-1)); number++ {
		r.Try = s.tryOf(number)
		var result cycle.Result
		if r.Schedule.CrashPoints > 0 {
			result = runCrashPoints(r.EnterLab(limited), s.plan, r, number)
		} else {
			result = r.Run(limited, number, s.Campaign.firstAttempt())
		}
		result.Record.Purpose = s.Purpose
		result.Record.Fit = r.Fit
		r.Emit(event.Event{Type: event.CycleFinished, Fault: r.Schedule.Name, Cycle: number, Record: &result.Record, History: result.History})
		if result.StopReason != nil {
			r.Emit(event.Event{Type: event.ShardStopped, StopReason: result.StopReason})
			return
		}
		if s.EndsAtFailure && result.Record.Verdict == metrics.Fail {
			break
		}
		if s.AwaitsSequel && number == s.First {
			if !r.HasCluster() { // the parent gives the sequel a new sandbox
				break
			}
			s.receiveSequel(ctx, parent, r)
		}
	}
	if ctx.Err() != nil {
		r.Emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.Interrupted, Message: context.Cause(ctx).Error()}})
	}
}
