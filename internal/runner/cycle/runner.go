package cycle

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/callhook"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/filetree"
	"chaosctl/internal/sys/simdisk"
	"chaosctl/internal/sys/simdisk/drive"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

// Runner runs cycles one after the other, in one lab.
type Runner struct {
	Settings             Settings
	Campaign             string // its id
	Schedule             schedule.Schedule
	Server               cluster.Server
	Program, NextProgram string             // as in fault.Setup
	Log                  system.LogPatterns // of the server
	Roles                history.Roles
	Traits               history.Traits
	OtherWorkloads       []string // as in system.Kind
	Unstated             []string // as in system.Kind
	Checkout             string   // as in history.History
	Workload             load.Kind
	Checkers             []check.Checker
	Place                lab.Kind
	Lab                  lab.Lab
	WorkDir              string // holds the nodes' data during a cycle
	// LogDir returns the folder that keeps the nodes' logs of a cycle that did not pass.
	LogDir func(cycle int) string
	// DataDir returns the folder that keeps the nodes' data of a failed cycle. It may be nil.
	DataDir         func(cycle int) string
	KeepsSecretData bool // also if the redactor has secrets

	Emit func(event.Event)
	Heal *child.HealSignal // ends active faults before their time; may be nil
	// Redactor removes secrets from histories and kept logs. It may be nil.
	Redactor *secret.Redactor
	// RequestTimeout is how long clients wait for an answer; 0 for longer than any fault.
	RequestTimeout time.Duration
	ReadTimeout    time.Duration // for one full read of one node; 0 selects the default
	// WatchStalls is usage.WatchStalls, or nil if the lab runs no processes.
	WatchStalls func(elapsed func() time.Duration) (stop func() []history.Stall)
	// Reuse is the highest number of cycles on one cluster. Above 1, Continues must report whether a cycle follows the given one.
	Reuse     int
	Continues func(cycle int) bool
	// Replayed are the attempts that ran on one cluster in an earlier run, and that run again.
	Replayed []history.Attempt
	// Drawn holds, by WindowID, the parameters that faults drew in an earlier run.
	Drawn map[string]map[string]string
	// Generated is set in a search. The schedule, its settings and its workload may then change between cycles, and Later has the
	// schedules that may follow on the same cluster.
	Generated bool
	Later     []schedule.Schedule
	// Patient makes generated faults wait for their moment as long as named ones. It is set for the cycle that a replay or a
	// trial is about.
	Patient bool
	// LogsRequests puts a proxy between different roles even if no fault needs one, so that a failure can be traced to a request.
	// Applications and generated schedules always get it.
	LogsRequests bool
	// Disk is history.ModelDisk or history.DriveDisk if power cuts must use that one, wherever the host has it.
	Disk string
	// Observes says which profile of the service the next cycle records.
	Observes profile.Subject
	// MostClients bounds the load with which a survey measures how many clients the service can take; 0 leaves that out.
	MostClients int
	// FitsLimits lets a survey wait longer for the workers, because the limits of the later cycles follow from that wait.
	FitsLimits bool
	// Baselines are those of profile.Survey, if the campaign has them.
	Baselines json.RawMessage
	// Deadline is the time after which a search begins no further round; zero for none.
	Deadline time.Time
	// LoadLimit is the time after which a chain of the search begins no further round; 0 for none. It needs a Deadline.
	LoadLimit time.Duration

	kept *deployment // that a cycle has left to the next one
	past pastCycles

	control    callhook.Control // of the attempt that runs
	experiment *Experiment      // that runs; nil for a schedule
	reach      reach            // of the last experiment
}

// Result is the outcome of a cycle.
type Result struct {
	Record     metrics.Record
	History    []byte            // as written by history.Encode
	StopReason *event.StopReason // why no further cycle may follow; nil if one may
}

// Problem says why the cycle did not pass, or returns "".
func (r Result) Problem() string {
	if r.StopReason != nil {
		return r.StopReason.Message
	}
	if r.Record.Verdict == metrics.Pass {
		return ""
	}
	for _, f := range r.Record.Findings {
		if f.Gating && f.Verdict == r.Record.Verdict && f.Reason != "" {
			return strings.TrimSuffix(f.Checker+": "+f.Reason+"; "+f.Hint, "; ")
		}
	}
	return "the verdict was " + string(r.Record.Verdict)
}

