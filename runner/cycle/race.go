package cycle

import (
	"context"
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
	"chaosctl/runner/race"
)

// longestHold only bounds a mistake. A race releases its request as soon as the second step has ended or is blocked.
const longestHold = time.Minute

// raceRound gives a race.Round the clients, the proxy and the invariants of a chain. It implements race.Service.
type raceRound struct {
	*chain

	pair    history.Pair
	bursts  *clients.Bursts
	clients *clients.Pair
	window  history.FaultWindow
}

// runRace runs a round whose fault is a race. All its holds share one window.
func (c *chain) runRace(ctx context.Context, bursts *clients.Bursts, index int, plan race.Plan) error {
	f := &c.faults.faultsOf(index)[0]
	windows := &windowRecorder{scope: c.scope}
	if err := c.checkRace(ctx, plan.Pair); err != nil {
		return windows.addMissed(ctx, f, &fault.NoTargetError{Fault: race.Name, Reason: err.Error()})
	}
	defer clients.Direct{Load: bursts.Load}.HoldProbes()()
	r := &raceRound{chain: c, pair: plan.Pair, bursts: bursts, clients: bursts.NewPair()}
	defer r.clients.Close()
	ctx, resume := c.database.suspendChecks(ctx)
	defer resume()
	id := c.plan.windowID(f)
	compared := c.database.comparePair(ctx, plan, id)
	defer c.database.record()
	r.window = history.FaultWindow{
		ID: id, Fault: f.String(), Alone: true, Effective: true, Settlings: c.plan.settlingsBefore(f),
		InjectStarted: c.rec.elapsed(), ActiveFrom: c.rec.elapsed(),
	}
	missed := (&race.Round{Service: r, Plan: plan, Database: compared}).Run(ctx)
	r.linger(ctx) // or the serial runs of the next pair would get the blame for late work
	if missed != nil {
		return windows.addMissed(ctx, f, &fault.NoTargetError{Fault: race.Name, Reason: missed.Error()})
	}
	c.rec.emitFault(event.FaultHealed, r.window)
	return context.Cause(ctx)
}

// checkRace lets the other clients rest. It returns why a pair cannot run.
func (c *chain) checkRace(ctx context.Context, pair history.Pair) error {
	app, isApplication := c.plan.Server.(application.Server)
	if !isApplication || c.work.load.workload.BeginCued == nil || c.requests.proxy == nil {
		return fmt.Errorf("it needs the workload %s, and requests between roles", application.Workload)
	}
	for _, step := range []history.OperationStep{pair.First, pair.Second} {
		hasStep := func(o application.Operation) bool { return o.Name == step.Operation && o.Steps >= step.Number }
		if !slices.ContainsFunc(app.Operations(), hasStep) {
			return fmt.Errorf("the description has no operation %q with a step %d", step.Operation, step.Number)
		}
	}
	if !c.database.rest(ctx) {
		return fmt.Errorf("an earlier operation has not ended within %v", c.plan.Settings.RecoveryLimit())
	}
	return nil
}

// Send implements race.Service.
func (r *raceRound) Send(ctx context.Context, name string, cue *load.Cue) history.Operation {
	return r.clients.Send(ctx, name, cue, cue.First != nil)
}

// WarmUp implements race.Service. The failure of the race also stands for the user that its damage has blocked.
func (r *raceRound) WarmUp(ctx context.Context, mayReplace bool) (hasReplaced bool) {
	for i, step := range []history.OperationStep{r.pair.First, r.pair.Second} {
		isSecond := i == 1
		if isSecond && !r.pair.IsOtherClient {
			break
		}
		op := r.clients.Send(ctx, step.Operation, nil, isSecond)
		if monitor := r.work.liveness.monitor; op.Outcome != history.OK && mayReplace && monitor != nil {
			monitor.ExcuseUser(op.Process)
			r.clients.Replace(isSecond)
			r.clients.Send(ctx, step.Operation, nil, isSecond)
			hasReplaced = true
		}
	}
	return hasReplaced
}

// RequestsSince implements race.Service. It follows the calls from the serving nodes, and so leaves out the polls of workers.
func (r *raceRound) RequestsSince(since time.Duration) (all []race.Request) {
	roles := r.plan.System.Roles
	isCalled := map[int]bool{}
	for _, l := range r.requests.proxy.LogSince(r.rec.started.Add(since)) {
		from := roles.Of(l.From)
		to := roles.Of(l.To)
		if !from.Serves && !isCalled[l.From] || from.Trusted || from.CanReplace(to) || r.plan.Redactor.Finds(l.Name) {
			continue
		}
		isCalled[l.To] = true
		all = append(all, race.Request{From: from.Name, To: to.Name, Name: l.Name, IsRead: l.IsRead})
	}
	return all
}

