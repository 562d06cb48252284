package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/repeat"
	"chaosctl/internal/runner/reproducer"
	"chaosctl/metrics"
)

// maxRegressions bounds the files of one folder, all of which are stored with each campaign.
const maxRegressions = 1000

// addRegressions gives a search the reproducers of its system. They bring their schedules and sizes. The search keeps its own program,
// settings and promises, because its verdict is about those.
func addRegressions(ctx context.Context, p *Plan) error {
	folder := p.Service.Regressions
	if folder == "" || p.Search == nil || p.Place.Attached > 0 {
		return nil
	}
	paths, err := reproducer.List(folder)
	if err != nil {
		return inputError("regressions: %w", err)
	}
	if len(paths) > maxRegressions {
		return inputError("regressions: %s has more than the limit of %d reproducers", folder, maxRegressions)
	}
	for _, path := range paths {
		file, err := reproducer.Read(path)
		if err != nil {
			return &InputError{err}
		}
		task, err := regressionTask(ctx, file, p.Plan)
		if err != nil {
			return err
		}
		task.Name, _ = filepath.Rel(folder, path) // it is below
		p.Regressions = append(p.Regressions, task)
		for _, name := range slices.Sorted(maps.Keys(file.System.Set)) {
			if _, isSet := p.Set[name]; !isSet {
				p.Warnings = append(p.Warnings, fmt.Errorf("%s failed with --set %s=%s, but runs with the default", task.Name, name, file.System.Set[name]))
			}
		}
	}
	return nil
}

// regressionTask returns an error for a damaged file. One that no longer suits the system or this host gets a task that is skipped.
func regressionTask(ctx context.Context, file reproducer.File, p *runner.Plan) (repeat.Task, error) {
	skipped := func(outcome metrics.Recurrence, reason string) (repeat.Task, error) {
		return repeat.Task{Signature: file.Signature, Rate: file.Rate(), Skipped: &metrics.Repetition{Outcome: outcome, Reason: reason}}, nil
	}
	c, err := caseOf(file, p)
	if is[*fault.SyntaxError](err) || is[*fault.ScheduleError](err) {
		return repeat.Task{}, err
	}
	if err != nil { // such as an action or a role that the description no longer has
		return skipped(metrics.Stale, "stale: "+errors.Unwrap(err).Error())
	}
	if c.Nodes == p.Nodes && file.Settings.Quorum == 0 {
		c.Quorum = p.Quorum
	}
	task, err := taskOf(file, c, p)
	if is[*fault.UnsupportedError](err) || is[*lab.UnavailableError](err) {
		return skipped(metrics.NotRun, "not run: "+err.Error())
	}
	if err != nil {
		return skipped(metrics.Stale, "stale: "+err.Error())
	}
	for _, one := range append(slices.Clone(c.Before), c) {
		if err := one.Schedule().Preflight(ctx, p.Place.Host); err != nil {
			return skipped(metrics.NotRun, "not run: "+err.Error())
		}
		if slices.ContainsFunc(one.Faults(), func(f fault.Fault) bool { return needsAny(f.Brief(), p.Search.Without) }) {
			return skipped(metrics.NotRun, "not run: it needs a fault that --without leaves out")
		}
	}
	return task, nil
}

// taskOf returns the task that looks for the failure of a file with a case, or why that does not suit a plan.
func taskOf(file reproducer.File, c reproducer.Case, p *runner.Plan) (repeat.Task, error) {
	task, err := c.Task(p.Registry.Faults, p.Settings)
	if err != nil {
		return task, err
	}
	task.Signature = file.Signature
	task.Checker = file.Checker
	task.Rate = file.Rate()
	task.AcceptsWeakened = file.Weakened
	named := p.Campaign
	named.Faults = distinct(append([]string{task.Schedule}, task.Before...))
	named.StopWhen = ""
	_, err = runner.NewPlan(p.Registry, named)
	return task, cmp.Or(err, checkObservable(p, file.Checker, c.Nodes))
}
