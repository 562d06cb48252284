package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/race"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

// maxRegressions bounds the files of one folder, all of which are stored with each campaign.
const maxRegressions = 1000

// addRegressions gives a campaign the reproducers of its system. They bring their schedules and sizes. The campaign keeps its own
// program, settings and guarantees, because its verdict is about those.
func addRegressions(ctx context.Context, p *Plan, namesFaults bool) error {
	folder := p.Service.Regressions
	if folder == "" {
		return nil
	}
	paths, err := reproducer.List(folder)
	if namesFaults { // the user wants only those faults, so no problem with the folder may stop them
		for _, path := range paths[:min(len(paths), maxRegressions)] {
			file, _ := reproducer.Read(path)
			task := leftOut(file, "the faults are named with --fault")
			task.Name, _ = filepath.Rel(folder, path) // it is below
			p.Regressions = append(p.Regressions, task)
		}
		return nil
	}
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
		task, err := regressionTask(ctx, file, p)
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
	p.NameCheckers() // a reproducer may have another workload
	return nil
}

// regressionTask returns an error for a damaged file. One that does not suit the system, the lab or this host gets a task that is skipped.
func regressionTask(ctx context.Context, file reproducer.File, p *Plan) (repeat.Task, error) {
	c, err := caseOf(file, p.Plan)
	if is[*fault.SyntaxError](err) || is[*fault.ScheduleError](err) {
		return repeat.Task{}, err
	}
	if err != nil { // such as a fault of a missing plug-in, or a role that the description no longer has
		return cannotRun(file, errors.Unwrap(err)), nil
	}
	cluster := append(slices.Clone(c.Before), c)
	if slices.ContainsFunc(cluster, func(one reproducer.Case) bool { return hasAny(one.Schedule(), p.without) }) {
		return leftOut(file, "it needs a fault that --without leaves out"), nil
	}
	if !p.Place.IsDisposable() {
		return cannotRun(file, errors.New("an existing service gets no regression tests: use chaosctl replay, and remove the key regressions")), nil
	}
	if c.Nodes == p.Nodes && file.Settings.Quorum == 0 {
		c.Quorum = p.Quorum
	}
	isShared := isAtRequest(c, p.Plan)
	if isShared {
		c = c.WithHits(file.Rate().Hits())
	}
	task, err := taskOf(file, c, p.Plan)
	for _, one := range cluster {
		if err == nil {
			err = one.Schedule().Preflight(ctx, p.Place.Host)
		}
	}
	if err != nil {
		return cannotRun(file, err), nil
	}
	task.IsAtRequest = isShared
	addReadings(&task, file, c, p, 1)
	return task, nil
}

// isAtRequest reports whether a case suits any cluster of a plan, and each of its faults hits a request of an operation that runs alone.
// That includes the cycles before it, apart from those without a fault, such as the survey.
func isAtRequest(c reproducer.Case, p *runner.Plan) bool {
	hasLoad := func(r schedule.Round) bool { return r.Operation() == "" }
	lacksAim := func(f fault.Fault) bool { return f.Param("request") == "" && f.Spec.Name != race.Name }
	hasOtherFault := func(one reproducer.Case) bool {
		hasFaults := len(one.Faults()) > 0
		return hasFaults && (one.Burst == 0 || slices.ContainsFunc(one.Rounds, hasLoad) || slices.ContainsFunc(one.Faults(), lacksAim))
	}
	suitsCluster := c.Nodes == p.Nodes && c.Quorum == p.Quorum && p.Place.IsDisposable()
	return suitsCluster && len(c.Faults()) > 0 && !hasOtherFault(c) && !slices.ContainsFunc(c.Before, hasOtherFault)
}

// leftOut returns the task of a regression test that the user does not want.
func leftOut(file reproducer.File, reason string) repeat.Task {
	result := &metrics.Repetition{Outcome: metrics.NotRun, Reason: "not run: " + reason}
	return repeat.Task{Signature: file.Signature, Rate: file.Rate(), Skipped: result}
}

// cannotRun returns the task of a regression test whose absence makes the campaign inconclusive.
func cannotRun(file reproducer.File, cause error) repeat.Task {
	task := leftOut(file, cause.Error())
	task.Skipped.Inconclusive = true
	return task
}

// taskOf returns the task that looks for the failure of a file with a case, or why that does not suit a plan.
func taskOf(file reproducer.File, c reproducer.Case, p *runner.Plan) (repeat.Task, error) {
	task, err := c.Task(p.Registry.Faults, p.Settings)
	if err != nil {
		return task, err
	}
	task.Signature = file.Signature
	task.Scope = file.ID().Scope
	task.Checker = file.Checker
	task.Claim.Guarantees = file.Promised.Guarantees
	task.Rate = file.Rate()
	task.AcceptsWeakened = file.Weakened
	task.CutOn = file.CutOn
	if len(file.CutOn) == 0 { // the key is optional
		task.CutOn = []string{history.DriveDisk}
	}
	named := p.Campaign
	named.Faults = each.Unique(append([]string{task.Schedule}, task.Before...))
	// These belong to the campaign's own faults and workload.
	named.StopWhen = ""
	named.SeedLoss = false
	named.Isolation = ""
	_, err = runner.NewPlan(p.Registry, named)
	return task, cmp.Or(err, checkObservable(p, file.Checker, c.Nodes))
}
