package cycle

import (
	"context"
	"slices"

	"chaosctl/faults/proxy"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/providers"
	"chaosctl/runner/race"
)

// providerObserver looks for the work that an application has done twice at an external role. It implements providers.Service.
type providerObserver struct {
	scope
	load     *loadDriver
	audit    *audit
	requests *requestLog
	liveness *livenessChecker

	observer *providers.Observer // nil if the cycle compares nothing
}

// begin follows the start of the log of requests.
func (p *providerObserver) begin() {
	roles := p.plan.System.Roles
	hasProvider := slices.ContainsFunc(roles, func(r history.Role) bool { return r.External })
	mayRepeat := p.plan.Policy.IsControl || race.IsIn(p.plan.Schedule) // a race sends steps twice by itself
	if !hasProvider || p.requests.proxy == nil || p.load.workload.BeginAgain == nil || mayRepeat {
		return
	}
	p.requests.proxy.Transcribe(func(l proxy.Link) bool { return roles.Of(l.To).External && !roles.Of(l.From).External })
	p.observer = providers.New(p, providers.Config{
		Roles: roles, Operations: p.load.workload.Operations, HasOtherClients: len(p.plan.System.Drivers) > 0 && !p.plan.Policy.SkipsDrivers,
		Patience: p.plan.Settings.RecoveryLimit(), Started: p.rec.started, MayBeKnown: p.mayBeKnown,
	})
}

func (p *providerObserver) mayBeKnown(route string) bool {
	signature := metrics.SignatureOfDuplicate(p.plan.Redactor.Text(route))
	return slices.ContainsFunc(p.plan.Known, func(k metrics.KnownFailure) bool { return k.Signature.Matches(signature) })
}

// check reports whether a chain may go on. Call it while the clients rest.
func (p *providerObserver) check(ctx context.Context) bool {
	isClean := true
	p.observe(ctx, func() { isClean = p.observer.Check(ctx) })
	return isClean
}

// finish runs after the last evaluation of the invariants. One that is broken makes a further wait needless.
func (p *providerObserver) finish(ctx context.Context, isInOutage bool) {
	p.observe(ctx, func() {
		if !p.audit.hasViolation() && !isInOutage {
			p.observer.Finish(ctx)
		}
		p.load.recordOperations()
	})
}

func (p *providerObserver) observe(ctx context.Context, do func()) {
	if p.observer == nil {
		return
	}
	defer clients.Direct{Load: p.load.clients}.HoldProbes()()
	p.liveness.alone(ctx, func() {
		do()
		p.record(p.observer.Result())
	})
}

// record also withdraws the clearance of the faults that have met a duplicate. A worker may have made it several rounds later.
func (p *providerObserver) record(result *history.Providers) {
	if result == nil {
		return
	}
	for i := range result.Repeats {
		result.Repeats[i].Route = p.plan.Redactor.Text(result.Repeats[i].Route)
	}
	p.rec.withHistory(func(h *history.History) {
		h.Providers = result
		d := result.Duplicate()
		for i, w := range h.FaultWindows {
			if d != nil && w.Meets(d.First, d.Decided) {
				h.FaultWindows[i].Cleared = false
			}
		}
	})
}

// TakeTranscripts implements providers.Service.
func (p *providerObserver) TakeTranscripts() []proxy.Transcript {
	return p.requests.proxy.TakeTranscripts()
}

// Progress implements providers.Service.
func (p *providerObserver) Progress() ([]history.Operation, []history.FaultWindow) {
	return clients.Direct{Load: p.load.clients}.Ended(0), p.rec.windows()
}

// Send implements providers.Service.
func (p *providerObserver) Send(ctx context.Context, name string) history.Operation {
	return p.load.clients.SendOne(ctx, name)
}

// Repeat implements providers.Service.
func (p *providerObserver) Repeat(ctx context.Context, like history.Operation) history.Operation {
	return p.load.clients.SendLike(ctx, like)
}
