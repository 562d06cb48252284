package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/event"
	"chaosctl/runner/plugin"
	"chaosctl/runner/tools/conformance"
)

// checkerFault is the default fault of the cycle that a checker judges.
const checkerFault = "kill"

// pluginTest is one run of chaosctl plugin test.
type pluginTest struct {
	env    Env
	plugin plugin.Plugin
	fault  string // of --fault
	report pluginReport

	// With --system, one cycle runs without the plug-in, so that the plug-in is not blamed for a system that does not work.
	plan *campaign.Plan
	dir  string // temporary; holds that cycle
}

func (t *pluginTest) close() { os.RemoveAll(t.dir) }

// planCycle plans the cycle on the system, if the flags select one.
func (t *pluginTest) planCycle(c *cli.Context) (err error) {
	cycleFault, systemFlags := "none", []string{flagSet, flagNodes, flagWorkload}
	if t.plugin.Type == plugin.Checker {
		cycleFault, systemFlags = cmp.Or(t.fault, checkerFault), append(systemFlags, flagFault)
	}
	if !c.IsSet(flagSystem) && !c.IsSet(flagBin) {
		for _, name := range systemFlags {
			if c.IsSet(name) {
				return usageError("--%s needs --%s", name, flagSystem)
			}
		}
		return nil
	}
	if t.dir, err = os.MkdirTemp("", "chaosctl-plugin"); err != nil {
		return err
	}
	if err := os.Chmod(t.dir, 0o755); err != nil { // a node may run as another user
		return err
	}
	t.plan, err = t.env.newPlan(c, campaign.Request{
		System: c.String(flagSystem), Program: c.String(flagBin), Set: systemSettings(c), Nodes: given(c, flagNodes, c.Int),
		Workload: c.String(flagWorkload), Faults: []string{cycleFault}, Cycles: 1, Parallel: 1, Out: t.dir, Explicit: c.LocalFlagNames(),
	})
	if err != nil {
		return err
	}
	if !t.plan.Place.IsDisposable() {
		return usageError("--%s: %s is an existing service, but each check needs a new cluster", flagSystem, c.String(flagSystem))
	}
	return t.env.fetchImages(c, &t.plan.Campaign, t.plan.Service)
}

// runCycle runs the planned cycle and returns its history.
func (t *pluginTest) runCycle(ctx context.Context) (*history.History, error) {
	fmt.Fprintf(t.env.Stderr, "Testing %s on %s.\n", t.plugin, oneLine(t.plan.Service.Name))
	var last event.Event
	result, err := t.plan.Run(ctx, campaign.Options{Handle: func(e event.Event) error {
		if e.Type == event.CycleFinished {
			last = e
		}
		return nil
	}})
	if err != nil {
		return nil, err
	}
	_, h, err := history.Decode(bytes.NewReader(last.History))
	if stop := stopFailure(result.StopReason, nil); stop != nil || err != nil || last.Record.Verdict == metrics.Error {
		return nil, errors.Join(stop, fmt.Errorf("%s does not work even without the plug-in: try chaosctl check-system", t.plan.Service.Name))
	}
	return &h, nil
}

// run fills the report. It returns an error only if the checks cannot run.
func (t *pluginTest) run(ctx context.Context) error {
	p, describeErr := t.plugin.Describe(ctx)
	r, err := catalog.WithPlugins(t.env.Registry, []runner.Plugin{runner.Plugin(p)})
	if t.report.add("describe", cmp.Or(describeErr, err)); !t.report.Passed {
		return nil
	}
	if t.plugin = p; p.Type == plugin.Checker {
		return t.testChecker(ctx)
	}
	settings, err := t.prepareFault(ctx, r)
	if err == nil {
		t.testFault(ctx, settings)
	}
	return err
}

func (t *pluginTest) testChecker(ctx context.Context) error {
	for _, result := range t.plugin.TestChecker(ctx) {
		t.report.add(result.Name, result.Err)
	}
	if t.plan == nil {
		return nil
	}
	h, err := t.runCycle(ctx)
	if err == nil {
		t.report.add("judges a cycle of "+oneLine(t.plan.Service.Name), t.plugin.TestRecorded(ctx, h))
	}
	return err
}

// prepareFault checks --fault, the host and the system. It returns the settings of the clusters.
func (t *pluginTest) prepareFault(ctx context.Context, r runner.Registry) (settings runner.Campaign, err error) {
	nodes := runner.DefaultNodes
	if t.plan != nil {
		r.Faults, nodes = r.FaultsFor(t.plan.Service), t.plan.Nodes
	}
	t.fault = cmp.Or(t.fault, t.plugin.Name)
	f, err := fault.Parse(r.Faults, t.fault)
	if err == nil {
		err = f.CheckNodes(nodes)
	}
	switch {
	case err != nil:
		err = usageError("%w", err)
	case f.Spec.Name != t.plugin.Name:
		err = usageError("--%s: %s is not the fault of %s", flagFault, f.Spec.Name, t.plugin)
	case t.plan != nil:
		_, err = t.runCycle(ctx)
		settings = t.plan.Campaign
		settings.System = t.plan.Service.Name // a campaign leaves out the default one
	case r.Labs[0].Check != nil:
		err = r.Labs[0].Check(ctx)
	}
	return settings, err
}

func (t *pluginTest) testFault(ctx context.Context, settings runner.Campaign) {
	check := func(crashAt string) []conformance.Result {
		settings.Plugins = []runner.Plugin{runner.Plugin(t.plugin)}
		settings.Plugins[0].CrashAt = crashAt
		return conformance.Fault(ctx, t.env.Executable, t.env.Registry, settings, t.fault)
	}
	for _, result := range check("") {
		t.report.add(result.Name, result.Err)
	}
	if !t.report.Passed {
		return
	}
	for _, verb := range plugin.CrashPoints() {
		results := check(verb) // they end with the first injection, which the crash fails
		crash := cmp.Or(results[len(results)-1].Err, errors.New("the planned crash did not happen"))
		t.report.add("crash in "+verb, plugin.JudgeCrash(crash.Error()))
	}
}
