// Package campaign turns the wishes of a user into a plan, runs it, and stores and resumes it. Package chaos and the command line
// both use it.
package campaign

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/cycle"
)

// Request holds the settings of a campaign, as the flags of chaosctl run do. Zero values select the defaults of the system, or else
// those of the flags. Programs know it as chaos.Campaign.
type Request struct {
	System      string            // a name of the registry, or the path of a file that describes a service
	Program     string            // of the system; by default the one next to this executable, or in the PATH
	NextProgram string            // to which the fault upgrade changes
	Set         map[string]string // settings of the system by name, such as the vars of a description
	Faults      []string          // faults or schedules, such as "pause(for=1s) then kill", "all" or "none"; by default the search
	FaultFiles  []string          // paths of files that describe more faults
	Workload    string
	Lab         string
	Allow       []string // the servers and paths of the host that a described service may really use, as --allow names them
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

// AllFaults stands for every fault that suits the system, the lab and its host.
const AllFaults = "all"

// DefaultOut is the output folder of a request that names none.
const DefaultOut = "runs"

// New applies the defaults to a request and checks it. The error joins all mistakes.
func New(ctx context.Context, base runner.Registry, q Request) (*Plan, error) {
	p, err := newPlan(ctx, base, q, catalog.Discover)
	if err == nil {
		err = checkSchedules(p)
	}
	if err == nil {
		err = addRegressions(ctx, p, len(q.Faults) > 0)
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

// newPlan is New without the regression tests.
func newPlan(ctx context.Context, base runner.Registry, q Request, discover discoverer) (*Plan, error) {
	c, r, err := q.resolve(base, catalog.SelectWith, discover)
	if err != nil {
		return nil, err
	}
	service, _ := r.System(c.System) // Resolve has found it
	given, q := q, q.withDefaults(service.Campaign)
	p := &Plan{Confirmed: q.Confirmed}
	if p.Warnings, err = q.addPlugins(ctx, &r, &c); err != nil {
		return nil, err
	}
	known, unmatchable, err := knownFailures(r, service, q.Known)
	if err != nil {
		return nil, err
	}
	c.Known = known
	p.Warnings = slices.Concat(p.Warnings, catalog.Warnings(c), unmatchable)
	if q.Workers == 0 && q.Engine == "" { // workers have only sandboxes
		p.Warnings = append(p.Warnings, catalog.ChooseLab(ctx, r, &c)...)
	}
	if q.Without, err = kindsWithout(r.FaultsFor(service), q.Without); err != nil {
		return nil, err
	}
	p.without = q.Without
	if len(q.Faults) == 0 { // choosing the faults takes time, and needs valid settings
		if err := runner.CheckSettings(r, c); err != nil {
			return nil, given.locate(c.Selection, err)
		}
	}
	c.Faults, p.LeftOut = q.schedules(ctx, r, &c)
	takesWithout := len(given.Faults) == 0 && (len(q.Faults) > 0 || service.Regressions != "")
	if c.Faults, err = applyWithout(c, r.FaultsFor(service), q.Without, takesWithout); err != nil {
		return nil, err
	}
	if c.Search != nil && c.Search.Calls == "" && service.HasTestCommand {
		p.Warnings = append(p.Warnings, errors.New("only a local sandbox can sweep the calls of the command, so it runs as an ordinary driver"))
	}
	if c.Search != nil && len(q.Without) > 0 && !hasFault(r.FaultsFor(service), c.Faults) {
		return nil, errNothingToSearch()
	}
	if len(c.Faults) == 0 && p.LeftOut != nil {
		return nil, p.LeftOut
	}
	c.Faults = q.withUpgradeLoad(r, c, service)
	if p.Plan, err = runner.NewPlan(r, c); err != nil {
		return nil, given.locate(c.Selection, err)
	}
	if q.Parallel == 0 {
		avoidCollisions(p.Plan)
	}
	if err := checkProgramFlag(p.Plan, given); err != nil {
		return nil, err
	}
	p.NameCheckers()
	if c.Definition != "" {
		p.systemFile = filepath.Base(q.System)
	}
	if err := p.UseWorkers(given); err != nil {
		return nil, err
	}
	return p, nil
}

// Resolve returns the settings of the request without its faults, and the registry with all that the request brings along.
func (q Request) Resolve(base runner.Registry) (c runner.Campaign, r runner.Registry, err error) {
	return q.resolve(base, catalog.SelectWith, catalog.Discover)
}

// selector reads the system of a request.
type selector func(nameOrFile string, set map[string]string) (runner.Selection, error)

// discoverer returns the containers or pods of a campaign.
type discoverer func(runner.Campaign) (*attach.Discovery, error)

// discovered returns a discoverer that asks no engine.
func discovered(found *attach.Discovery) discoverer {
	return func(runner.Campaign) (*attach.Discovery, error) { return found, nil }
}

func (q Request) resolve(base runner.Registry, selectSystem selector, discover discoverer) (c runner.Campaign, r runner.Registry, err error) {
	if c, r, err = q.describe(base, selectSystem, discover); err != nil {
		return c, r, err
	}
	service, _ := r.System(c.System) // Describe has found it
	if err := c.ReadSources(service); err != nil || len(c.Secrets) == 0 && len(c.Set) == len(q.Set) {
		return c, r, asInputErrors(err)
	}
	if _, err := runner.SystemSettings(service, c.SetWithSecrets()); err != nil {
		return c, r, err
	}
	r, err = catalog.Extend(base, c) // described faults and labs keep the values
	return c, r, err
}

// Describe is Resolve for a command that runs no service and stores nothing. It reads no setting from its source.
func (q Request) Describe(base runner.Registry) (c runner.Campaign, r runner.Registry, err error) {
	return q.describe(base, catalog.SelectWith, discovered(nil))
}

func (q Request) describe(base runner.Registry, selectSystem selector, discover discoverer) (c runner.Campaign, r runner.Registry, err error) {
	if err := base.Validate(); err != nil {
		return c, r, asInputErrors(err)
	}
	c = runner.Campaign{Set: q.Set, Lab: q.Lab}
	c.Course = runner.Course{First: 1, FailFast: q.FailFast, StopWhen: q.StopWhen, Gates: q.Gates, SeedLoss: q.SeedLoss}
	c.KeepData = q.KeepData
	c.Allowed = confine.Exceptions(q.Allow)
	if c.Selection, err = selectSystem(cmp.Or(q.System, base.Systems[0].Name), q.Set); err != nil {
		return c, r, asInputErrors(err)
	}
	if c.Selection == (runner.Selection{System: catalog.DefaultSystem}) && base.Systems[0].Name == c.System {
		c.System = "" // the default has no name in the settings, so that campaigns can be compared
	}
	c.ControlsLoss = c.Definition != ""
	if c.FaultFiles, err = catalog.ReadFaultFiles(q.FaultFiles); err != nil {
		return c, r, err
	}
	if q.NextProgram != "" {
		c.NextBinary = FindProgram(q.NextProgram, "")
	}
	if c.Agents, err = q.AgentOptions(); err != nil {
		return c, r, err
	}
	if c.Discovery, err = discover(c); err != nil {
		return c, r, err
	}
	if c.Hosts = q.Hosts; len(c.Hosts) > 0 && c.Definition == "" { // the lab copies it
		service, _ := base.System(c.System) // an unknown one is reported below
		c.Binary = q.findProgram(service)
	}
	if r, err = catalog.Extend(base, c); err != nil {
		return c, r, err
	}
	service, err := r.System(c.System)
	if err != nil {
		return c, r, &InputError{err}
	}
	if _, err := runner.SystemSettings(service, c.Set); err != nil {
		return c, r, err
	}
	if c.Upgrade, err = q.imageUpgrade(service, c.Folder); err != nil {
		return c, r, err
	} else if c.Upgrade.To != "" {
		c.NextBinary, q.Program = "", ""
	}
	c.Binary = q.findProgram(service)
	q = q.withDefaults(service.Campaign).onHosts(service.Roles.Size() > 0, q)
	if c.Reuse = q.Reuse; q.Reuse == 0 && slices.Contains(q.Explicit, "reuse") {
		return c, r, inputError("--reuse: 0 must be from 1 to %d", runner.MaxReuse)
	}
	q.setLength(&c)
	err = errors.Join(q.setCycle(&c.Settings, service), q.setIdentity(&c))
	if c.Definition != "" || len(service.Roles) > 1 { // the built-in systems have settings that suit them
		c.Fitting = q.fitting(c.Settings, service.Defaults)
	}
	return c, r, err
}

// or returns a setting of the request, or else the first default that is not zero.
func or[T comparable](q Request, flag string, value T, defaults ...T) T {
	if slices.Contains(q.Explicit, flag) {
		return value
	}
	return cmp.Or(value, cmp.Or(defaults...))
}

// setLength decides how long the campaign runs. One without named faults always has a time limit.
func (q Request) setLength(c *runner.Campaign) {
	c.For, c.Cycles, c.Parallel = q.For, runner.DefaultCycles, runner.DefaultParallel
	if len(q.Faults) == 0 {
		c.Parallel = runtime.NumCPU() // most cycles wait for the end of a fault
		if c.For = cmp.Or(q.For, runner.DefaultFor); q.For == 0 && q.Cycles != 0 {
			c.For = runner.MaxFor
		}
	}
	if c.For > 0 {
		c.Cycles = runner.MaxCycles
	}
	c.Cycles, c.Parallel = or(q, "cycles", q.Cycles, c.Cycles), or(q, "parallel", q.Parallel, c.Parallel)
}

func (q Request) setCycle(s *cycle.Settings, service system.Kind) (err error) {
	d := service.Defaults
	s.Nodes = or(q, "nodes", q.Nodes, service.Roles.Size(), service.Campaign.FallbackNodes, runner.DefaultNodes)
	s.Quorum = or(q, "quorum", q.Quorum, d.Copies, cycle.Majority(len(service.Roles.Holding(min(s.Nodes, runner.MaxNodes)))))
	if err := runner.CheckRoles(service, *s); err != nil {
		return err
	}
	s.Writes = or(q, "writes", q.Writes, runner.DefaultWrites)
	s.Concurrency = or(q, "concurrency", q.Concurrency, runner.DefaultConcurrency)
	s.Workload = cmp.Or(q.Workload, d.Workload, catalog.DefaultWorkload)
	s.Threshold = or(q, "threshold", q.Threshold, runner.DefaultThreshold)
	s.QuorumTimeout = or(q, "quorum-timeout", q.QuorumTimeout, runner.DefaultQuorumTimeout)
	s.SettleTimeout = or(q, "settle-timeout", q.SettleTimeout, d.SettleLimit, runner.DefaultSettleTimeout)
	s.MaxRecovery = or(q, "max-recovery", q.MaxRecovery, d.MaxRecovery, runner.DefaultMaxRecovery)
	if q.SettleTimeout == 0 && !slices.Contains(q.Explicit, "settle-timeout") { // else nodes would be judged while they may recover
		s.SettleTimeout = min(max(s.SettleTimeout, s.MaxRecovery), time.Hour)
	}
	if s.ProbeRate = or(q, "probe-rate", q.ProbeRate, runner.DefaultProbeRate); s.ProbeRate == 0 {
		return inputError("--probe-rate: it must be at least 1, or no cycle shows whether the service recovers")
	}
	s.Rate, s.Guarantees, s.ReadyTimeout, s.NeedsPeers = q.Rate, d.Guarantees, d.ReadyTimeout, d.NeedsPeers
	if nodes := max(s.Nodes, 1); d.Copies > nodes && q.Quorum == 0 {
		return inputError("%s: guarantees.copies: %d must be from 1 to %d, the number of nodes", q.System, d.Copies, nodes)
	}
	stated, err := guarantee.Parse(q.Guarantees)
	if err != nil {
		return inputError("--guarantees: %w", err)
	}
	if q.Isolation != "" {
		if err := stated.Set("isolation", q.Isolation); err != nil {
			return inputError("--isolation: %w", err)
		}
	}
	if slices.ContainsFunc(q.Guarantees, func(element string) bool { return !strings.Contains(element, "=") }) {
		s.Guarantees = history.Guarantees{} // words replace those of the system, whereas bounded=false must not drop the others
	}
	s.Guarantees, s.Isolation = stated.Apply(s.Guarantees), stated.Isolation
	return nil
}

func (q Request) setIdentity(c *runner.Campaign) (err error) {
	if c.Seed, err = q.seed(); err != nil {
		return err
	}
	c.ID = or(q, "id", q.ID, freeID(q.Out, "", c.Seed))
	out, err := filepath.Abs(cmp.Or(q.Out, DefaultOut))
	if err != nil {
		return notWritable(q.Out, err)
	}
	c.Dir = filepath.Join(out, c.ID)
	return nil
}

func (q Request) seed() (cycle.Seed, error) {
	if q.Seed == "" && !slices.Contains(q.Explicit, "seed") {
		var b [8]byte
		_, _ = rand.Read(b[:]) // never fails
		return cycle.Seed(binary.BigEndian.Uint64(b[:])), nil
	}
	seed, err := cycle.ParseSeed(strings.TrimPrefix(q.Seed, "0x"))
	if err != nil {
		return 0, inputError("--seed: %w", err)
	}
	return seed, nil
}

// WithPrefix returns the request with a default name that starts with a prefix.
func (q Request) WithPrefix(prefix string) (Request, error) {
	seed, err := q.seed()
	q.Seed, q.ID = seed.String(), or(q, "id", q.ID, freeID(q.Out, prefix, seed))
	return q, err
}
