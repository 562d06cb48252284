package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/profile"
)

// Options are the settings of a campaign that a schedule replaces. Zero values replace nothing.
type Options struct {
	Nodes    int // size of the cluster
	Quorum   int // copies per acknowledged write
	Writes   int // operations per cycle
	Clients  int // concurrent clients
	Workload string
	Watch    time.Duration // how long the nodes are watched after they agree
	Load     time.Duration // how long the clients run at least in each round
	// CrashPoints is the time in which the cycle records one node, and repeats its fault at the calls of that recording.
	CrashPoints time.Duration
	// Record is how long a recording waits for rare file operations; see RecordingTime.
	Record time.Duration
	// IncludeStart adds the crash points of the node's first start.
	IncludeStart bool
	// Errors adds the points of ErrorPointFault to those of a crash.
	Errors bool
	// Allowance is added to the limits for recovering and settling.
	Allowance time.Duration
	// Burst is the number of changes with which each round begins. The clients send few requests between bursts.
	Burst int
	// Work is the time that each acknowledged change adds to the wait for the invariants that hold eventually.
	Work time.Duration
}

// Fitted returns the options with those of a fit. Stated ones win, and allowances add up.
func (o Options) Fitted(f profile.Fit) Options {
	o.Clients = cmp.Or(o.Clients, f.Clients)
	o.Writes = cmp.Or(o.Writes, f.Writes)
	o.Work = cmp.Or(o.Work, f.Work)
	o.Allowance += f.Allowance
	return o
}

// AllCrashPoints is the value of Options.CrashPoints that checks every point of the recording, however long that takes.
const AllCrashPoints time.Duration = math.MaxInt64

// MaxRecord is the limit of Options.Record.
const MaxRecord = time.Hour

// MaxWrites is the limit of operations per cycle.
const MaxWrites = 100_000

// MaxBurst is the limit of Options.Burst.
const MaxBurst = 20_000

// OptionsSpec describes the options like the parameters of a fault, so that they share syntax and errors.
func OptionsSpec() fault.Spec {
	return fault.Spec{Name: faultexpr.With, Params: []fault.Param{
		{Name: "nodes", Range: "a number from 1 to 32", Help: "size of the cluster, in place of --nodes; the quorum becomes a majority"},
		{Name: "quorum", Range: "a number from 1 to 32", Help: "copies per acknowledged write, in place of --quorum"},
		{Name: "writes", Range: "a number from 1 to 100000", Help: "operations per cycle, in place of --writes"},
		{Name: "clients", Range: "a number from 1 to 1000", Help: "concurrent clients, in place of --concurrency"},
		{Name: "workload", Range: "the name of a workload", Help: "what the clients do, in place of --workload"},
		{Name: "watch", Range: "a duration up to 10m", Help: "how long the nodes are watched after they agree"},
		{Name: "load", Range: "a duration up to 10m", Help: "how long the clients run at least in each round"},
		{Name: "burst", Range: "a number from 1 to 20000", Help: "changes with which each round begins; few requests follow, except around faults"},
		{Name: "crash_points", Range: "a duration up to 10m, or all", Help: "record one node, and repeat the fault at its calls for this long"},
		{Name: "record", Range: "a duration from 1s to 1h", Help: "with crash_points: how long the recording waits for rare file operations"},
		{Name: "include_start", Range: "true or false", Help: "with crash_points: also cut the power during the first start"},
		{Name: "errors", Range: "true or false", Help: "with crash_points: also make each distinct call fail once"},
		{Name: "allowance", Range: "a duration up to 10m", Help: "more time to recover, in addition to --max-recovery and --settle-timeout"},
		{Name: "work", Range: "a duration up to 10m", Help: "more time for workers, for each change in their backlog; at most a minute in all"},
	}}
}

var workloadName = regexp.MustCompile(`^[\w+./:µ-]*$`)

func parseOptions(text string) (Options, error) {
	var o Options
	_, err := fault.Parse([]fault.Kind{{Spec: OptionsSpec(), New: func(p *fault.Params) fault.Injector {
		o = readOptions(p)
		return noFault{}
	}}}, text)
	return o, err
}

