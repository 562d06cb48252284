package profiler

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// WatchRequests records the requests between different roles, if the nodes have yet to start. A decoder must see a whole connection.
func (p *Profiler) WatchRequests(ctx context.Context, intercept func(context.Context) (*proxy.Proxy, error)) {
	roles := p.nodes[0].Config().Roles
	if !roles.AreDifferent() || p.nodes[0].Running() {
		return
	}
	var err error
	p.proxy, err = intercept(ctx)
	if err != nil {
		p.gaps = append(p.gaps, fmt.Sprintf("no profile of requests: %v", err))
	}
}

// BeginLoad leaves the earlier requests out of the profile, except for handshakes.
func (p *Profiler) BeginLoad() { p.beforeLoad = p.Mark() }

// addRequests adds the handshakes, and the other requests since BeginLoad. No fault can reach those that only the setup sends.
func (p *Profiler) addRequests(to *profile.Profile) {
	if p.proxy == nil {
		return
	}
	roles := p.nodes[0].Config().Roles
	counts := map[profile.Request]int{}
	possibleErrors := map[profile.Request]protocol.ErrorSet{}
	var gaps []string
	for link, traffic := range p.proxy.Requests() {
		gaps = append(gaps, hiddenNames(roles.Of(link.From), roles.Of(link.To), traffic, p.beforeLoad[link])...)
		for _, e := range traffic.Entries {
			r := profile.Request{
				From: roles.Of(link.From).Name, To: roles.Of(link.To).Name,
				Name: e.Name, Protocol: profile.Protocol(e.Protocol), IsHandshake: e.IsHandshake, IsRead: e.IsRead, IsOneWay: e.IsOneWay,
			}
			total := e.Count
			if !e.IsHandshake {
				e.Count -= countOf(p.beforeLoad[link], e.Name)
			}
			if e.Count == 0 && protocol.IsNumberedExchange(e.Name) { // a late step of a handshake, such as a subscription
				r.IsHandshake = true
				e.Count = total
			}
			if e.Count > 0 {
				counts[r] += e.Count
				possibleErrors[r] |= e.Errors
			}
		}
	}
	gaps = append(gaps, describeBypasses(p.proxy.Bypasses(), roles)...)
	slices.Sort(gaps)
	to.Gaps = append(to.Gaps, slices.Compact(gaps)...)
	for r, count := range counts {
		r.Errors = strings.Join(possibleErrors[r].Names(), " ")
		r.Count = count
		to.Requests = append(to.Requests, r)
	}
	slices.SortFunc(to.Requests, func(a, b profile.Request) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.String(), b.String()))
	})
	if len(to.Requests) > profile.MaxRequests {
		to.Requests = to.Requests[:profile.MaxRequests]
		to.Gaps = append(to.Gaps, fmt.Sprintf("no complete profile: it has only the %d most frequent requests", profile.MaxRequests))
	}
}

// describeBypasses leaves out the links between replicas, at whose requests the search does not aim.
func describeBypasses(links []lab.Link, roles history.Roles) (gaps []string) {
	const remedy = ": only a sandbox can hit their requests"
	for _, l := range links {
		to := roles.Of(l.To)
		if l.From == proxy.UnknownSender {
			gaps = append(gaps, fmt.Sprintf("no connection to %s has passed its listener, so its callers may bypass it", to.Name)+remedy)
		} else if from := roles.Of(l.From); !from.CanReplace(to) {
			gaps = append(gaps, fmt.Sprintf("connections from %s to %s bypass its listener", from.Name, to.Name)+remedy)
		}
	}
	return gaps
}

// linksOf returns the links that have carried some requests. Their ports are unknown.
func linksOf(requests []profile.Request) (links []profile.Link) {
	for _, r := range requests {
		link := profile.Link{From: r.From, To: r.To, Protocol: profile.TCP}
		if r.Protocol == profile.HTTP {
			link.Protocol = profile.HTTP
		}
		links = each.AppendNew(links, link)
	}
	return links
}

// hiddenNames says why requests of the load lack their names, on a link at whose requests the search aims.
func hiddenNames(from, to history.Role, total, beforeLoad protocol.Traffic) (gaps []string) {
	if from.Trusted || from.CanReplace(to) {
		return nil
	}
	link := profile.Request{From: from.Name, To: to.Name}.Link()
	for obstacle, count := range total.Obstacles {
		if count > beforeLoad.Obstacles[obstacle] {
			gaps = append(gaps, fmt.Sprintf("on %s, %v", link, obstacle))
		}
	}
	return gaps
}
