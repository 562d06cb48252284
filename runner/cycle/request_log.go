package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/hook/sqlitecalls"
	"chaosctl/cluster/lab"
	"chaosctl/faults/commit"
	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/silence"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/profiler"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
)

// requestLog keeps the requests between the roles of a cycle, so that a failure can be traced to one of them.
type requestLog struct {
	scope

	proxy     *proxy.Proxy         // nil if the cluster has none
	sqlite    *sqlitecalls.Watcher // nil if its calls are not filtered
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
	if l.sqlite = sqlitecalls.Of(l.plan.Server); l.sqlite != nil {
		l.sqlite.BeginLog(func() []lab.Process { return each.Map(l.nodes.all(), lab.Node.Process) })
		if l.plan.runsSuite() {
			l.sqlite.IgnoreTests()
		}
	}
}

// since returns the requests from some time on, in order. The steps of SQLite are requests from a node to itself.
func (l *requestLog) since(since time.Time) (all []proxy.Logged) {
	if l.proxy != nil {
		all = l.proxy.LogSince(since)
	}
	for _, step := range l.sqlite.LogSince(since) {
		all = append(all, proxy.Logged{
			Link: proxy.Link{From: step.Node, To: step.Node}, Name: step.Request(), IsInTransaction: step.Step == sqlitecalls.Begin,
			Sent: step.At, Ended: step.Ended, Response: history.ResponseOK, Outcome: proxy.Outcome(step.Outcome),
		})
	}
	slices.SortStableFunc(all, func(a, b proxy.Logged) int { return a.Sent.Compare(b.Sent) })
	return all
}

// end takes the log from the proxy. Call it before the nodes stop, which would cut their requests short.
func (l *requestLog) end(ctx context.Context) {
	l.logged = proxy.WithoutHandshakes(l.since(time.Time{}))
	if l.proxy != nil {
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
func (l *requestLog) requests() []history.Request { return l.describe(l.logged) }

func (l *requestLog) describe(logged []proxy.Logged) (all []history.Request) {
	roles := l.plan.System.Roles
	offset := func(at time.Time) time.Duration {
		if at.IsZero() {
			return history.Never
		}
		return max(0, at.Sub(l.rec.started))
	}
	for i, r := range logged {
		if r.From != r.To && roles.Of(r.From).CanReplace(roles.Of(r.To)) {
			continue
		}
		all = append(all, history.Request{
			From: r.From, To: r.To, Name: l.plan.Redactor.Pattern(r.Name), IsRead: r.IsRead, Keys: r.Keys, Took: r.Took,
			Statement: l.plan.Redactor.Text(r.Statement), TraceID: l.plan.Redactor.Text(r.TraceID), Port: r.Port,
			Sent: offset(r.Sent), Ended: offset(r.Ended), Response: r.Response, Outcome: string(r.Outcome), IsAwaited: l.isAwaited[i],
		})
	}
	return all
}

// longestHold only bounds a mistake. A race releases its request as soon as the second step has ended or is blocked.
const longestHold = time.Minute

// hold keeps a request from its server until release is called, which returns nil if none has come.
func (l *requestLog) hold(at race.Request) (held <-chan struct{}, release func() *history.RequestHit) {
	var end func() []proxy.Hit
	if at.To == history.SQLite {
		nodes := l.plan.System.Roles.Members(at.From)
		if len(nodes) == 0 { // Without roles, each node serves.
			nodes = l.plan.System.Roles.Serving(l.plan.Settings.Nodes)
		}
		held, end = commit.Target{Watcher: l.sqlite, Nodes: nodes, Request: at.Name, Nth: at.Nth}.Hold()
	} else {
		held, end = l.holdAtProxy(at)
	}
	return held, func() *history.RequestHit {
		for _, hit := range end() {
			return &history.RequestHit{
				AtUS: hit.At.Sub(l.rec.started).Microseconds(), From: hit.From, To: hit.To, Name: at.Name, Outcome: string(hit.Outcome),
				HeldMS: hit.Held.Milliseconds(),
			}
		}
		return nil
	}
}

func (l *requestLog) holdAtProxy(at race.Request) (held <-chan struct{}, release func() []proxy.Hit) {
	roles := l.plan.System.Roles
	rule := proxy.Rule{Links: map[proxy.Link]bool{}, Request: at.Name, Nth: at.Nth, Count: 1, Outcome: proxy.RequestRaced, Delay: longestHold}
	for _, from := range roles.Members(at.From) {
		for _, to := range roles.Members(at.To) {
			rule.Links[proxy.Link{From: from, To: to}] = true
		}
	}
	active := l.proxy.Apply(rule)
	return active.FirstHit(), func() []proxy.Hit {
		limited, cancel := context.WithTimeout(context.Background(), longestHold)
		defer cancel()
		_ = active.Remove(limited) // it only waits for the delivery, whose failure the client sees
		return active.Result().Hits
	}
}
