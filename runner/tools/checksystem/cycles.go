package checksystem

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"chaosctl/internal/network/exchange"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

// cycleCheck has the steps that are cycles. The checkers of a campaign judge them.
type cycleCheck struct {
	*testCluster
	plan      *runner.Plan
	runner    *cycle.Runner
	functions []string // by node, for the profile

	cycles    int
	quiet     outcome // of the first cycle, which has no fault
	restarted outcome
}

// outcome is a cycle that has run.
type outcome struct {
	cycle.Result
	history   history.History
	exchanges *exchange.Log
	logs      string
}

func newCycleCheck(c *testCluster, p *runner.Plan, functions []string) *cycleCheck {
	p.Settings = completed(c.Settings)
	p.ID = "check-" + rand.Text() // the keys on an existing service begin with it
	p.Binary = c.Binary
	r := p.ExperimentRunner()
	r.Server = c.server
	r.Lab = c.lab
	r.Redactor = c.redactor
	r.WorkDir = filepath.Join(cmp.Or(c.DataDir, workDir), "cycles")
	r.LogDir = func(number int) string { return filepath.Join(r.WorkDir, "logs-"+strconv.Itoa(number)) }
	r.Emit = func(e event.Event) {
		if e.Type == event.KeysRemoved && e.Error != "" {
			c.keysLeft = e.Error
		}
		if e.Type == event.StartDelayed {
			c.Progress(e.Message)
		}
	}
	r.Continues = func(int) bool { return true }
	if c.attached == nil {
		r.Reuse = runner.MaxReuse
	}
	if c.system == nil { // its description has only nodes
		r.Workload = load.Kind{Name: history.Drivers, Family: history.Drivers, New: func(load.Env) (load.Workload, error) {
			return load.Workload{Liveness: func(load.Check) load.Checklist { return load.Checklist{} }}, nil
		}}
	}
	return &cycleCheck{testCluster: c, plan: p, runner: r, functions: functions}
}

// completed adds the settings that a Task of a program may lack, because only cycles need them.
func completed(s cycle.Settings) cycle.Settings {
	s.QuorumTimeout = cmp.Or(s.QuorumTimeout, runner.DefaultQuorumTimeout)
	s.SettleTimeout = cmp.Or(s.SettleTimeout, runner.DefaultSettleTimeout)
	s.MaxRecovery = max(s.MaxRecovery, s.SettleTimeout) // speed is a matter for campaigns
	s.Threshold = cmp.Or(s.Threshold, runner.DefaultThreshold)
	s.Concurrency = cmp.Or(s.Concurrency, runner.DefaultConcurrency)
	s.ProbeRate = cmp.Or(s.ProbeRate, runner.DefaultProbeRate)
	return s
}

func (c *cycleCheck) run(ctx context.Context, emit func(any) error) (err error) {
	defer func() { err = errors.Join(err, c.runner.StopCluster(context.WithoutCancel(ctx), c.cycles+1)) }()
	steps := slices.Concat(c.loadSteps(), []step{
		{name: "client", isBasic: true, run: c.checkClientRestart}, // all later cycles restart it too
		{name: "restart", run: c.disturbing(c.checkRestart)},
	}, c.faultSteps())
	hasPassed, err := c.runSteps(ctx, steps, emit)
	if err != nil || !hasPassed { // the others would blame the wrong cause
		return err
	}
	_, err = c.runSteps(ctx, []step{
		{name: "failover", isBasic: true, run: c.checkFailover},
		{name: "loss", run: c.checkLoss},
		{name: "profile", run: c.describeProfile},
	}, emit)
	return err
}

// disturbing returns a step that stops a node or injects a fault, for which an existing service needs consent.
func (c *cycleCheck) disturbing(run func(context.Context) (string, error)) func(context.Context) (string, error) {
	if c.mayDisturb() {
		return run
	}
	return func(context.Context) (string, error) {
		return "not tried, because it disturbs an existing service: add --yes", nil
	}
}

func (c *cycleCheck) mayDisturb() bool { return c.attached == nil || c.MayDisturb }

// experiment returns an error only if the whole check must end.
func (c *cycleCheck) experiment(ctx context.Context, e cycle.Experiment) (outcome, error) {
	c.cycles++
	ctx, exchanges := exchange.Watch(ctx)
	needsDrivers := c.cycles == 1 || c.runner.Workload.Family == history.Drivers
	e.SkipsDrivers = !needsDrivers || !c.mayDisturb() // a driver may change any data
	o := outcome{Result: c.runner.RunExperiment(ctx, c.cycles, e), exchanges: exchanges}
	o.logs = c.takeLogs(c.runner.LogDir(c.cycles))
	if stop := o.StopReason; stop != nil && (stop.Code == event.PortConflict || stop.Code == event.HealUnproven && c.attached != nil) {
		return o, stop
	}
	var err error
	_, o.history, err = history.Decode(bytes.NewReader(o.History))
	return o, errors.Join(err, os.RemoveAll(c.runner.LogDir(c.cycles)))
}

// mustPass runs an experiment, and adds advice to the error of one that does not pass.
func (c *cycleCheck) mustPass(ctx context.Context, e cycle.Experiment, advice string) (outcome, error) {
	o, err := c.experiment(ctx, e)
	if err != nil {
		return o, err
	}
	return o, o.err(advice)
}

// err returns why a cycle did not pass. A busy host says nothing about a description.
func (o outcome) err(advice string) error {
	problem := o.Problem()
	if problem == "" || o.StopReason == nil && metrics.IsOnlyStarved(o.Record.Findings) {
		return nil
	}
	var paths []string
	for _, s := range o.Record.Failures() {
		paths = append(paths, "invariants."+s.Checker, "drivers."+s.Checker, "operations."+s.Operation, s.Operation)
	}
	if len(o.Record.Failures()) == 0 || o.Record.Failures()[0].Checker == metrics.RecoveryTimeCheck {
		paths = append(paths, "operations", "write", "queue", "login", "node", "roles")
	}
	return o.failure(problem+advice, append(paths, "read_all", "read")...)
}

func (o outcome) failure(text string, paths ...string) error {
	return &failure{errors.New(text), o.exchanges.Find(paths...), o.logs}
}
