package chaos

import (
	"context"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/campaign"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// Campaign holds the settings of a campaign, as the flags of chaosctl run do. Zero values select the defaults of the system, or else
// those of the flags.
type Campaign struct {
	System      string            // a name of the registry, or the path of a file that describes a service
	Program     string            // of the system; by default the one next to this executable, or in the PATH
	NextProgram string            // to which the fault upgrade changes
	Set         map[string]string // settings of the system by name, such as the vars of a description
	Faults      []string          // faults or schedules, such as "pause(for=1s) then kill", "all" or "none"; by default the search
	FaultFiles  []string          // paths of files that describe more faults
	Workload    string
	Lab         string
	Guarantees  []string // words such as "durable", or "none"; by default those of the system
	Plugins     []string // folders with plug-in programs, which come before those in the PATH
	Isolation   string   // that the workload append checks, such as "snapshot-isolation"; by default "serializable"

	Cycles   int           // per fault, or of all faults with a time limit
	For      time.Duration // time limit
	Parallel int           // cycles at a time
	Reuse    int           // cycles on one cluster, each with keys of its own; by default 1
	Seed     string        // up to 16 hex digits; by default random

	Nodes       int
	Quorum      int     // copies of an acknowledged write; by default a majority
	Writes      int     // operations per cycle
	Concurrency int     // clients
	Rate        float64 // operations per second; by default each client waits for its answer
	ProbeRate   float64 // writes per second and node that keep clients active beyond the planned ones

	Threshold     float64       // least convergence bound that passes
	QuorumTimeout time.Duration // how long a write waits for its quorum
	SettleTimeout time.Duration // how long nodes may take to agree
	MaxRecovery   time.Duration // how long the recovery from a fault may take

	FailFast bool
	StopWhen string   // a sequential test, such as "loss<0.005@0.95"
	Gates    []string // limits for times, such as "failover_p95<2s"
	SeedLoss bool     // first check that the checkers find a lost write
	KeepData bool     // keep the data of a failure even if the service has secrets

	Known   []string // paths of files with known failures, besides those of the description
	Without []string // kinds of faults that the search leaves out

	Workers       int           // on this host; without Engine they need package natsengine, or an installed chaosctl
	Engine        string        // the URL of NATS servers whose workers run the cycles, such as "tls://ci@nats.example.com:4222"
	EngineCA      string        // the path of the certificate authorities for Engine; by default those of this host
	EngineCert    string        // the path of a client certificate
	EngineKey     string        // the path of its key
	EngineCreds   string        // the path of a credentials file of NATS
	WorkerTimeout time.Duration // how long the campaign waits without a worker or an engine

	Confirmed bool // allows the first campaign on a service that runs already, as --yes does

	Hosts      []string      // that run the nodes, as ssh names them; by default a sandbox runs them
	SSHConfig  string        // a file that replaces ~/.ssh/config
	SSHKeys    []string      // files with private keys
	KnownHosts string        // a file that replaces ~/.ssh/known_hosts
	Lease      time.Duration // within which a host heals after the last contact
	HostDir    string        // on each host, for programs, journals and the data of nodes

	Out string // holds the folders of campaigns; by default "runs"
	ID  string // names the campaign and its folder; by default its time and seed

	// Explicit names settings by their flags, such as "max-recovery". Their zero value is meant, and selects no default.
	Explicit []string
}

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
