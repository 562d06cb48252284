package chaos

import (
	"context"

	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/event"
)

// Campaign holds the settings of a campaign. Its fields are the flags of chaosctl run, such as System, Faults, Cycles and FailFast:
//
//	chaos.Campaign{System: "etcd", Faults: []string{"kill(node=primary)"}, Cycles: 2}
//
// Zero values select the defaults of the system, or else those of the flags. [campaign.Request] documents each field:
//
//	go doc campaign.Request
type Campaign campaign.Request

// Plan is a campaign whose defaults are applied, and whose settings are parsed and checked.
type Plan struct{ plan *campaign.Plan }

// Plan returns the plan of a campaign, or an error that joins all mistakes. It starts and stores nothing.
func (r Registry) Plan(ctx context.Context, c Campaign) (*Plan, error) {
	return newPlan(campaign.New(ctx, runner.Registry(r), campaign.Request(c)))
}

// Open returns the plan of a stored campaign. Running it resumes the campaign. Its plug-ins must be unchanged, or be in one of
// the given folders.
func (r Registry) Open(dir string, plugins ...string) (*Plan, error) {
	return newPlan(campaign.Open(runner.Registry(r), dir, campaign.Request{Plugins: plugins}))
}

func newPlan(p *campaign.Plan, err error) (*Plan, error) {
	if err != nil {
		return nil, err
	}
	return &Plan{p}, nil
}

// Dir returns the folder of the campaign.
func (p *Plan) Dir() string { return p.plan.Dir }

// Seed returns the seed of the campaign, for Campaign.Seed.
func (p *Plan) Seed() string { return p.plan.Seed.String() }

// LeftOut returns why some schedules of the search or of "all" do not run, or nil.
func (p *Plan) LeftOut() error { return p.plan.LeftOut }

// Warnings names the plug-ins that are ignored, or that differ from those of a stored campaign. It also names the parts of a
// description that have no effect.
func (p *Plan) Warnings() []error { return p.plan.Warnings }

// Replay returns a plan that repeats one cycle of a stored campaign with the same random choices. The fault may be empty if the
// campaign has only one.
func (p *Plan) Replay(fault string, cycle int) (*Plan, error) {
	return newPlan(p.plan.Replay(fault, cycle))
}

// Options connect a running plan to its caller. Both may be nil.
type Options struct {
	// Handle gets every event, one at a time. An error ends the campaign.
	Handle func(event.Event) error
	// Stop ends the campaign in good order when it is closed: faults are healed, and running cycles get their records.
	Stop <-chan struct{}
}

// Result is the outcome of a campaign.
type Result struct {
	Summary    metrics.Summary
	StopReason *event.StopReason // nil if every cycle ran
	Dir        string            // holds its settings, records, histories and summary
}

// Run locks the output folder, runs the cycles that have no record yet, and stores the results. The end of ctx kills all nodes. An
// error means that there is no result; everything that the system under test did is in the Result.
func (p *Plan) Run(ctx context.Context, o Options) (Result, error) {
	result, err := p.plan.Run(ctx, campaign.Options{Handle: o.Handle, Stop: o.Stop})
	return Result{Summary: result.Summary, StopReason: result.StopReason, Dir: p.Dir()}, err
}

// Run plans and runs a campaign.
func Run(ctx context.Context, r Registry, c Campaign) (Result, error) {
	p, err := r.Plan(ctx, c)
	if err != nil {
		return Result{}, err
	}
	return p.Run(ctx, Options{})
}
