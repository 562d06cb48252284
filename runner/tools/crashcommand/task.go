// Package crashcommand interrupts a command at each call that changes a file, and judges what is left. With a cluster, it
// interrupts the command at each commit instead, and judges the database: see subject.
//
// Undisturbed runs give the calls, and the new content of each file. They run on an overlay of the user's files, or else in a copy. Each
// crash point then discards all changes, and runs the command with one fault. The hook on calls and the disk model are those of services.
package crashcommand

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/process/child"
	"chaosctl/internal/files/private"
	"chaosctl/internal/files/workcopy"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/linux/overlay"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/journal"
	"chaosctl/runner/tools/up"
)

// The faults.
const (
	ctrlC     = crashplan.CtrlC
	kill      = crashplan.Kill
	DiskFull  = crashplan.DiskFull
	diskError = crashplan.DiskError
	powerCut  = crashplan.PowerCut

	lostConnection = crashplan.LostConnection
	serverError    = crashplan.ServerError
)

// SucceededVariable is 1 for a check if the command had reported success, and otherwise 0.
const SucceededVariable = "CHAOS_SUCCEEDED"

// Limits of a task that sets none.
const (
	DefaultTimeout = 30 * time.Second
	// sampleTime ends a sweep that has its verdict: a point has not passed, or only repetitions of calls are left.
	sampleTime = 20 * time.Second
	maxTime    = 5 * time.Minute
)

// Settings say what to test. A report stores them for a replay.
type Settings struct {
	Command []string `json:"command"`
	Check   string   `json:"check,omitempty"`
	// System is the description of the cluster whose database is judged in place of the files. Set has its settings, apart from secrets.
	System string            `json:"system,omitempty"`
	Set    map[string]string `json:"set,omitempty"`
	// Source is the user's folder without links. Alias is its path in the user's shell.
	Source         string                 `json:"source"`
	Alias          string                 `json:"source_alias,omitempty"`
	Allowed        []string               `json:"allowed,omitempty"`
	AllowedServers []string               `json:"allowed_servers,omitempty"`
	Ignored        []string               `json:"ignored,omitempty"` // patterns
	Known          []metrics.KnownFailure `json:"known,omitempty"`
	NoOverlay      bool                   `json:"no_overlay,omitempty"`
	Faults         []string               `json:"faults"`
	TearsAppends   bool                   `json:"tears_appends"`
	Seed           cycle.Seed             `json:"seed"`
	Timeout        time.Duration          `json:"timeout_ns,omitempty"`
	For            time.Duration          `json:"for_ns,omitempty"`
	// Credentials name the placeholders in Command, Check and Set.
	Credentials secret.Sources `json:"credentials,omitempty"`
}

// AllFaults returns those that suit the kind of sweep, in the order of a result. For files, the mildest comes first.
func (s Settings) AllFaults() []string {
	if s.System != "" {
		return []string{kill, lostConnection, serverError}
	}
	return []string{ctrlC, kill, DiskFull, diskError, powerCut}
}

// CommandLine returns the command for a shell.
func (s Settings) CommandLine() string {
	return strings.Join(each.Map(s.Command, reports.ShellQuote), " ")
}

// Task is one sweep.
type Task struct {
	Settings
	Cluster  *up.Saved     // of System
	Public   Settings      // without credentials
	Secrets  secret.Values // of System
	Searched []string      // the credentials that the command may print
	Env      userenv.Environment
	Input    []byte
	Dir      string // of the results
	TempDir  string // for the copy, or the layers of the overlay
	Point    int    // the only one to check; 0 for all
	FailFast bool
	// Suspects are the calls at which an earlier sweep has failed. They come first.
	Suspects []Address
	// WhyNoOverlay is set by Run if the host has none.
	WhyNoOverlay string
}

// selected returns the points that are to be checked.
func (t Task) selected(points []candidate) []candidate {
	return slices.DeleteFunc(points, func(c candidate) bool {
		return !slices.Contains(t.Faults, c.fault) || t.Point != 0 && t.Point != c.number
	})
}

// usersTemp returns the folder in which the command would keep its temporary files.
func (t Task) usersTemp() string {
	if dir := t.Env.Get("TMPDIR"); filepath.IsAbs(dir) {
		return Resolve(dir)
	}
	return Resolve("/tmp")
}

const programName = "sweep-command"

// Programs returns the child processes that Run needs.
func Programs() []cluster.Program {
	return []cluster.Program{confine.Launcher(), child.Task(programName, serve)}
}

// Progress counts the points of a running sweep, or names its place.
type Progress struct {
	Checked, Total int
	Place          string // once the sweep has one
}

// The places of a sweep.
const (
	InOverlay = "overlay"
	InCopy    = "copy"
)

// update is a message of the child. The last one has the report, or says why there is no overlay.
type update struct {
	Progress
	Checkpoint *checkpoint
	Report     *Report
	NoOverlay  string
}

// ErrCannotCopy means that a sweep needs a copy, and the user's folder is too large or unreadable.
var ErrCannotCopy = errors.New("cannot copy")

