package cycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load/application"
	"chaosctl/runner/suite"
	"chaosctl/runner/sweep"
)

func (t *Try) runsSuite() bool { return t.Workload.Name == history.Calls && !t.hasOperations() }

// runSuite runs a schedule of the workload history.Calls. Tests that need new data get a further cluster for each of their passes, and
// the last one with a fault has the result.
func (r *Runner) runSuite(ctx context.Context, id runID) (result Result) {
	for {
		r.past.needsCluster = false
		next, _ := r.attempt(ctx, id)
		isFinal := !r.past.needsCluster || next.Record.Interrupted || next.StopReason != nil || next.Record.Verdict == metrics.Fail
		if result.History == nil || next.Record.Suite == nil || len(next.Record.Suite.Tries) > 0 || len(result.Record.Suite.Tries) == 0 {
			result = next
		}
		if isFinal || next.Record.Suite == nil {
			return result
		}
	}
}

// gatedStage keeps the requests of the checks from counting as calls of the tests.
type gatedStage struct {
	*sweepStage
	gate *suite.Gate
}

func (s gatedStage) Evaluate(ctx context.Context, since, until time.Duration) (all map[string]sweep.Evaluation) {
	s.gate.Without(ctx, func() { all = s.sweepStage.Evaluate(ctx, since, until) })
	return all
}

func (s gatedStage) IsUndamaged(ctx context.Context) (is bool) {
	s.gate.Without(ctx, func() { is = s.sweepStage.IsUndamaged(ctx) })
	return is
}

func (s gatedStage) Restart(ctx context.Context) (isReady bool) {
	s.gate.Without(ctx, func() { isReady = s.sweepStage.Restart(ctx) })
	return isReady
}

// sweepCalls is the stage of load in a cycle of the workload history.Calls.
func (c *cycle) sweepCalls(ctx context.Context) error {
	c.progress.next = len(c.plan.Schedule.Rounds)
	lab, canIntercept := c.plan.Lab.(suite.Interceptor)
	rounds, err := c.chain.callRounds()
	if !canIntercept {
		err = errors.New("the workload calls needs the sandbox, where chaosctl can see the calls of tests")
	}
	if err != nil {
		return &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	}
	c.rec.withHistory(func(h *history.History) { h.Suite = &history.Suite{} })
	var found sweep.SuiteResult
	run := func(s *sweepStage, config sweep.Config, order *sweep.Order) (result sweep.Result, err error) {
		gate, err := suite.Open(ctx, lab, c.plan.System.Roles.Serving(c.plan.Settings.Nodes), c.runDrivers, c.plan.Redactor.Pattern)
		if err != nil {
			return result, err
		}
		recording := c.nodes.past.recording
		if order != nil {
			recording = c.plan.Recording
		}
		result, found, err = sweep.Calls(ctx, gatedStage{s, gate}, config, gate, order, rounds, recording)
		c.nodes.past.recording = found.Recording
		c.nodes.past.needsCluster = order == nil && result.Left > 0 && !result.HasEnded
		for _, calls := range gate.Unseen() {
			found.Notes = append(found.Notes, "not seen, and so not tested: "+calls)
		}
		return result, errors.Join(err, gate.Close(ctx))
	}
	if c.plan.Sweep != nil {
		err = c.chain.searchWith(ctx, nil, run)
		c.profile.recording = found.Recording
	} else {
		_, err = c.chain.sweep(ctx, nil, func(s *sweepStage, config sweep.Config) (sweep.Result, error) { return run(s, config, nil) })
	}
	c.recordSuite(found)
	return cmp.Or(err, c.chain.keepOneWindowEach(ctx, rounds))
}

func (c *chain) callRounds() (rounds []sweep.Round, _ error) {
	for i, round := range c.plan.Schedule.Rounds {
		switch {
		case len(round.Faults) == 0:
		case !isTry(round):
			return nil, fmt.Errorf(`with the workload %s, each round needs a route and one fault at a request, as in: on operation "POST /orders" server_error(request="INSERT*",count=1) with(burst=1)`, history.Calls)
		default:
			f := c.faults.faultsOf(i)[0]
			rounds = append(rounds, sweep.Round{Operation: round.Operation(), Fault: f.Fault, Position: f.position})
		}
	}
	return rounds, nil
}

// keepOneWindowEach follows the rounds of a schedule, each of which may have met several calls, or none.
func (c *chain) keepOneWindowEach(ctx context.Context, rounds []sweep.Round) (err error) {
	for _, r := range rounds {
		f := &scheduledFault{Fault: r.Fault, position: r.Position}
		var own []history.FaultWindow
		c.rec.withHistory(func(h *history.History) {
			isOwn := func(w history.FaultWindow) bool { return w.ID == c.plan.windowID(f) }
			own = each.Filter(h.FaultWindows, func(w history.FaultWindow) bool { return isOwn(w) && w.Effective })
			h.FaultWindows = append(slices.DeleteFunc(h.FaultWindows, isOwn), own[max(0, len(own)-1):]...)
		})
		if len(own) == 0 {
			reason := fmt.Sprintf("no call of %q has caused its request on the links that node, peers and direction select", r.Operation)
			err = errors.Join(err, (&windowRecorder{scope: c.scope}).addMissed(ctx, f, &fault.NoTargetError{Fault: f.Spec.Name, Reason: reason}))
		}
	}
	return err
}

func (c *cycle) runDrivers(ctx context.Context) (tests suite.Tests) {
	runner, _ := c.plan.Server.(application.DriverRunner) // The workload has checked that.
	serving := c.nodes.node(c.plan.System.Roles.Serving(c.plan.Settings.Nodes)[0]).Config()
	for _, name := range runner.SweptDrivers() {
		tests.Add(runner.RunWhole(ctx, serving, name))
	}
	return tests
}

func (c *cycle) recordSuite(found sweep.SuiteResult) {
	isEmpty := found.FirstRun != nil && found.Calls == 0
	switch {
	case !c.plan.System.HasTestCommand && c.plan.Policy.EndsEarly: // The other cycles judge the drivers, without the delays of the gate.
		found.Notes = each.Without(append(found.Notes, found.Broken), []string{""})
		found.Broken = ""
		found.Problem = ""
	case isEmpty && found.Broken != "":
		found.Problem = "the command has failed before its first HTTP call to the application: " + found.FirstRun.Describe("").Assertion
		found.Broken = ""
	case isEmpty:
		found.Problem = "the command has made no call over plain HTTP to a role that serves. Point the tests at $CHAOS_ADDRESS, or at localhost " +
			"with the role's port. Tests that call the application in their own process, as with Django's TestCase, need chaosctl up and the fixture chaos"
	case !c.plan.System.Roles.AreDifferent():
		found.Problem = ""
	}
	c.rec.withHistory(func(h *history.History) {
		if len(h.Suite.Tries) > 0 { // A problem has ended the stage.
			found.Tries = h.Suite.Tries
			found.Failed = h.Suite.Failed
		}
		h.Expectations.Control = h.Expectations.Control || c.plan.Sweep != nil && len(h.FaultWindows) == 0
		h.Suite = new(secret.AllFields(c.plan.Redactor, found.Suite))
	})
}
