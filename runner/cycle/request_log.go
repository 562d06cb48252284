package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/silence"
	"chaosctl/metrics/history"
	"chaosctl/runner/profiler"
	"chaosctl/runner/schedule"
)

// requestLog keeps the requests between the roles of a cycle, so that a failure can be traced to one of them.
type requestLog struct {
	scope

	proxy     *proxy.Proxy // nil if the cluster has none
	logged    []proxy.Logged
	isAwaited map[int]bool // by the position in logged
}

// prepare gives a new cluster a proxy that logs its requests, even if no fault needs one. It ignores errors: without the log, a failure is
// only named less exactly.
func (l *requestLog) prepare(ctx context.Context) {
	p := l.plan
	if !p.logsRequests() || !p.System.Roles.AreDifferent() || profiler.Obstacle(p.Place) != "" {
		return
	}
	if !slices.ContainsFunc(append([]schedule.Schedule{p.Schedule}, p.Later...), selectsPorts) {
		_, _ = l.nodes.harness.Proxy(ctx)
	}
}

// selectsPorts reports whether a fault may have a proxy for its own ports, so that all other connections stay direct.
func selectsPorts(s schedule.Schedule) bool {
	return slices.ContainsFunc(s.Faults(), func(f fault.Fault) bool { return f.Param("port") != "" && f.Param("port") != "all" })
}

func (l *requestLog) begin(ctx context.Context) {
	if l.plan.System.Roles.AreDifferent() {
		l.proxy = l.nodes.harness.RunningProxy(ctx)
	}
	if l.proxy != nil {
		l.proxy.BeginLog()
	}
}

// end takes the log from the proxy. Call it before the nodes stop, which would cut their requests short.
func (l *requestLog) end(ctx context.Context) {
	if l.proxy != nil {
		l.logged = l.proxy.EndLog()
		l.findAwaited(ctx)
	}
}

// findAwaited finds the old requests for whose response the caller still waits. It asks the kernel which connections are open, because the
// proxy cannot see a caller close a silent connection.
func (l *requestLog) findAwaited(ctx context.Context) {
	silencer := silence.Of(l.plan.Lab.Network())
	if silencer == nil {
		return
	}
	l.isAwaited = map[int]bool{}
	openPorts := map[proxy.Link][]uint16{}
	for i, r := range l.logged {
		if !r.Ended.IsZero() || time.Since(r.Sent) < l.plan.Settings.RecoveryLimit()/2 {
			continue
		}
		if _, isListed := openPorts[r.Link]; !isListed {
			openPorts[r.Link], _ = silencer.OpenPorts(ctx, r.From, r.To) // without them, a hang is only named less exactly
		}
		l.isAwaited[i] = slices.Contains(openPorts[r.Link], r.Port)
	}
}

// requests returns History.Requests.
func (l *requestLog) requests() (all []history.Request) {
	roles := l.plan.System.Roles
	offset := func(at time.Time) time.Duration {
		if at.IsZero() {
			return history.Never
		}
		return max(0, at.Sub(l.rec.started))
	}
	for i, r := range l.logged {
		from := roles.Of(r.From)
		isBetweenReplicas := from.CanReplace(roles.Of(r.To))
		if isBetweenReplicas || l.plan.Redactor.Finds(r.Name) {
			continue
		}
		all = append(all, history.Request{
			From: r.From, To: r.To, Name: r.Name, IsRead: r.IsRead, Keys: r.Keys, Took: r.Took,
			Statement: l.plan.Redactor.Text(r.Statement), TraceID: l.plan.Redactor.Text(r.TraceID), Port: r.Port,
			Sent: offset(r.Sent), Ended: offset(r.Ended), Response: r.Response, Outcome: string(r.Outcome), IsAwaited: l.isAwaited[i],
		})
	}
	return all
}
