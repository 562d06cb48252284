package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
)

// replaysFolder is not beside the campaigns, of which the last one is monitored.
const replaysFolder = "replays"

// replayed says what a replay runs.
type replayed struct {
	program string // for people
	file    string // the path of its reproducer, if it has one
	folder  string // that has the reproducers of a ReplayGroup

	failed map[*repeat.Task]reproducer.System // only for tasks that come from a reproducer
}

// ReplayCampaign returns a plan that runs a cycle of a stored campaign again. If that has failed, the plan goes on until it knows whether
// the failure is fixed. The user's request may replace the system, its program and its settings, and limit the cycles and the time.
func ReplayCampaign(base runner.Registry, stored *Plan, s Selection, user Request) (*Plan, error) {
	f, s, err := failureToReplay(stored, s)
	if err != nil {
		return nil, err
	}
	once, err := stored.Replay(s.Fault, s.Cycle)
	if err != nil {
		return nil, err
	}
	p, err := withChanges(base, once, user)
	if err != nil {
		return nil, err
	}
	p.replayed.program = describeProgram(p)
	if user.System == "" && p.Definition != "" {
		p.replayed.program += ", as the campaign has stored it"
		p.Warnings = append(p.Warnings, checkDescription(stored, user.Set)...)
	}
	if f == nil {
		return p, repeatPassed(p, user)
	}
	changes := changesSince(stored, p)
	if len(changes) > 0 {
		p.replayed.program += "; changed since the failure: " + strings.Join(changes[:min(len(changes), metrics.MaxKeys)], ", ")
	}
	f.Best.Case = f.Best.WithRoles(stored.Service.Roles)
	if f.Best.Quorum == stored.Quorum && f.Best.Nodes == stored.Nodes { // another description may have other numbers
		f.Best.Quorum = p.Quorum
		f.Best.Nodes = p.Nodes
	}
	opening := p.Cycles
	if err := f.repeatIn(p, user); err != nil {
		return nil, err
	}
	isOutOfSight := !p.Place.IsDisposable() || len(p.Hosts) > 0 && !filepath.IsAbs(p.Binary) || user.System != "" && len(p.Service.Images) > 0
	p.Repeat.Opening = opening
	p.Repeat.IsUnchanged = len(changes) == 0 && !isOutOfSight
	if !isOutOfSight && hasOnlyJudgingChanged(stored, p) {
		p.Repeat.Weakening = cmp.Or(p.Repeat.Weakening, onlyJudgingChanged)
	}
	return p, nil
}

// failureToReplay returns no failure if the cycle did not fail. It completes a selection without a cycle.
func failureToReplay(stored *Plan, s Selection) (*Failure, Selection, error) {
	exact := s
	switch {
	case s.Cycle == 0:
	case stored.Search != nil || stored.Repeat != nil || isGenerated(stored.Dir, s.Cycle): // the number is unique
		exact.Fault = ""
	default:
		i, err := stored.findSchedule(s.Fault)
		if err != nil {
			return nil, s, err
		}
		exact.Fault = stored.Schedules[i].String()
	}
	f, err := FindFailure(stored, exact)
	switch {
	case errors.Is(err, ErrNoFailure) && s.Cycle == 0:
		return nil, s, inputError("--cycle: no cycle has failed, so name the one to replay")
	case errors.Is(err, ErrNoFailure):
		return nil, s, nil
	case err != nil:
		return nil, s, err
	}
	return f, Selection{Fault: f.record.FaultSpec, Cycle: f.record.Cycle}, nil
}

// repeatPassed lets a replay of a cycle without a failure run as often as the user asks for.
func repeatPassed(p *Plan, user Request) error {
	p.Cycles *= or(user, "cycles", user.Cycles, 1)
	p.For = cmp.Or(user.For, p.For)
	_, err := runner.NewPlan(p.Registry, p.Campaign)
	return err
}