// Run runs a cycle, starting with the given attempt. It runs the cycle again while one of finishedRun.rerunReasons applies, and
// returns the last result.
//
// The end of ctx cancels no repeat: the repeat begins, and is interrupted. Otherwise a result that was about to be replaced would
// count as final, and a resumed campaign would keep it.
func (r *Runner) Run(ctx context.Context, number, firstAttempt int) Result {
	firstAttempt = r.firstAttempt(number, firstAttempt)
	attempt := firstAttempt
	starvedRepeats := 0
	var seen *profile.Profile
	for {
		mayRepeat := !r.Generated && r.experiment == nil && attempt-firstAttempt < maxAttempts-1
		result, next := r.attempt(ctx, runID{number: number, attempt: attempt, starvedRepeats: starvedRepeats, mayRepeat: mayRepeat})
		seen = cmp.Or(seen, result.Record.Profile)
		result.Record.Profile = seen
		r.Deadline = time.Time{}     // a repeat must reach the same round
		r.Observes = profile.Nothing // a starved cycle has a better chance without the profile
		switch {
		case next == nextAttempt:
			attempt++
		case next == repeatStarved && starvedRepeats < maxStarvedRepeats: // the same attempt has the same choices and durations
			starvedRepeats++
		default:
			r.past.hasFinished = true
			return result
		}
	}
}

// firstAttempt returns the attempt with which a cycle begins.
func (r *Runner) firstAttempt(number, byDefault int) int {
	if i := slices.IndexFunc(r.Replayed, func(a history.Attempt) bool { return a.Cycle == number }); i >= 0 {
		return r.Replayed[i].Attempt
	}
	return byDefault
}

// attempt runs one attempt of a cycle, more than once if a rerunReason asks for that. Whatever happens, there is a record, and everything
// is cleaned up or left to the next cycle.
func (r *Runner) attempt(ctx context.Context, id runID) (Result, followUp) {
	runtime.GC() // now, so that the cycle reuses memory and no collection delays its clients
	c := r.begin(id.number, id.attempt)
	c.rec.starvedRepeats = id.starvedRepeats
	dataDir := ""
	if r.DataDir != nil {
		dataDir = r.DataDir(id.number)
		c.rec.harnessFailed(os.RemoveAll(dataDir)) // of an earlier attempt
	}
	stages, release := c.rec.interruptible(ctx)
	defer release()
	c.run(ctx, stages)
	run := &finishedRun{runner: r, cycle: c, id: id, suspicion: suspectHooks(c), isUsedUp: wasUsedUp(c)}
	if c.isReusable() && !run.isUsedUp {
		run.result = c.rec.result()
		result, next := run.decide(ctx)
		if keepsCluster(c, result.Record, next) {
			r.kept = c.handOver(result.Record)
			_ = os.RemoveAll(r.LogDir(id.number)) // of an earlier attempt; if they stay, they do no harm
			return result, next
		}
	}
	run.tmp = blockingTmp(c.plan, c.nodes) // while the nodes have their disks
	run.result = r.tearDown(ctx, c, dataDir)
	run.isStopped = true
	return run.decide(ctx)
}

// keepsCluster reports whether the next attempt or the next cycle gets the cluster of a run.
func keepsCluster(c *cycle, record metrics.Record, next followUp) bool {
	if c.rec.stopReason != nil {
		return false
	}
	return next == nextAttempt || c.plan.mayContinueAfter(record)
}

// tearDown stops the nodes of a cycle, judges it, and removes the files that its result does not need.
func (r *Runner) tearDown(ctx context.Context, c *cycle, dataDir string) Result {
	result := c.stopAndJudge(ctx, dataDir, r.explainRefusals)
	r.reach = c.killer.reach
	if result.Record.Verdict != metrics.Pass {
		_ = keepMergedLog(c.plan, c.rec, r.LogDir(c.plan.number)) // removeFiles meets the same error
	}
	c.rec.harnessFailed(r.removeFiles(c.plan, result.Record.Verdict))
	stop := c.rec.stopReason
	result.StopReason = stop
	if stop != nil && stop.Code != event.Unhealthy && result.Record.HarnessError == nil {
		result.Record.HarnessError = &stop.Message
	}
	return result
}

