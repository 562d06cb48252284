package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"runtime"
	"slices"
	"sort"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/reproducer"
)

// OpenReproducer returns the failure that a file describes. The user's request may replace the system, its program and its settings,
// and name plug-ins, fault files and an output folder.
func OpenReproducer(ctx context.Context, base runner.Registry, path string, user Request) (*Failure, error) {
	file, err := reproducer.Read(path)
	if err != nil {
		return nil, &InputError{err}
	}
	files := locator{file: file}
	q := files.request(user)
	if files.err != nil {
		return nil, &InputError{files.err}
	}
	planWith := func(before []string) (*Plan, error) {
		q.Faults = each.Unique(append([]string{file.Schedule}, before...))
		return newPlan(ctx, base, q, catalog.Discover)
	}
	p, err := planWith(file.Before)
	if err != nil {
		key, cause := firstInvalidSchedule(file.Before, planWith, err)
		return nil, joined.Map(cause, func(one error) error { return locateInReproducer(file, user, key, one) })
	}
	if user.System == "" && p.Service.Name != file.System.Name {
		return nil, inputError("%s describes %s, but the reproducer is about %s: name its description with --system", q.System, p.Service.Name, file.System.Name)
	}
	if err := checkProgramFlag(p.Plan, user); err != nil {
		return nil, err
	}
	p.Warnings = append(p.Warnings, files.warnings...)
	p.Dir = homeOf(file, filepath.Dir(p.Dir), user)
	f := &Failure{Plan: p}
	err = f.adopt(file)
	f.Original = f.Best
	return f, err
}

// firstInvalidSchedule returns the key of the first schedule with which planning fails, and that error. It bisects, because the
// error of the whole plan does not name its schedule.
func firstInvalidSchedule(before []string, planWith func(before []string) (*Plan, error), wholeErr error) (key string, cause error) {
	cause = wholeErr
	length := sort.Search(len(before), func(length int) bool {
		_, err := planWith(before[:length])
		if err != nil {
			cause = err
		}
		return err != nil
	})
	if length == 0 {
		return "schedule", cause
	}
	return fmt.Sprintf("before[%d]", length-1), cause
}

// homeOf returns the folder that holds the replays and trials of a reproducer: its campaign, or else the output folder.
func homeOf(file reproducer.File, out string, user Request) string {
	dir := filepath.Dir(filepath.Dir(file.Path))
	if user.Out == "" && reports.ReadCampaign(dir, &struct{}{}) == nil {
		return dir
	}
	return out
}

// requestOf returns a request with the settings of a reproducer.
func requestOf(s reproducer.Settings) Request {
	q := Request{
		Nodes: s.Nodes, Quorum: s.Quorum, Workload: s.Workload, Writes: s.Writes, Concurrency: s.Concurrency,
		ProbeRate: s.ProbeRate, Threshold: s.Threshold, QuorumTimeout: s.QuorumTimeout, SettleTimeout: s.SettleTimeout,
		Isolation: s.Isolation, Lab: s.Lab, Parallel: min(cmp.Or(s.Parallel, 1), runtime.NumCPU()),
	}
	if s.Rate != nil {
		q.Rate = *s.Rate
		q.Explicit = append(q.Explicit, "rate")
	}
	if s.MaxRecovery != nil {
		q.MaxRecovery = *s.MaxRecovery
		q.Explicit = append(q.Explicit, "max-recovery")
	}
	if s.Guarantees != "" {
		q.Guarantees = strings.Split(s.Guarantees, ",")
	}
	return q
}

// caseOf returns the case of a reproducer for the system of a plan.
func caseOf(file reproducer.File, p *runner.Plan) (reproducer.Case, error) {
	c, err := file.Case(p.Registry.Faults, defaultSettings(p.Service, requestOf(file.Settings)))
	return withStoredRoles(file, c), err
}

// locator finds the files of a reproducer on this host.
type locator struct {
	file     reproducer.File
	warnings []error
	err      error // about the first one that is missing
}

