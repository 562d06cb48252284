package cli

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"chaosctl/runner/event"
	"chaosctl/runner/tools/selftest"
)

// run runs all campaigns, and prints one line per mutant and the result.
func (t selftestRun) run(c *cli.Context) error {
	p := t.newProgress(t.Base.Campaign, true, c.Bool(flagVerbose))
	if !c.Bool(flagQuiet) {
		p.out = t.Stderr
	}
	ctx, interruption := t.handleSignals(c.Context, p)
	result, stopReason, err := t.Run(ctx, selftest.Options{
		Stop: interruption.stop, Handle: p.count,
		Begin: func() {
			p.println(fmt.Sprintf("selftest=%s seed=%s mutants=%d seeds=%d healthy_cycles=%d", t.Base.ID, t.Base.Seed, len(t.Mutants), t.Seeds, t.Healthy.Cycles))
			p.wait.Go(p.printHeartbeats)
		},
		Detected: func(d selftest.Detection) {
			p.println(fmt.Sprintf("mutant=%s caught=%d/%d median_cycles=%s", d.Mutant, d.Caught, len(d.Campaigns), formatDecimal(d.MedianCycles, -1)))
		},
	})
	if result.Healthy.Cycles > 0 {
		p.println(fmt.Sprintf("healthy=true passed=%d/%d", result.Healthy.Passed, result.Healthy.Cycles))
	}
	signal := interruption.close()
	p.close()
	switch {
	case errors.Is(err, errSecondSignal):
		return stoppedAtOnce(signal, "start the self-test again")
	case err != nil:
		return err
	case c.Bool(flagQuiet) && result.Passed:
	case c.String(flagOutput) == formatJSON:
		err = printJSON(t.Stdout, result)
	default:
		err = t.print(result.Result, stopReason)
	}
	if err := cmp.Or(outputError(err), stopFailure(stopReason, signal)); err != nil || result.Passed {
		return err
	}
	return &failure{status: exitFail}
}

// count counts cycles without printing them, because most cycles of mutants fail on purpose.
func (p *progress) count(e event.Event) {
	if p.verbose {
		p.handle(e)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch e.Type {
	case event.CycleFinished:
		p.cycles++
	case event.StageStarted:
		p.stage = &e
	}
}