// begin returns an attempt on the cluster that the last one has left, or on a new one.
func (r *Runner) begin(number, attempt int) *cycle {
	d := r.kept
	r.kept = nil
	if d == nil {
		d = newDeployment()
	}
	return newCycle(r.plan(number, attempt, d.attempts), d, &r.past)
}

func (r *Runner) plan(number, attempt int, precededBy []history.Attempt) *plan {
	return &plan{
		campaign:    r.Campaign,
		number:      number,
		attempt:     attempt,
		settings:    r.Settings,
		schedule:    r.Schedule,
		experiment:  r.experiment,
		isGenerated: r.Generated,
		isSearch:    r.Generated && !r.Patient,
		observes:    r.Observes,
		mostClients: r.MostClients,
		fitsLimits:  r.FitsLimits,
		baselines:   r.Baselines,
		deadline:    r.Deadline,
		loadLimit:   r.LoadLimit,
		control:     r.control,
		disk:        r.Disk,
		workload:    r.Workload,
		checkers:    r.Checkers,

		logsRequests: r.LogsRequests || r.Generated || r.Workload.Family == history.Applications,

		server:         r.Server,
		program:        r.Program,
		nextProgram:    r.NextProgram,
		logPatterns:    r.Log,
		roles:          r.Roles,
		traits:         r.Traits,
		otherWorkloads: r.OtherWorkloads,
		unstated:       r.Unstated,
		checkout:       r.Checkout,
		requestTimeout: r.RequestTimeout,
		readTimeout:    r.ReadTimeout,

		place:           r.Place,
		lab:             r.Lab,
		workDir:         r.WorkDir,
		redactor:        r.Redactor,
		keepsSecretData: r.KeepsSecretData,
		healSignal:      r.Heal,
		emit:            r.Emit,
		watchStalls:     r.WatchStalls,

		reuse:      r.Reuse,
		continues:  r.Continues,
		precededBy: slices.Clone(precededBy),
		later:      r.Later,
		replayed:   r.Replayed,
		drawn:      r.Drawn,
	}
}

// removeFiles removes the nodes' data, and keeps their logs unless the cycle has passed.
func (r *Runner) removeFiles(p *plan, verdict metrics.Verdict) error {
	var logErr error
	if verdict == metrics.Pass {
		logErr = os.RemoveAll(r.LogDir(p.number)) // of an earlier attempt
	} else {
		logErr = KeepLogs(p.dir(), r.LogDir(p.number), r.Redactor)
	}
	dataErr := filetree.Remove(p.dir())
	return cmp.Or(logErr, dataErr)
}

// HasCluster reports whether a cycle has left its cluster to the next one. That cycle must run, even if its context has ended,
// because the last cycle of a cluster stops and inspects it.
func (r *Runner) HasCluster() bool { return r.kept != nil }

// Adopt prepares the cluster that a cycle has left for a schedule that Later did not have. It reports whether the schedule can run there.
func (r *Runner) Adopt(ctx context.Context, s schedule.Schedule) bool {
	return s.CrashPoints == 0 && prepareRunning(ctx, r.kept, s)
}

// CrashRecord returns the record of a cycle whose shard died.
func (r *Runner) CrashRecord(info history.CycleInfo, interrupted bool, reason string) metrics.Record {
	h := r.plan(info.Cycle, info.Attempts, nil).newHistory()
	h.Interrupted = interrupted
	if !interrupted {
		h.Errors = []string{reason}
	}
	h.Checkers = nil // others may be the reason for the death, and there is nothing to judge
	verdict, findings := check.Evaluate(&h)
	return metrics.NewRecord(info, &h, verdict, findings)
}

// StartCrashTest starts one node, whose directory is on the disk. The recording begins when the node
// accepts writes, or with its process. The caller must call Close, also after an error.
func (r *Runner) StartCrashTest(ctx context.Context, number int, disk *simdisk.Disk, o CrashOptions) (*CrashTest, error) {
	c := r.begin(number, 1)
	t := &CrashTest{cycle: c, disk: disk, options: o, began: c.rec.started, origin: drive.Now() - c.rec.elapsed()}
	err := t.start(ctx)
	return t, err
}