// Run sweeps in a child process, whose janitor removes the command's processes and files even after SIGKILL. After the end of ctx, it
// returns the result so far. So it does with an error, if the child has died.
func Run(ctx context.Context, executable string, t Task, progress func(Progress)) (*Report, error) {
	advice := "run the command in a folder with only the files that it needs"
	if len(t.Input) > 0 { // for a replay
		if err := private.WriteFile(filepath.Join(t.Dir, inputFile), t.Input); err != nil {
			return nil, err
		}
	}
	if !t.NoOverlay {
		last, err := runChild(ctx, executable, t, overlay.Isolate, progress)
		if last.NoOverlay == "" {
			return last.Report, err
		}
		t.WhyNoOverlay = last.NoOverlay
		advice += " (" + last.NoOverlay + ")"
	}
	if _, err := workcopy.List(t.Source, filepath.Dir(t.Dir)); err != nil {
		return nil, fmt.Errorf("%w %s: %w; %s", ErrCannotCopy, t.Source, err, advice)
	}
	last, err := runChild(ctx, executable, t, nil, progress)
	return last.Report, err
}

func runChild(ctx context.Context, executable string, t Task, isolate func(*syscall.SysProcAttr), progress func(Progress)) (last update, err error) {
	var encoded bytes.Buffer // JSON would damage arguments that are not UTF-8
	if err := gob.NewEncoder(&encoded).Encode(t); err != nil {
		return last, err
	}
	writer := journal.New(t.Dir) // the child cannot write it, because its overlay discards all changes
	writer.Append(checkpoint{Report: *t.newReport()})
	options := child.Options{Executable: executable, Program: programName, Marked: true, Stop: ctx.Done(), TempDir: t.TempDir, Isolate: isolate}
	options.HasDeadline = true
	process, err := child.Start(context.WithoutCancel(ctx), options, encoded.Bytes())
	if err != nil {
		return update{NoOverlay: fmt.Sprintf("%v: create a namespace: %v", errNoOverlay, err)}, err
	}
	var decodeErr error
	err = process.Events(func(e event.Event) {
		last = update{}
		decodeErr = errors.Join(decodeErr, json.Unmarshal(e.Step, &last))
		if last.Checkpoint != nil {
			writer.Append(last.Checkpoint)
			progress(last.Progress)
		}
	})
	if errors.Is(err, child.ErrMissedDeadline) {
		err = keepDump(t.Dir, process.Death("the sweep died", err))
	}
	if last.Report == nil {
		err = cmp.Or(err, errors.New("the sweep has ended without a result"))
		if stored, isStored := OpenUnfinished(t.Dir); isStored && stored.Checked > 0 {
			last.Report = stored
		}
	}
	return last, errors.Join(err, decodeErr)
}

// keepDump stores the goroutines of a sweep that has missed its deadline, and returns its error.
func keepDump(dir string, death event.Event) error {
	path := filepath.Join(dir, "goroutines.log")
	if err := private.WriteFile(path, []byte(death.Stderr)); err != nil {
		return fmt.Errorf("%s; its output was not kept: %w", death.Error, err)
	}
	return fmt.Errorf("%s; its output is in %s", death.Error, path)
}

func (t Task) newReport() *Report {
	return &Report{Report: crashplan.NewReport[Point](t.Dir), Settings: t.Public, StartedAt: time.Now().UTC(), Place: InOverlay}
}

func serve(ctx context.Context, encoded []byte, parent *child.Parent) error {
	_, stopHeartbeat := parent.StartHeartbeat() // it needs no limit, because each run of the command has one
	defer stopHeartbeat()
	var t Task
	if err := gob.NewDecoder(bytes.NewReader(encoded)).Decode(&t); err != nil {
		return err
	}
	report := t.newReport()
	space, err := newWorkspace(t)
	if errors.Is(err, errNoOverlay) {
		return parent.EmitStep(event.StepFinished, update{NoOverlay: err.Error()})
	} else if err != nil {
		return err
	}
	defer space.supervisor.Close()
	var steps checkpoints
	s := sweep{task: t, space: space, report: report, progress: func(p Progress) error {
		report.DurationMS = metrics.Milliseconds(time.Since(report.StartedAt))
		return parent.EmitStep(event.StepFinished, update{Progress: p, Checkpoint: steps.next(report)})
	}}
	if t.needsCopy() {
		report.Place = InCopy
	}
	if err := s.progress(Progress{Place: report.Place}); err != nil {
		return err
	}
	var sub subject = &fileSweep{sweep: &s}
	if t.Cluster != nil {
		sub = &databaseSweep{sweep: &s}
	}
	if err := s.run(ctx, sub); ctx.Err() != nil {
		report.doubt("the sweep was interrupted")
	} else if err != nil {
		report.doubt("%v", err)
	}
	if t.needsCopy() && t.Cluster == nil {
		report.note("the command ran in a copy (%s): %s", cmp.Or(t.WhyNoOverlay, "--no-overlay"), copyLimits)
	}
	report.noteConnections(t.Env)
	report.DurationMS = metrics.Milliseconds(time.Since(report.StartedAt))
	report.conclude()
	return parent.EmitStep(event.StepFinished, update{Report: report})
}

func (t Task) needsCopy() bool { return t.NoOverlay || t.WhyNoOverlay != "" }
