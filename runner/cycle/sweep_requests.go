package cycle

import (
	"slices"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster/hook/sqlitecalls"
	"chaosctl/cluster/lab"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/race"
	"chaosctl/runner/sweep"
)

// TakeSources implements sweep.Service.
func (s *sweepStage) TakeSources() []string {
	if s.requests.proxy == nil {
		return nil
	}
	return each.Map(s.requests.proxy.TakeSources(), s.plan.Redactor.Pattern)
}

// RequestsSince implements sweep.Service. It follows the calls from the serving nodes, and so tells them from the polls of workers.
func (s *sweepStage) RequestsSince(since time.Duration) (all []sweep.Request) {
	roles := s.plan.System.Roles
	isCalled := map[int]bool{}
	for _, l := range s.loggedSince(s.rec.started.Add(since)) {
		from, to := roles.Of(l.From), roles.Of(l.To)
		isLocal := l.From == l.To
		if from.Trusted || from.CanReplace(to) && !isLocal {
			continue
		}
		var entry protocol.Entry
		if !isLocal {
			entry = s.entryOf(l)
		}
		if entry.Protocol == protocol.Unknown { // Without a decoder, the first exchanges of a connection may be its whole work.
			l.IsHandshake, l.IsRead = false, false
		}
		isEnvelope := entry.Protocol == protocol.SMTP && l.Name != "DATA" && l.Name != "BDAT"
		q := sweep.Request{
			Request: race.Request{From: s.canonical(from), To: s.canonical(to), Name: s.plan.Redactor.Pattern(l.Name), IsRead: l.IsRead},
			Sent:    l.Sent.Sub(s.rec.started), IsOpen: l.Ended.IsZero() && l.Outcome == "", Keys: l.Keys,
			IsOfWorker: !from.Serves && !isCalled[l.From], IsInTransaction: l.IsInTransaction || isEnvelope,
			IsUnseen:    !l.IsRead && s.isUnseen(l.To),
			IsHandshake: l.IsHandshake, IsHTTP: entry.Protocol == protocol.HTTP, IsOneWay: entry.IsOneWay, Errors: entry.Errors.Names(),
		}
		if isLocal {
			q.To = history.SQLite
			q.IsUnseen = false
		}
		isCalled[l.To] = isCalled[l.To] || !q.IsOfWorker
		all = append(all, q)
	}
	return all
}

// loggedSince returns the requests at the proxy and the transactions of SQLite, in order.
func (s *sweepStage) loggedSince(since time.Time) []proxy.Logged {
	all := s.commits.since(since)
	if s.requests.proxy != nil {
		all = append(all, s.requests.proxy.LogSince(since)...)
	}
	slices.SortStableFunc(all, func(a, b proxy.Logged) int { return a.Sent.Compare(b.Sent) })
	return all
}

// canonical returns the first role of those that can replace each other.
func (s *sweepStage) canonical(role history.Role) string {
	roles := s.plan.System.Roles
	if len(roles) == 0 {
		return history.OnlyRole
	}
	return roles[slices.IndexFunc(roles, role.CanReplace)].Name
}

// isUnseen reports whether an invariant may depend on the data of a node whose rows are not compared. The keys of Redis that
// expire are among those.
func (s *sweepStage) isUnseen(node int) bool {
	role := s.plan.System.Roles.Of(node)
	if role.External {
		return slices.ContainsFunc(s.rec.history.Invariants, func(v history.Invariant) bool { return v.At == role.Name })
	}
	return role.HoldsData && !s.isWhole[role.Name]
}

func (s *sweepStage) entryOf(l proxy.Logged) protocol.Entry {
	find := func() int {
		return slices.IndexFunc(s.entries[l.Link].Entries, func(e protocol.Entry) bool { return e.Name == l.Name })
	}
	if find() < 0 {
		s.entries = s.requests.proxy.Requests()
	}
	if i := find(); i >= 0 {
		return s.entries[l.Link].Entries[i]
	}
	return protocol.Entry{}
}

// commitLog has the BEGIN and the COMMIT of each transaction of SQLite, as requests from a node to itself.
type commitLog struct {
	close func()

	mu     sync.Mutex
	logged []proxy.Logged
}

func (s scope) logCommits() *commitLog {
	l := &commitLog{close: func() {}}
	if watcher := sqlitecalls.Of(s.plan.Server); watcher != nil {
		l.close = watcher.Follow(func(e sqlitecalls.Event) syscall.Errno {
			if node := s.nodeOf(e); node >= 0 && e.Step != sqlitecalls.End {
				l.mu.Lock()
				defer l.mu.Unlock()
				l.logged = append(l.logged, proxy.Logged{
					Link: proxy.Link{From: node, To: node}, Name: e.Request(), IsInTransaction: e.Step == sqlitecalls.Begin,
					Sent: time.Now(), Ended: time.Now(), Response: history.ResponseOK,
				})
			}
			return 0
		})
	}
	return l
}

func (l *commitLog) since(since time.Time) []proxy.Logged {
	l.mu.Lock()
	defer l.mu.Unlock()
	return each.Filter(l.logged, func(q proxy.Logged) bool { return !q.Sent.Before(since) })
}

func (s scope) runs() []lab.Process { return each.Map(s.nodes.all(), lab.Node.Process) }

func (s scope) nodeOf(e sqlitecalls.Event) int { return e.Node(s.runs()) }
