package search

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
)

// addLink adds the faults on the connections from one role to another.
func addLink(s *service, seen profile.Link) {
	link := profile.Link{From: s.cluster.canonical(seen.From), To: s.cluster.canonical(seen.To), Protocol: seen.Protocol}
	if slices.Contains(s.links, link) || len(s.links) == profile.MaxLinks {
		return
	}
	s.links = append(s.links, link)
	name := fmt.Sprintf("link from %s to %s", label(link.From), label(link.To))
	hasEveryday := map[string]bool{}
	for _, t := range s.tacticsFor(linkTypes(link.Protocol)...) {
		one := t.at(name, func(m *move, f fault.Fault) { hitLink(m, link, m.lasting(f, linkDuration(m, t))) })
		if s.table.byName[one.name] != nil { // another port of the link has it
			continue
		}
		if one.isSilent {
			if link.From != link.To { // only this fault reaches a stream or an idle connection
				one.priority = s.priorityOfLengthy(inDepth)
			}
			s.table.add(one, waiting, "silence", name)
			if link.From == link.To {
				addFailoverAfter(s, one, t, link.To)
			}
			continue
		}
		if t.target == fault.OnTimeout {
			s.table.add(t.at(name, func(m *move, f fault.Fault) { outlastTimeout(m, link, f) }), waiting, "timeouts", name)
			one.name += ", briefly"
		} else if link.From == link.To {
			addHinderedCatchUp(s, link.To, t)
		}
		if !hasEveryday[t.kind] || t.target == fault.OnHTTPLink {
			one.priority = everyday
		}
		hasEveryday[t.kind] = true
		s.table.add(one, onLinks, name, t.kind)
	}
}

// linkDuration returns how long a fault on a link lasts. The first try of an HTTP error is long: it lets some requests pass, and so
// can reach the later steps of an exchange. A try after only misses is long too, because the link may be quiet.
func linkDuration(m *move, t *tactic) time.Duration {
	isFirstHTTPError := t.target == fault.OnHTTPLink && m.target.tries == 0
	if isFirstHTTPError || m.target.hasOnlyMissed() {
		return m.long()
	}
	return m.duration()
}

func linkTypes(protocol profile.Protocol) []fault.TargetType {
	switch protocol {
	case profile.HTTP:
		return []fault.TargetType{fault.OnHTTPLink, fault.OnLink, fault.OnTimeout}
	case profile.UDP:
		return nil
	}
	return []fault.TargetType{fault.OnLink, fault.OnTimeout}
}

// hitLink adds a fault on a link. Tries alternate between the connections of all callers and those of one. If the target has only
// missed so far, it takes all callers. On a link within one role, the first try takes one node.
func hitLink(m *move, link profile.Link, f fault.Fault) {
	callers := m.cluster.selector(link.From)
	servers := m.cluster.selector(link.To)
	hitsAll := m.target.tries%2 == 0 || m.target.hasOnlyMissed()
	switch {
	case link.From == link.To && hitsAll && m.target.tries > 0:
		m.putOnEach(m.with(f, params{"direction": "in", "peers": servers}), m.cluster.members(link.To))
	case link.From == link.To:
		m.put(m.with(m.aimed(f, m.oneOf(link.To)), params{"direction": "both", "peers": servers}), 0)
	case hitsAll:
		m.putOnEach(m.with(f, params{"direction": "in", "peers": callers}), m.cluster.members(link.To))
	default:
		m.put(m.with(m.aimed(f, m.victimOf(link.From)), params{"direction": "out", "peers": servers}), 0)
	}
}

// outlastTimeout adds a fault that lasts longer than the callers' timeout. The first try assumes that this is at most the recovery
// limit. Later tries assume longestTimeout.
func outlastTimeout(m *move, link profile.Link, f fault.Fault) {
	timeout := m.recoveryLimit()
	if m.target.tries > 0 {
		timeout = longestTimeout
	}
	hitLink(m, link, m.lasting(f, m.outlasting(timeout)))
}