// Replay returns a plan that repeats the case of a reproducer until it knows whether the failure is fixed.
func (f *Failure) Replay(user Request) (*Plan, error) {
	p := *f.Plan
	p.Plan = new(*f.Plan.Plan)
	p.ID = "replay-" + time.Now().UTC().Format(folderTime)
	p.Dir = filepath.Join(f.Plan.Dir, replaysFolder, p.ID)
	p.replayed.program = describeProgram(&p)
	err := f.repeatIn(&p, user)
	p.replayed.failed = map[*repeat.Task]reproducer.System{p.Repeat: f.File.System}
	return &p, err
}

// repeatIn makes a plan look for the failure.
func (f *Failure) repeatIn(p *Plan, user Request) error {
	c := f.Best.Case
	isForced := isAtRequest(c, p.Plan) && !p.OnlyRegressions // an operation that runs alone leaves little to chance
	if isForced {
		c = c.WithHits(f.File.Rate().Hits())
	}
	task, err := taskOf(f.File, c, p.Plan)
	if err != nil {
		return err
	}
	task.IsAtRequest = isForced
	// A regression test lacks these, because a project may later drop an operation or allow more time.
	task.Claim = f.File.Promised
	task.Weakening = task.Claim.Weakening(f.Best.Quorum, p.MaxRecovery)
	task.MinPasses = repeat.MinReplayPasses
	task.MinPasses = min(task.MinPasses, task.Needed())
	task.MaxTries = user.Cycles
	if p.Place.IsDisposable() {
		task.Variations = variationsOf(f.File, f.Best.Variations(p.Registry.Faults, string(f.File.Request)), task, p.Plan)
		addReadings(&task, f.File, f.Best.Case, p, task.Needed())
	} else {
		task.MaxTries = max(user.Cycles, 1)
	}
	if _, err := os.Stat(f.File.Path); err == nil {
		p.replayed.file = f.File.Path
	}
	p.For = or(user, "for", user.For, runner.DefaultFor)
	if user.For == 0 && user.Cycles > 0 {
		p.For = runner.MaxFor
	}
	p.Parallel = f.Plan.Parallel
	avoidCollisions(p.Plan)
	p.Elastic = p.Parallel > 1 && user.Parallel == 0 && p.Place.IsDisposable() && len(p.Hosts) == 0
	p.Parallel = or(user, "parallel", user.Parallel, p.Parallel)
	p.Cycles = or(user, "cycles", user.Cycles, 1)
	p.Repeat = &task
	if _, err := runner.NewPlan(p.Registry, p.Campaign); err != nil {
		return err
	}
	p.Cycles = runner.MaxCycles // the task counts them
	p.FailFast = false
	// A loss may be out of sight of another description, or the program may have moved its data.
	p.ControlsLoss = f.File.Disk != "" && p.Definition != ""
	p.Known = f.otherKnown(p.Known)
	return nil
}

// otherKnown returns the known failures without this one.
func (f *Failure) otherKnown(known []metrics.KnownFailure) []metrics.KnownFailure {
	return slices.DeleteFunc(slices.Clone(known), func(k metrics.KnownFailure) bool { return k.ID().Is(f.File.ID(), failure.AtOneRequest) })
}

// describeProgram leaves out the values of settings, because other users read the summary.
func describeProgram(p *Plan) string {
	text := p.Service.Name
	if p.Definition != "" {
		text = descriptionPath(p)
	} else if p.Service.Program != "" {
		text = p.Binary
	}
	for _, name := range slices.Sorted(maps.Keys(p.Set)) {
		text += " --set " + name + "=..."
	}
	return text
}

// checkDescription warns if the file no longer has the description that a campaign has stored.
func checkDescription(stored *Plan, set map[string]string) []error {
	path := descriptionPath(stored)
	current, err := catalog.SelectWith(path, secret.Values(stored.SetWithSecrets()).With(set))
	if err == nil && current.Definition == stored.Definition && current.Compose == stored.Compose {
		return nil
	}
	if text, _ := os.ReadFile(path); string(text) == stored.Definition && stored.Compose == "" { // the preflight names a missing env_file
		return nil
	}
	return []error{fmt.Errorf("the description has changed since the campaign, which replays its stored copy: to test the change, add --system %s", path)}
}
