// Package inject holds faults on a service that runs already, without a workload.
package inject

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// Plan is a checked set of faults for one service.
type Plan struct {
	Server attach.Server

	campaign runner.Campaign
	schedule schedule.Schedule
	service  system.Kind
	place    lab.Kind
}

// New plans the only schedule of a campaign. The registry must have the system of the campaign.
func New(r runner.Registry, c runner.Campaign) (p *Plan, err error) {
	p = &Plan{campaign: c}
	if p.service, err = r.System(c.System); err != nil {
		return nil, err
	}
	if p.place, err = r.Lab(c.Lab); err != nil {
		return nil, err
	}
	if p.place.IsDisposable() {
		return nil, &runner.FieldError{Field: "system", Problem: p.service.Name + " is not an existing service: give a description with attach, or use chaosctl run or chaosctl up"}
	}
	if p.schedule, err = schedule.Parse(r.FaultsFor(p.service), c.Faults[0]); err != nil {
		return nil, err
	}
	if err := p.check(); err != nil {
		return nil, &fault.ScheduleError{Schedule: c.Faults[0], Problem: err.Error()}
	}
	settings, err := runner.SystemSettings(p.service, c.SetWithSecrets())
	p.Server = attach.For(p.place, p.service.Open(system.Options{Program: c.Binary, Timeout: p.service.Defaults.RequestTimeout, Settings: settings}))
	return p, errors.Join(err, p.schedule.CheckNodes(p.place.Attached))
}

func (p *Plan) check() error {
	switch s := p.schedule; {
	case s.IsControl() || len(s.Rounds) > 1 || s.Options != schedule.Options{}:
		return errors.New(`only one fault can be held, or several joined by "and"`)
	case s.IsTimed():
		return errors.New(`"after", "on" and down= need a campaign: use chaosctl run`)
	case p.HasSteps() && len(s.Faults()) > 1:
		return errors.New("a fault that works in steps can only be held alone")
	case s.Coverage().MidWrite:
		return errors.New("it waits for a write of the workload, and there is none: use kill(node=primary)")
	}
	return runner.CheckSuitable(p.schedule, p.service, p.place)
}

// Labels names nodes in messages.
func (p *Plan) Labels(nodes []int) string {
	if len(p.service.Roles) == 0 || len(nodes) == 0 {
		return fmt.Sprintf("nodes %v", nodes)
	}
	return p.service.Roles.Labels(nodes)
}

// HasSteps reports whether the fault is a sequence, such as a rolling restart.
func (p *Plan) HasSteps() bool {
	return slices.ContainsFunc(p.schedule.Faults(), func(f fault.Fault) bool { return f.Spec.Steps })
}

// Duration returns the time that the user has given with the parameter for, or 0. Defaults suit cycles, and are too short to watch.
func (p *Plan) Duration() time.Duration {
	if slices.ContainsFunc(p.schedule.Written(), func(f faultexpr.Fault) bool { return f.Has("for") }) {
		return p.schedule.LongestFault()
	}
	return 0
}

// Survey returns what the faults may touch, or why they cannot be injected. With an *attach.UnhealthyError, it returns both.
func (p *Plan) Survey(ctx context.Context, consent attach.Consent) (s attach.Survey, err error) {
	redactor := p.campaign.Redactor()
	defer func() { s.Nodes, err = secret.AllFields(redactor, s.Nodes), redactor.Error(err) }()
	if err := p.schedule.Preflight(ctx, p.place.Host); err != nil {
		return s, err
	}
	s = attach.Survey{Service: p.service.Name, Faults: []string{p.schedule.Text}}
	err = s.Inspect(ctx, p.place, p.Server, p.schedule.Faults(), consent)
	return s, err
}

// Options connect a run to its caller. The functions must not block.
type Options struct {
	Executable     string
	Stop           <-chan struct{}             // closed to heal the faults
	Injected       func([]history.FaultWindow) // is called once all faults are active, or before the first step
	EndsAfterSteps bool                        // a fault with steps does not wait for Stop
	Limit          time.Duration               // after which the faults end, even if this process is suspended; 0 for none
	Expired        func()                      // is called then, before Healing
	Healing        func()                      // is called when they end, for whatever reason
}

// RestartFact is the time after which Kubernetes has first restarted a node of a window. It is absent if they stayed down to its end.
const RestartFact = "restarted_after_ms"

// Result is the outcome of a run.
type Result struct {
	Windows    []history.FaultWindow
	StopReason *event.StopReason // nil if the faults were held and healed, and the service is healthy again
}

// Run injects the faults and holds them. A child process does it, which heals them also if this one is killed.
func (p *Plan) Run(ctx context.Context, o Options) (r Result, err error) {
	running, err := child.Start(ctx, child.Options{Executable: o.Executable, Program: program, Stop: o.Stop, Secrets: p.campaign.Secrets}, task{p.campaign, o.EndsAfterSteps, o.Limit})
	if err != nil {
		return r, err
	}
	var active []history.FaultWindow
	err = running.Events(func(e event.Event) {
		switch e.Type {
		case event.FaultInjected:
			if active = append(active, *e.FaultWindow); len(active) == len(p.schedule.Faults()) {
				o.Injected(active)
			}
		case event.StageStarted:
			if e.Stage == expiredStage {
				o.Expired()
			}
			o.Healing()
		case event.FaultHealed:
			r.Windows = append(r.Windows, *e.FaultWindow)
		case event.ShardStopped:
			r.StopReason = e.StopReason
		}
	})
	if err != nil {
		return r, fmt.Errorf("hold %v: %w", p.schedule, err)
	}
	return r, nil
}
