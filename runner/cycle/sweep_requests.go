package cycle

import (
	"slices"
	"time"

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
	for _, l := range s.requests.since(s.rec.started.Add(since)) {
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
			IsAtQueue:   slices.Contains([]string{protocol.Redis, protocol.AMQP, protocol.NATS, protocol.Kafka}, entry.Protocol),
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
