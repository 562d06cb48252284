// Package runner runs campaigns of built-in faults, systems and workloads, without storing them.
//
// Deprecated: Use chaos.Run, which also runs the faults, systems and workloads of users.
package runner

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"chaosctl/cluster/systems"
	"chaosctl/faults"
	"chaosctl/internal/cluster/sandboxlab"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/catalog"
	enginecycle "chaosctl/internal/runner/cycle"
	"chaosctl/runner/cycle"
)

// Campaign holds all settings of a run. It is stored, sent to the shards, and can be run again.
type Campaign struct {
	ID       string            `json:"id"`
	Faults   []faults.Schedule `json:"faults"`
	First    int               `json:"first"`         // number of the first cycle
	Cycles   int               `json:"cycles"`        // per fault, or of all faults with a time limit
	For      time.Duration     `json:"for,omitempty"` // time limit, within which cycles with new outcomes are preferred; 0 for none
	Parallel int               `json:"parallel"`
	systems.Selection
	Binary string `json:"binary"` // the program of the system, an absolute path
	cycle.Settings
	FailFast bool     `json:"fail_fast"`
	StopWhen string   `json:"stop_when,omitempty"` // see metrics.ParseSequentialTest; empty runs every cycle
	Gates    []string `json:"gates,omitempty"`     // see metrics.ParseGate
	SeedLoss bool     `json:"seed_loss"`           // first check that the checkers find a loss
	Attempt  int      `json:"attempt,omitempty"`   // first attempt of each cycle, for a replay; 0 is 1
	Dir      string   `json:"-"`                   // the campaign's own folder, an absolute path
}

// Defaults of a campaign.
const (
	DefaultFor           = runner.DefaultFor
	DefaultCycles        = runner.DefaultCycles
	DefaultWrites        = runner.DefaultWrites
	DefaultConcurrency   = runner.DefaultConcurrency
	DefaultParallel      = runner.DefaultParallel
	DefaultNodes         = runner.DefaultNodes
	DefaultQuorum        = runner.DefaultQuorum
	DefaultQuorumTimeout = runner.DefaultQuorumTimeout
	DefaultSettleTimeout = runner.DefaultSettleTimeout
	DefaultMaxRecovery   = runner.DefaultMaxRecovery
	DefaultThreshold     = runner.DefaultThreshold
)

// Limits of a campaign, which catch typing errors.
const (
	MaxCycles      = runner.MaxCycles
	MaxFor         = runner.MaxFor
	MaxNodes       = 9 // keeps its released value; a campaign accepts up to 32
	MaxConcurrency = runner.MaxConcurrency
)

// FieldError reports one invalid field of a campaign.
type FieldError = runner.FieldError

// BinaryError reports that the server under test cannot be run.
type BinaryError = runner.BinaryError

// Host is a faults.Host for this machine.
type Host = sandboxlab.Host

// Validate returns every error of the campaign, joined: *FieldError values and those of faults.
func (c Campaign) Validate() error {
	_, err := c.plan()
	return err
}

func (c Campaign) plan() (*runner.Plan, error) {
	var errs []error
	for _, s := range c.Faults {
		if parsed, err := faults.ParseSchedule(textOf(s)); err == nil && !slices.EqualFunc(s.Faults(), parsed.Faults(), isSameFault) {
			errs = append(errs, &FieldError{Field: "fault", Problem: fmt.Sprintf("%v is not built in: add it to a chaos.Registry, and use chaos.Run", s)})
		}
	}
	p, err := catalog.Plan(catalog.Builtin(), c.settings())
	return p, errors.Join(append(errs, err)...)
}

// isSameFault finds injectors that the caller has replaced. A shard gets only the text of a fault.
func isSameFault(a, b faults.Fault) bool {
	return reflect.TypeOf(a.Injector) == reflect.TypeOf(b.Injector) && a.String() == b.String()
}

func textOf(s faults.Schedule) string {
	text, _ := s.MarshalText() // it never fails
	if len(text) == 0 {
		return s.String()
	}
	return string(text)
}

func (c Campaign) settings() runner.Campaign {
	converted := runner.Campaign{
		ID: c.ID, Selection: runner.Selection(c.Selection), Binary: c.Binary, Settings: enginecycle.Settings(c.Settings), Dir: c.Dir,
		Course: runner.Course{
			First: c.First, Cycles: c.Cycles, For: c.For, Parallel: c.Parallel, Attempt: c.Attempt,
			FailFast: c.FailFast, StopWhen: c.StopWhen, Gates: c.Gates, SeedLoss: c.SeedLoss,
		},
	}
	for _, s := range c.Faults {
		converted.Faults = append(converted.Faults, textOf(s))
	}
	return converted
}
