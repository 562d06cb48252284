package cycle

import (
	"cmp"
	"slices"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
	"chaosctl/runner/sweep"
)

func (s *sweepStage) isCalled(node int) bool {
	links := map[proxy.Link]bool{}
	for from := range s.plan.Settings.Nodes {
		links[proxy.Link{From: from, To: node}] = true
	}
	return s.requests.proxy != nil && s.requests.proxy.Messages(links) > 0
}

// changingLinks returns the links that have carried a request which may change something, since the stage has begun.
func (s *sweepStage) changingLinks(isOfInterest func(protocol.Entry) bool) (links []proxy.Link) {
	if s.requests.proxy == nil {
		return nil
	}
	isChange := func(e protocol.Entry) bool {
		return (!e.IsRead && !e.IsHandshake || e.Protocol == protocol.Unknown) && isOfInterest(e)
	}
	for link, traffic := range s.requests.proxy.RequestsSince(s.earlierRequests) {
		if slices.ContainsFunc(traffic.Entries, isChange) {
			links = append(links, link)
		}
	}
	return links
}

// idleWorkers returns the roles of workers that have only read, if anything. No fault can have met their work.
func (s *sweepStage) idleWorkers() (idle []string) {
	roles := s.plan.System.Roles
	links := s.changingLinks(func(protocol.Entry) bool { return true })
	for _, node := range s.workers {
		role := roles.Of(node)
		hasSent := slices.ContainsFunc(links, func(l proxy.Link) bool { return roles.Of(l.From).CanReplace(role) })
		if s.isWorker(role.Name) && !role.Optional && !hasSent && !s.hasChanged[role.Name] {
			idle = each.AppendNew(idle, role.Name)
		}
	}
	return idle
}

// uncompared returns the roles with data that have got changes, and have no source. A broker only passes work on. If no source has had
// any row of the application, that keeps its data itself.
func (s *sweepStage) uncompared() (unread []string) {
	roles := s.plan.System.Roles
	isStored := func(e protocol.Entry) bool {
		return !slices.Contains([]string{protocol.AMQP, protocol.NATS, protocol.Kafka}, e.Protocol)
	}
	links := s.changingLinks(isStored)
	// A service that passes changes on to a store is no store itself.
	sends := func(node int) bool {
		return slices.ContainsFunc(links, func(l proxy.Link) bool { return l.From == node })
	}
	hasLostSQLite := len(s.sources) == 0 && s.requests.sqlite.HasSeenDatabase()
	var written []int
	for _, l := range links {
		if to := roles.Of(l.To); !to.External && !roles.Of(l.From).CanReplace(to) && (!to.IsTested() || !s.hasChanged[to.Name] && !sends(l.To)) {
			written = append(written, l.To)
		}
	}
	if !s.hasStored && len(written) == 0 || hasLostSQLite {
		written = append(written, roles.Serving(s.plan.Settings.Nodes)...)
	}
	for _, node := range written {
		if role := roles.Of(node); (role.HoldsData || hasLostSQLite && role.Serves) && !role.Optional && !s.isRead[role.Name] {
			unread = each.AppendNew(unread, cmp.Or(role.Name, history.OnlyRole)+s.plan.Redactor.Text(s.whyUnread[role.Name]))
		}
	}
	for _, file := range s.requests.sqlite.Unreleased() {
		if !s.isExcepted(file, "") {
			unread = each.AppendNew(unread, s.plan.Redactor.Text(file)+" (its lock is never released)")
		}
	}
	slices.Sort(unread)
	return unread
}

// unreadStores returns those of the uncompared roles about whose data the search can say nothing.
func (s *sweepStage) unreadStores(c sweep.Config) []string {
	writes := slices.ContainsFunc(c.Operations, func(o application.Operation) bool { return !o.IsRead })
	if !s.isWanted || c.HasInvariants || !writes && !s.plan.runsSuite() {
		return nil
	}
	return s.uncompared()
}