func (l *locator) request(user Request) Request {
	s := l.file.System
	q := requestOf(l.file.Settings)
	q.Plugins = user.Plugins
	q.Lab = cmp.Or(user.Lab, q.Lab)
	q.Allow = user.Allow // a reproducer comes from others, and so allows nothing
	q.Out = user.Out
	q.Seed = user.Seed
	q.System = cmp.Or(l.find(user.System, s.Description, "description", "system"), s.Name)
	q.Program = l.find(user.Program, s.Program, "program", "bin")
	q.NextProgram = cmp.Or(l.find(user.NextProgram, s.NextProgram, "next_program", "bin-next"), s.NextImage)
	q.FaultFiles = user.FaultFiles
	if len(user.FaultFiles) == 0 {
		for _, r := range s.FaultFiles {
			q.FaultFiles = append(q.FaultFiles, l.find("", r, "fault_files", "fault-file"))
		}
	}
	q.Set = l.set(q.System, user.Set)
	return q
}

// find returns the file that the user has given, or else that of a reference, which may be empty.
func (l *locator) find(given string, r reproducer.Reference, key, flag string) string {
	if given != "" || r.Path == "" {
		return given
	}
	path, isFound := l.file.Locate(r)
	if !isFound {
		l.fail(key, fmt.Errorf("cannot find %s from the folder of the reproducer, the current one, or those above: name it with --%s", r.Path, flag))
	} else if r.SHA256 != "" && reproducer.Hash(path) != r.SHA256 {
		l.warnings = append(l.warnings, fmt.Errorf("%s has changed since the failure: its current version runs", path))
	}
	return path
}

func (l *locator) fail(key string, err error) {
	l.err = cmp.Or(l.err, l.file.ErrorAt("system."+key, err))
}

func (l *locator) set(system string, given map[string]string) map[string]string {
	s := l.file.System
	set := map[string]string{}
	maps.Copy(set, s.Set)
	for name, path := range s.SetPaths {
		set[name], _ = filepath.Abs(filepath.Join(filepath.Dir(system), path)) // the description is then unreadable, too
	}
	for _, name := range s.Withheld {
		_, isGiven := given[name]
		value, err := secret.Source{Name: name}.Read()
		if err == nil {
			set[name] = value
		} else if !isGiven {
			l.fail("withheld", fmt.Errorf("the value of %s is not in the file: give it with --set %[1]s=VALUE", name))
		}
	}
	l.warnings = append(l.warnings, dropRemovedVars(system, set)...)
	maps.Copy(set, given)
	return set
}

// dropRemovedVars removes the stored settings that a description no longer has, because a fix may take the harmful one away.
func dropRemovedVars(system string, set map[string]string) (warnings []error) {
	current, isDescribed := catalog.VarsOf(system, set)
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if isDescribed && !slices.Contains(current, name) {
			delete(set, name)
			warnings = append(warnings, fmt.Errorf("%s no longer has the var %s, which was set for the failure", system, name))
		}
	}
	return warnings
}

// locateInReproducer gives an error about a setting of a reproducer its line and column.
func locateInReproducer(file reproducer.File, user Request, scheduleKey string, err error) error {
	flag, problem, _ := strings.Cut(err.Error(), ": ")
	flag, isFlag := strings.CutPrefix(flag, "--")
	key := "settings." + strings.ReplaceAll(flag, "-", "_")
	switch {
	case is[*fault.UnknownFaultError](err), is[*fault.SyntaxError](err), is[*fault.ParameterError](err), is[*fault.ScheduleError](err):
		return file.ErrorAt(scheduleKey, err)
	case !isFlag && user.System == "" && file.System.Description.Path == "" && is[*InputError](err):
		return &InputError{file.ErrorAt("system.name", err)}
	case flag == "fault":
		key = scheduleKey
	case flag == "set" && len(user.Set) == 0:
		key = "system.set"
	}
	if !isFlag || !file.Has(key) {
		return err
	}
	return &InputError{file.ErrorAt(key, errors.New(problem))}
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
