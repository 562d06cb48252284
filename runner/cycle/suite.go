package cycle

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"chaosctl/cluster/sqlstate"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/injection"
	"chaosctl/runner/load/application"
	"chaosctl/runner/race"
	"chaosctl/runner/suite"
)

// suiteStage runs the drivers once, with the faults of the schedule at their calls. It implements suite.Service.
type suiteStage struct {
	*chain

	profile *profileRecorder
	faults  []*scheduledFault // by position
	windows *windowRecorder
	sampler sqlstate.Sampler
	problem error // why the database cannot be read
}

func (c *cycle) runSuite(ctx context.Context) error {
	s := &suiteStage{chain: c.chain, profile: c.profile, windows: &windowRecorder{scope: c.scope, isSolo: true}}
	c.progress.next = len(c.plan.Schedule.Rounds)
	lab, canIntercept := c.plan.Lab.(suite.Interceptor)
	if !canIntercept {
		return &event.StopReason{Code: event.HarnessFailed, Message: "the workload calls needs the sandbox, where chaosctl can see the calls of tests"}
	}
	config, err := s.configure()
	if err != nil {
		return &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	}
	defer s.sampler.Close()
	result, err := suite.Sweep(ctx, config, lab, c.plan.System.Roles.Serving(c.plan.Settings.Nodes), s.runDrivers)
	if err != nil || ctx.Err() != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	if config.Known == nil {
		s.finishRecording(ctx, &result)
	}
	if config.Known != nil && s.plan.Policy.EndsEarly { // the recordings of the search have said that
		result.Broken = ""
	}
	s.record(&result)
	return s.addMissed(ctx, result.Tries)
}

// addMissed records the faults that have hit nothing. A screening run leaves them to the next one, and needs only one window.
func (s *suiteStage) addMissed(ctx context.Context, tries []history.CallTry) (err error) {
	for _, f := range s.faults {
		hasHit := slices.ContainsFunc(tries, func(t history.CallTry) bool { return t.Window == s.plan.windowID(f) })
		if !hasHit && (!s.plan.screens() || s.countWindows() == 0) {
			reason := fmt.Sprintf("no call of %q has caused its request on the links that node, peers and direction select", s.plan.Schedule.Rounds[f.position].Operation())
			err = errors.Join(err, s.windows.addMissed(ctx, f, &fault.NoTargetError{Fault: f.Spec.Name, Reason: reason}))
		}
	}
	return err
}

func (s *suiteStage) configure() (suite.Config, error) {
	run := s.plan.suite
	config := suite.Config{
		Service: s, Roles: s.plan.System.Roles, Proxy: s.requests.proxy, Patience: s.plan.Settings.RecoveryLimit(),
		Known: run.known, Screens: s.plan.screens(), IsControl: run.isControl,
	}
	app, _ := s.plan.Server.(describedApplication) // only a description has drivers
	servers := s.dialed(app.SQLServers(s.nodes.configs()))
	config.SQLNodes = each.Map(servers, func(server sqlstate.Server) int { return server.Node })
	config.HasWorkers = len(s.workerNodes(servers)) > 0
	if isCompared, _, except := app.AllOrNothing(); isCompared {
		s.sampler = sqlstate.Sampler{Servers: servers, Except: except, Catalog: &sqlstate.Catalog{}}
	}
	if run.known == nil {
		return config, nil
	}
	for i, round := range s.plan.Schedule.Rounds {
		_, isRace := race.PlanOf(round)
		if len(round.Faults) != 1 || round.Operation() == "" || !isRace && round.Faults[0].Param("request") == "" || config.Proxy == nil {
			return config, fmt.Errorf(`with the workload %s, each round needs a route and one fault at a request, as in: on operation "POST /orders" server_error(request="INSERT*",count=1) with(burst=1)`, history.Calls)
		}
		f := &s.chain.faults.faultsOf(i)[0]
		s.faults = append(s.faults, f)
		config.Tries = append(config.Tries, &suite.Try{
			Position: i, Window: s.plan.windowID(f), Route: round.Operation(), IsRace: isRace,
			Request: f.Param("request"), Ends: each.Filter([]string{f.Param("node"), f.Param("peers")}, s.isRole),
		})
	}
	return config, nil
}

func (s *suiteStage) isRole(name string) bool {
	return slices.ContainsFunc(s.plan.System.Roles, func(r history.Role) bool { return r.Name == name })
}

func (s *suiteStage) runDrivers(ctx context.Context) (tests suite.Tests) {
	runner, _ := s.plan.Server.(application.DriverRunner) // the workload has checked that
	for _, name := range runner.SweptDrivers() {
		tests.Add(runner.RunWhole(ctx, s.nodes.node(s.nodes.writer(ctx)).Config(), name))
	}
	return tests
}

