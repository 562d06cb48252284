package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/runner/profiler"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/proxy"
	"chaosctl/metrics/history"
)

// requestLog keeps the requests between the roles of a cycle, so that a failure can be traced to one of them.
type requestLog struct {
	plan  *plan
	rec   *recorder
	nodes *nodeSet

	proxy  *proxy.Proxy // nil if the cluster has none
	logged []proxy.Logged
}

// prepare gives a new cluster a proxy, also if no fault needs one. Without it, a failure is only named less exactly.
func (l *requestLog) prepare(ctx context.Context) {
	p := l.plan
	if !p.logsRequests || !hasDifferentRoles(p.roles) || profiler.Obstacle(p.place) != "" {
		return
	}
	if !slices.ContainsFunc(append([]schedule.Schedule{p.schedule}, p.later...), selectsPorts) {
		_, _ = l.nodes.harness.Proxy(ctx)
	}
}

func hasDifferentRoles(roles history.Roles) bool {
	return slices.ContainsFunc(roles, func(r history.Role) bool { return !r.CanReplace(roles[0]) })
}

// selectsPorts reports whether a fault may have a proxy for its own ports, so that all other connections stay direct.
func selectsPorts(s schedule.Schedule) bool {
	return slices.ContainsFunc(s.Faults(), func(f fault.Fault) bool { return f.Param("port") != "" && f.Param("port") != "all" })
}

func (l *requestLog) begin(ctx context.Context) {
	if hasDifferentRoles(l.plan.roles) {
		l.proxy = l.nodes.harness.RunningProxy(ctx)
	}
	if l.proxy != nil {
		l.proxy.BeginLog()
	}
}

// end precedes the stop of the nodes, which would cut their requests short.
func (l *requestLog) end() {
	if l.proxy != nil {
		l.logged = l.proxy.EndLog()
	}
}

// requests returns History.Requests.
func (l *requestLog) requests() (all []history.Request) {
	roles := l.plan.roles
	offset := func(at time.Time) time.Duration {
		if at.IsZero() {
			return history.Never
		}
		return max(0, at.Sub(l.rec.started))
	}
	for _, r := range l.logged {
		from := roles.Of(r.From)
		isBetweenReplicas := from.CanReplace(roles.Of(r.To))
		if isBetweenReplicas || l.plan.redactor.Text(r.Name) != r.Name {
			continue
		}
		all = append(all, history.Request{
			From: r.From, To: r.To, Name: r.Name, IsRead: r.IsRead, Keys: r.Keys,
			Sent: offset(r.Sent), Ended: offset(r.Ended), Response: r.Response, Outcome: string(r.Outcome),
		})
	}
	return all
}