func readOptions(p *fault.Params) Options {
	number := func(name string, limit int) int {
		if p.Text(name) == "" {
			return 0
		}
		return p.Number(name, 1, limit)
	}
	o := Options{
		Nodes: number("nodes", 32), Quorum: number("quorum", 32), Writes: number("writes", MaxWrites), Clients: number("clients", 1000),
		Workload: p.Text("workload"), Burst: number("burst", MaxBurst),
	}
	if !workloadName.MatchString(o.Workload) {
		p.Reject("workload", "is not a name")
	}
	if p.Text("watch") != "" {
		o.Watch = p.Duration("watch")
	}
	if p.Text("load") != "" {
		o.Load = p.Duration("load")
	}
	switch p.Text("crash_points") {
	case "":
	case "all":
		o.CrashPoints = AllCrashPoints
	default:
		o.CrashPoints = p.Duration("crash_points")
	}
	if p.Text("record") != "" {
		o.Record = p.DurationWithin("record", time.Second, MaxRecord)
		if o.CrashPoints == 0 {
			p.Reject("record", "needs crash_points")
		}
	}
	if p.Text("include_start") != "" {
		o.IncludeStart = p.Bool("include_start")
		if o.CrashPoints == 0 {
			p.Reject("include_start", "needs crash_points")
		}
	}
	if p.Text("errors") != "" {
		o.Errors = p.Bool("errors")
		if o.CrashPoints == 0 {
			p.Reject("errors", "needs crash_points")
		}
	}
	if p.Text("allowance") != "" {
		o.Allowance = p.Duration("allowance")
	}
	if p.Text("work") != "" {
		o.Work = p.Duration("work")
	}
	return o
}

// noFault is the injector of the options.
type noFault struct{}

func (noFault) Inject(context.Context, fault.Target) (fault.Injection, error) {
	return nil, errors.ErrUnsupported
}

// String returns the options in the syntax of a schedule, or "" if there are none.
func (o Options) String() string {
	var set []string
	add := func(name string, value any, isSet bool) {
		if isSet {
			set = append(set, fmt.Sprintf("%s=%v", name, value))
		}
	}
	add("nodes", o.Nodes, o.Nodes > 0)
	add("quorum", o.Quorum, o.Quorum > 0)
	add("writes", o.Writes, o.Writes > 0)
	add("clients", o.Clients, o.Clients > 0)
	add("workload", o.Workload, o.Workload != "")
	add("watch", o.Watch, o.Watch > 0)
	add("load", o.Load, o.Load > 0)
	add("burst", o.Burst, o.Burst > 0)
	add("crash_points", o.CrashPoints, o.CrashPoints > 0 && o.CrashPoints != AllCrashPoints)
	add("crash_points", "all", o.CrashPoints == AllCrashPoints)
	add("record", o.Record, o.Record > 0)
	add("include_start", o.IncludeStart, o.IncludeStart)
	add("errors", o.Errors, o.Errors)
	add("allowance", o.Allowance, o.Allowance > 0)
	add("work", o.Work, o.Work > 0)
	if len(set) == 0 {
		return ""
	}
	return faultexpr.Join(faultexpr.With, set...)
}

// recordingShare divides the time of a cycle with crash points. The checks get the rest.
const recordingShare = 3

// RecordingTime returns how long a recording waits for rare file operations. With 0, it has the planned writes.
func (o Options) RecordingTime() time.Duration {
	if o.Record > 0 || o.CrashPoints == AllCrashPoints {
		return o.Record
	}
	return o.CrashPoints / recordingShare
}

// A schedule with Options.CrashPoints has one of these faults.
const (
	CrashPointFault = "power_cut" // its points include those of KillPointFault
	KillPointFault  = "kill"
	ErrorPointFault = "disk_error"
	fullPointFault  = "disk_full"
)

func (s Schedule) checkCrashPoints(nodes int) error {
	faults := s.Faults()
	hasPoints := len(faults) == 1 && slices.Contains([]string{CrashPointFault, KillPointFault, ErrorPointFault, fullPointFault}, faults[0].Spec.Name)
	if s.CrashPoints > 0 && (!hasPoints || s.IsTimed() || nodes != 1) {
		return s.problem("crash_points needs one node and one power cut, kill, disk error or full disk without times, " +
			"as in power_cut(torn=true) with(nodes=1,crash_points=30s)")
	}
	return nil
}