// finishRecording hands the recording to the search. If other cycles follow, it finds out whether those can repeat the drivers.
func (s *suiteStage) finishRecording(ctx context.Context, result *suite.Result) {
	areRepeated := !s.plan.System.HasTestCommand || !s.plan.System.Roles.AreDifferent()
	if len(s.plan.Schedule.Faults()) == 0 && areRepeated && result.Calls > 0 && len(result.Tests.Failed) == 0 {
		result.Recording.NeedsNewData = len(s.runDrivers(ctx).Failed) > 0
	}
	s.profile.survey.Baselines, _ = json.Marshal(result.Recording) // without it, the search says that the tests have not run
	switch {
	case !s.plan.System.HasTestCommand && s.plan.Policy.EndsEarly: // the other cycles judge the drivers, without the delays of the gate
		result.Notes = each.Without(append(result.Notes, result.Broken), []string{""})
		result.Broken = ""
	case result.Calls == 0 && result.Broken != "":
		result.Problem = "the command has failed before its first HTTP call to the application: " + result.Tests.Describe("").Assertion
		result.Broken = ""
	case result.Calls == 0:
		result.Problem = "the command has made no call over plain HTTP to a role that serves. Point the tests at $CHAOS_ADDRESS, or at localhost " +
			"with the role's port. Tests that call the application in their own process, as with Django's TestCase, need chaosctl up and the fixture chaos"
	}
}

func (s *suiteStage) record(result *suite.Result) {
	s.plan.suite.confirm(result)
	s.plan.suite.result = result
	app, _ := s.plan.Server.(describedApplication)
	_, isGuaranteed, except := app.AllOrNothing()
	s.rec.withHistory(func(h *history.History) {
		h.Suite = new(secret.AllFields(s.plan.Redactor, result.Suite))
		if len(s.sampler.Servers) > 0 {
			h.Database = &history.Database{IsJudged: true, IsGuaranteed: isGuaranteed, Except: except, Compared: len(result.Tries)}
			h.Database.Effects = secret.AllFields(s.plan.Redactor, result.Effects)
			for i := range h.Database.Effects {
				h.Database.Effects[i].Ended = s.rec.elapsed()
			}
			if s.problem != nil {
				h.Database.Problem = s.problem.Error()
			}
		}
	})
}

// Read implements suite.Service.
func (s *suiteStage) Read(ctx context.Context) *sqlstate.Sample {
	if len(s.sampler.Servers) == 0 {
		return nil
	}
	sample, err := s.sampler.Read(ctx)
	if ctx.Err() == nil {
		s.problem = err
	}
	return sample
}

// Inject implements suite.Service.
func (s *suiteStage) Inject(ctx context.Context, try *suite.Try) (heal func() bool, _ error) {
	s.rec.emitSweep(try.Route, s.faults[try.Position].Fault, 0, false)
	f := s.faults[try.Position]
	moment := injection.Moment{Rand: s.plan.stream(f.purpose(forFault)), Elapsed: s.rec.elapsed, Primary: s.nodes.writer(ctx)}
	active, err := s.nodes.harness.Inject(ctx, f.Fault, moment)
	if err != nil {
		return nil, err
	}
	return func() bool {
		err := active.Heal(ctx)
		w := s.windows.of(active, f)
		w.Requests = s.windows.public(injection.Requests(active))
		if err != nil || len(w.Requests) > 0 { // a checker reports a fault that is not healed
			s.add(w)
		}
		return len(w.Requests) > 0
	}, nil
}

// Hold implements suite.Service.
func (s *suiteStage) Hold(try *suite.Try, at suite.Hold) (held <-chan struct{}, _ func() bool) {
	s.rec.emitSweep(try.Route, s.faults[try.Position].Fault, 0, false)
	began := s.rec.elapsed()
	held, release := s.requests.hold(at)
	return held, func() bool {
		hit := release()
		if hit != nil {
			s.add(history.FaultWindow{
				ID: try.Window, Fault: s.faults[try.Position].String(), Alone: true, Effective: true, Requests: []history.RequestHit{*hit},
				Nodes: []int{min(hit.From, hit.To), max(hit.From, hit.To)}, Facts: map[string]int64{history.RequestsHit: 1},
				Planned: s.rec.elapsed() - began, InjectStarted: began, ActiveFrom: began, HealStarted: s.rec.elapsed(), Healed: s.rec.elapsed(),
			})
		}
		return hit != nil
	}
}

// add clears the earlier faults, after which the service has got as far as another request. A failed test may come from any of them.
func (s *suiteStage) add(w history.FaultWindow) {
	s.rec.withHistory(func(h *history.History) { // a fault may hit several calls
		h.FaultWindows = slices.DeleteFunc(h.FaultWindows, func(other history.FaultWindow) bool { return other.ID == w.ID })
	})
	if !s.plan.suite.isRepeat {
		s.clear(0)
	}
	w.Settlings = 0 // the calls decide the order of the rounds
	s.windows.add(w)
	if !s.plan.screens() {
		s.rec.emitFault(event.FaultInjected, w)
		s.rec.emitFault(event.FaultHealed, w)
	}
}

// HasCrashed implements suite.Service. Docker or systemd may restart the node, but the call has lost its process anyway.
func (s *suiteStage) HasCrashed() (has bool) {
	s.rec.withHistory(func(*history.History) { has = s.nodes.hasUnexplainedExit() })
	return has
}

// IsOverdue implements suite.Service.
func (s *suiteStage) IsOverdue() bool { return s.plan.isOverdue() }

func (t *Try) runsSuite() bool { return t.Workload.Name == history.Calls && !t.hasOperations() }
