// Package crashcommand interrupts a command at each call that changes a file, and judges what is left.
//
// Undisturbed runs in a copy of the user's folder give the calls, and the new content of each file. Each crash point then restores the
// copy, and runs the command with one fault. The hook on calls and the disk model are those of services.
package crashcommand

import (
	"bytes"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/confine"
	"chaosctl/internal/sys/each"
	"chaosctl/reports"
	"chaosctl/runner/event"
)

// The faults.
const (
	CtrlC    = "ctrl_c"
	Kill     = "kill"
	DiskFull = "disk_full"
	PowerCut = "power_cut"
)

// Faults returns all faults, the mildest first.
func Faults() []string { return []string{CtrlC, Kill, DiskFull, PowerCut} }

// SucceededVariable is 1 for a check if the command had reported success, and otherwise 0.
const SucceededVariable = "CHAOS_SUCCEEDED"

// Limits of a task that sets none.
const (
	DefaultTimeout = 30 * time.Second
	// SampleTime ends a sweep that has its verdict: a point has not passed, or only repetitions of calls are left.
	SampleTime = 20 * time.Second
	MaxTime    = 5 * time.Minute
)

// Settings say what to test. A report stores them for a replay.
type Settings struct {
	Command []string `json:"command"`
	Check   string   `json:"check,omitempty"`
	// Source is the user's folder without links. Alias is its path in the user's shell.
	Source       string        `json:"source"`
	Alias        string        `json:"source_alias,omitempty"`
	Allowed      []string      `json:"allowed,omitempty"`
	Faults       []string      `json:"faults"`
	TearsAppends bool          `json:"tears_appends"`
	Seed         cycle.Seed    `json:"seed"`
	Timeout      time.Duration `json:"timeout_ns,omitempty"`
	For          time.Duration `json:"for_ns,omitempty"`
}

// CommandLine returns the command for a shell.
func (s Settings) CommandLine() string {
	return strings.Join(each.Map(s.Command, reports.ShellQuote), " ")
}

// Task is one sweep.
type Task struct {
	Settings
	Env      []string
	Input    []byte
	Dir      string // of the results
	TempDir  string // for the copy
	Point    int    // the only one to check; 0 for all
	FailFast bool
	// Suspects are the calls at which an earlier sweep has failed. They come first.
	Suspects []Address
}

const programName = "sweep-command"

// Programs returns the child processes that Run needs.
func Programs() []cluster.Program {
	return []cluster.Program{confine.Launcher(), child.Task(programName, serve)}
}

// Progress counts the points of a running sweep.
type Progress struct{ Checked, Total int }

// update is a message of the child. The last one has the report.
type update struct {
	Progress
	Report *Report
}

// Run sweeps in a child process, whose janitor removes the copy and the command's processes even after SIGKILL. After the end of ctx, it
// returns the result so far.
func Run(ctx context.Context, executable string, t Task, progress func(Progress)) (*Report, error) {
	var encoded bytes.Buffer // JSON would damage arguments that are not UTF-8
	if err := gob.NewEncoder(&encoded).Encode(t); err != nil {
		return nil, err
	}
	options := child.Options{Executable: executable, Program: programName, Marked: true, Stop: ctx.Done(), TempDir: t.TempDir}
	process, err := child.Start(context.WithoutCancel(ctx), options, encoded.Bytes())
	if err != nil {
		return nil, err
	}
	var last update
	var decodeErr error
	err = process.Events(func(e event.Event) {
		decodeErr = errors.Join(decodeErr, json.Unmarshal(e.Step, &last))
		if last.Report == nil {
			progress(last.Progress)
		}
	})
	if err == nil && last.Report == nil {
		err = errors.New("the sweep has ended without a result")
	}
	return last.Report, errors.Join(err, decodeErr)
}

func serve(ctx context.Context, encoded []byte, parent *child.Parent) error {
	var t Task
	if err := gob.NewDecoder(bytes.NewReader(encoded)).Decode(&t); err != nil {
		return err
	}
	report := &Report{Settings: t.Settings, Dir: t.Dir, StartedAt: time.Now().UTC(), Points: []Point{}}
	space, err := newWorkspace(t)
	if err != nil {
		return err
	}
	defer space.supervisor.Close()
	s := sweep{task: t, space: space, report: report, progress: func(p Progress) error {
		return parent.EmitStep(event.StepFinished, update{Progress: p})
	}}
	if err := s.run(ctx); ctx.Err() != nil {
		report.doubt("the sweep was interrupted")
	} else if err != nil {
		report.doubt("%v", err)
	}
	report.conclude()
	return parent.EmitStep(event.StepFinished, update{Report: report})
}
