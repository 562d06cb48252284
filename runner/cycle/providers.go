package cycle

import (
	"context"
	"fmt"
	"slices"

	"chaosctl/faults/proxy"
	"chaosctl/faults/proxy/providerfeed"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/race"
)

// providerObserver follows the calls of external roles. The sweep compares them as rows. Under load, no run has its own rows, so only
// the plainest duplicate shows: one request with the key of an operation has created two objects.
type providerObserver struct {
	scope
	load     *loadDriver
	audit    *audit
	requests *requestLog

	source *providerfeed.Source // It is nil if no role is a provider.
}

// begin follows the start of the log of requests.
func (p *providerObserver) begin() {
	roles := p.plan.System.Roles
	hasProvider := slices.ContainsFunc(roles, func(r history.Role) bool { return r.External })
	if hasProvider && p.requests.proxy != nil && (p.load.workload.BeginCued != nil || p.plan.runsSuite()) {
		p.requests.proxy.Transcribe(func(l proxy.Link) bool { return roles.Of(l.To).External && !roles.Of(l.From).External })
		p.source = providerfeed.New(roles, p.requests.proxy.TakeTranscripts)
	}
}

// finish gives a worker the recovery limit to repeat a call whose response it has not got, and the service as long to take a duplicate
// back. A broken invariant makes that wait needless.
func (p *providerObserver) finish(ctx context.Context, isInOutage bool) {
	if p.source == nil || p.plan.Policy.IsControl || race.IsIn(p.plan.Schedule) { // A race sends steps twice by itself.
		return
	}
	var found history.Providers
	wait.Poll(ctx, func(int) bool {
		var isOpen bool
		found, isOpen = p.count()
		return !isOpen || isInOutage || p.audit.hasViolation()
	})
	p.rec.withHistory(func(h *history.History) {
		if found.Compared+len(found.Repeats) > 0 && h.Providers == nil {
			h.Providers = &found
		}
		d := found.Duplicate()
		for i, w := range h.FaultWindows {
			h.FaultWindows[i].Cleared = w.Cleared && (d == nil || !w.Meets(d.First, d.Decided))
		}
	})
}

// count also reports whether the service may still change the result.
func (p *providerObserver) count() (found history.Providers, isOpen bool) {
	windows := p.rec.windows()
	byKey := map[string][]history.Operation{}
	for _, op := range p.rec.history.Operations {
		byKey[op.Key] = append(byKey[op.Key], op)
	}
	equal := map[string][]*providerfeed.Object{}
	var order []string
	for _, o := range p.source.Unfollowed() {
		if len(o.Keys) == 0 || o.IsUndone {
			continue
		}
		request := fmt.Sprint(o.Route, o.Fingerprint, o.Keys)
		if equal[request] == nil {
			order = append(order, request)
		}
		equal[request] = append(equal[request], o)
	}
	isUsual := map[string]bool{} // The route gets equal requests without a fault too.
	for _, request := range order {
		objects := equal[request]
		first, last := objects[0], objects[len(objects)-1]
		attempts := slices.Concat(each.Map(first.Keys, func(key string) []history.Operation { return byKey[key] })...)
		if len(attempts) == 0 {
			continue
		}
		r := history.Repeat{
			Kind: first.Kind, Route: p.plan.Redactor.Text(first.Route), Provider: first.Provider, Operation: attempts[0].ID, Key: attempts[0].Key,
			Found: len(objects), Usual: len(attempts), First: first.Sent.Sub(p.rec.started), Decided: last.Sent.Sub(p.rec.started),
		}
		i := slices.IndexFunc(windows, func(w history.FaultWindow) bool { return w.Meets(r.First, r.Decided) })
		isDuplicate := r.Found > r.Usual
		if i < 0 {
			isUsual[r.Route] = isUsual[r.Route] || isDuplicate
			continue
		}
		r.Decided = max(r.First, windows[i].InjectStarted)
		if isDuplicate && !slices.ContainsFunc(found.Repeats, func(other history.Repeat) bool { return other.Route == r.Route }) {
			found.Repeats = append(found.Repeats, r)
		}
		if r.Kind == history.RepeatedObject {
			found.Compared++
			mayBeRepeated := last.Response == "" && attempts[len(attempts)-1].Outcome == history.OK
			isOpen = isOpen || (isDuplicate || mayBeRepeated) && p.rec.elapsed() < last.Sent.Sub(p.rec.started)+p.plan.Settings.RecoveryLimit()
		}
	}
	found.Repeats = slices.DeleteFunc(found.Repeats, func(r history.Repeat) bool { return isUsual[r.Route] })
	return found, isOpen
}