// Hold implements race.Service.
func (r *raceRound) Hold(at race.Request) (held <-chan struct{}, release func() *history.RequestHit) {
	return r.requests.hold(at)
}

// hold keeps a request from its server until release is called, which returns nil if none has come.
func (l *requestLog) hold(at race.Request) (held <-chan struct{}, release func() *history.RequestHit) {
	roles := l.plan.System.Roles
	rule := proxy.Rule{Links: map[proxy.Link]bool{}, Request: at.Name, Nth: at.Nth, Count: 1, Outcome: proxy.RequestRaced, Delay: longestHold}
	for _, from := range roles.Members(at.From) {
		for _, to := range roles.Members(at.To) {
			rule.Links[proxy.Link{From: from, To: to}] = true
		}
	}
	active := l.proxy.Apply(rule)
	return active.FirstHit(), func() *history.RequestHit {
		limited, cancel := context.WithTimeout(context.Background(), longestHold)
		defer cancel()
		_ = active.Remove(limited) // it only waits for the delivery, whose failure the client sees
		for _, hit := range active.Result().Hits {
			return &history.RequestHit{
				AtUS: hit.At.Sub(l.rec.started).Microseconds(), From: hit.From, To: hit.To, Name: at.Name, Outcome: string(hit.Outcome),
				HeldMS: hit.Held.Milliseconds(),
			}
		}
		return nil
	}
}

// WaiveBroken implements race.Service.
//
// Suppose that an invariant demands one post for each title. A post that is sent twice breaks that even if the first has long ended, and
// the description never promised otherwise. That invariant is of no use for the rest of this cluster's life.
func (r *raceRound) WaiveBroken(ctx context.Context) {
	clients.Direct{Load: r.bursts.Load}.SendRetries(ctx)
	r.linger(ctx)
	patient, cancel := context.WithTimeout(ctx, r.plan.Settings.RecoveryLimit()/2)
	defer cancel()
	broken := r.database.brokenInvariants(ctx)
	for pause := minWorkPause; slices.ContainsFunc(broken, holdsEventually) && wait.Sleep(patient, pause); pause *= 2 {
		broken = r.database.brokenInvariants(ctx)
	}
	r.audit.waive(broken, r.window.InjectStarted, r.pair)
}

// linger lets a worker do what no invariant waits for, such as a second mail.
func (r *raceRound) linger(ctx context.Context) {
	if len(r.database.invariants()) > 0 && r.showsWorker() {
		wait.Sleep(ctx, timerTime)
	}
}

// showsWorker reports whether a role works after a response. One that has only ever answered does not, unless an invariant waits for it.
func (r *raceRound) showsWorker() bool {
	workers := r.database.workers(r.database.sampler.Servers)
	links := map[proxy.Link]bool{}
	for _, from := range workers {
		for to := range r.plan.Settings.Nodes {
			links[proxy.Link{From: from, To: to}] = true
		}
	}
	isAwaited := len(workers) > 0 && slices.ContainsFunc(r.database.invariants(), holdsEventually)
	return isAwaited || r.requests.proxy.Messages(links) > 0
}

// IsUndamaged implements race.Service.
func (r *raceRound) IsUndamaged(ctx context.Context) bool {
	defer r.stall.begin("")()
	return r.isUndamaged(ctx, r.bursts)
}

// Record implements race.Service. Unlike other faults, a race ends no session.
func (r *raceRound) Record(races history.Races, hit history.RequestHit) {
	w := &r.window
	isFirst := w.Races == nil
	w.Races = &races
	w.Requests = []history.RequestHit{hit}
	w.Nodes = []int{min(hit.From, hit.To), max(hit.From, hit.To)}
	w.Facts = map[string]int64{history.RequestsHit: w.Facts[history.RequestsHit] + 1}
	w.HealStarted = races.Last.Released
	w.Healed = r.rec.elapsed()
	r.rec.withHistory(func(h *history.History) {
		if isFirst {
			h.FaultWindows = append(h.FaultWindows, *w)
		}
		h.FaultWindows[len(h.FaultWindows)-1] = *w
	})
	if isFirst {
		r.rec.emitFault(event.FaultInjected, *w)
	}
}

// IsOver implements race.Service.
func (r *raceRound) IsOver() bool { return r.mustSettle(r.countWindows()) }

// Elapsed implements race.Service.
func (r *raceRound) Elapsed() time.Duration { return r.rec.elapsed() }
