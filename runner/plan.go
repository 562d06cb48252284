package runner

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/usage"
	"chaosctl/cluster/system"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
)

// Plan is a campaign whose names are resolved and whose settings are checked.
type Plan struct {
	Campaign
	Registry  Registry
	Schedules []schedule.Schedule // of Campaign.Faults
	Service   system.Kind         // of Campaign.Selection
	Place     lab.Kind            // of Campaign.Lab

	systemSettings map[string]string // Campaign.Set with the defaults
}

// NewPlan returns every error of the campaign, joined: *FieldError values and those of faults. The registry must have the system
// of the campaign.
func NewPlan(r Registry, c Campaign) (*Plan, error) {
	service, serviceErr := r.System(c.System)
	place, placeErr := r.Lab(c.Lab)
	r.Faults = r.FaultsFor(service)
	p := &Plan{Campaign: c, Registry: r}
	v := validation{}
	for _, text := range c.Faults {
		s, err := schedule.Parse(r.Faults, text)
		if v.errs = append(v.errs, err); err == nil {
			p.Schedules = append(p.Schedules, s)
		}
	}
	if c.Search != nil {
		for _, text := range c.Search.Replayed {
			s, err := schedule.Parse(r.Faults, text)
			if err == nil && place.SharesHost { // the search may have had a sandbox
				err = CheckSuitable(s, service, place)
			}
			v.errs = append(v.errs, err)
		}
	}
	v.settings(r, c)
	v.errs = append(v.errs, CheckRoles(service, c.Settings))
	v.check(serviceErr == nil, "system", "%v", serviceErr)
	v.check(placeErr == nil, "lab", "%v", placeErr)
	p.Service, p.Place = service, place
	if serviceErr == nil {
		var err error
		p.systemSettings, err = SystemSettings(service, c.SetWithSecrets())
		v.sources(service, c)
		v.errs = append(v.errs, err)
	}
	v.faults(p, serviceErr == nil && placeErr == nil)
	v.attached(p)
	v.stopWhen(c)
	v.gates(c, service)
	v.invariants(r, service)
	for _, name := range c.Checkers {
		v.check(r.hasChecker(name), "plugins", "the campaign has the checker %q, which this program lacks", name)
	}
	if errors.Join(v.errs...) == nil && !c.isChecked {
		v.workloads(p)
	}
	if err := errors.Join(v.errs...); err != nil {
		return nil, err
	}
	return p, nil
}

// NameCheckers makes the plan's campaign name all checkers of the registry that judge its workloads.
func (p *Plan) NameCheckers() {
	p.Checkers = nil
	var workloads []string
	for _, s := range p.Schedules {
		workloads = append(workloads, p.With(s.Options).Workload)
	}
	if p.Search != nil {
		workloads = append(workloads, p.Search.OtherWorkloads...)
	}
	for _, task := range p.Regressions {
		if s, err := schedule.Parse(p.Registry.Faults, task.Schedule); err == nil { // a skipped one has none
			workloads = append(workloads, p.With(s.Options).Workload)
		}
	}
	for _, used := range workloads {
		workload, _ := p.Registry.workload(used) // the planning has found it
		for _, name := range check.Names(p.Registry.Checkers, workload.Family) {
			if !slices.Contains(p.Checkers, name) {
				p.Checkers = append(p.Checkers, name)
			}
		}
	}
}

// runner returns the runner of a try, without its lab, server and files.
func (p *Plan) runner(t cycle.Try) *cycle.Runner {
	service := cycle.Service{System: p.Service, Checkout: p.checkout(), Checkers: check.All(), Known: p.Known}
	service.Program, service.NextProgram = ProgramsOf(p.Campaign)
	for _, c := range p.Registry.Checkers {
		if slices.Contains(p.Checkers, c.Name) {
			service.Checkers = append(service.Checkers, c)
		}
	}
	host := cycle.Host{Place: p.Place}
	if l := p.Place; l.Sandboxed || l.Machines+l.Attached > 0 || l.Can(lab.LocalProcesses) {
		host.WatchStalls = usage.WatchStalls
	}
	series := cycle.Series{Campaign: p.ID, Reuse: p.Reuse, Replayed: p.Replayed, Drawn: p.Drawn}
	return &cycle.Runner{Inputs: cycle.Inputs{Service: service, Host: host, Series: series, Try: t}}
}

// tryOf returns the try of a schedule that the user has written.
func (p *Plan) tryOf(s schedule.Schedule) cycle.Try {
	t := cycle.Try{Schedule: s, Settings: p.With(s.Options)}
	t.Settings.Isolation = cmp.Or(t.Settings.Isolation, p.Service.Isolation)
	t.Workload, _ = p.Registry.workload(t.Settings.Workload)
	return t
}

// ProgramsOf returns the programs of a campaign for fault.Setup.
func ProgramsOf(c Campaign) (program, next string) {
	if c.Upgrade.To != "" {
		return c.ImageFolders()[c.Upgrade.From], c.ImageFolders()[c.Upgrade.To]
	}
	if info, err := os.Stat(c.Binary); err != nil || info.IsDir() { // a described service need not name its program
		return "", c.NextBinary
	}
	return c.Binary, c.NextBinary
}

// open returns an adapter for the cycles of a schedule.
func (p *Plan) open(s schedule.Schedule) cluster.Server {
	timeout := cmp.Or(p.Service.Defaults.RequestTimeout, cycle.WriteTimeout(p.With(s.Options), s))
	builtin := check.Names(check.All(), history.Applications)
	hasOwnChecker := slices.ContainsFunc(p.Checkers, func(name string) bool { return !slices.Contains(builtin, name) })
	return p.Service.Open(system.Options{Program: p.Binary, Timeout: timeout, Settings: p.systemSettings, KeepsBodies: hasOwnChecker})
}

// ExperimentRunner returns a runner without a schedule, an adapter, a lab and files.
func (p *Plan) ExperimentRunner() *cycle.Runner { return p.runner(p.tryOf(schedule.Schedule{})) }

// FirstRunner returns the runner of the first schedule with an adapter, but without a lab and files.
func (p *Plan) FirstRunner() *cycle.Runner {
	r := p.runner(p.tryOf(p.Schedules[0]))
	r.Server = p.open(r.Schedule)
	return r
}

// faultNames returns the names of the faults, as the user wrote them.
func (p *Plan) faultNames() []string {
	names := make([]string, len(p.Schedules))
	for i, f := range p.Schedules {
		names[i] = f.Name
	}
	return names
}

// faultSpecs returns the faults with all parameters.
func (p *Plan) faultSpecs() []string {
	specs := make([]string, len(p.Schedules))
	for i, f := range p.Schedules {
		specs[i] = f.String()
	}
	return specs
}

// label names a fault in file names. Variants of one fault get different labels.
func (p *Plan) label(index int) string {
	name := p.Schedules[index].Name
	variant := 1 + each.Count(p.Schedules[:index], func(f schedule.Schedule) bool { return f.Name == name })
	if variant == 1 {
		return name
	}
	return fmt.Sprintf("%s-%d", name, variant)
}

// checkout returns the name of the folder with the description, or "" without one.
func (p *Plan) checkout() string {
	if p.Folder == "" {
		return ""
	}
	return filepath.Base(p.Folder)
}
