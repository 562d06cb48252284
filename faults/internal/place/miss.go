package place

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// maxListed limits the names in the reason for a miss.
const maxListed = 16

// miss holds the facts about a rule without a hit.
type miss struct {
	rule   proxy.Rule
	result proxy.Result
	during map[proxy.Link]protocol.Traffic // on the links of the rule
	total  map[proxy.Link]protocol.Traffic // on all links, since the nodes started
}

// NoteMiss records why a rule had no hit.
func NoteMiss(w *history.FaultWindow, p *proxy.Proxy, rule proxy.Rule, active *proxy.ActiveRule) {
	m := miss{rule: rule, result: active.Result(), during: active.Requests(), total: p.Requests()}
	seen := m.onLinks(m.total)
	hasCome := m.result.Sent+m.result.Refusals > 0 || slices.ContainsFunc(seen, m.matches) || slices.ContainsFunc(seen, m.aimsAtExchangesOf)
	if len(seen) > 0 && !hasCome {
		w.Facts[history.RequestUnseen] = 1
		w.PresentRequests = m.present()
	}
	w.Reason = m.reason()
}

// present returns the requests that came during the fault and will come again, unlike a handshake or one that fills a cache.
func (m miss) present() (names []string) {
	counts := map[string]int{}
	for _, e := range m.onLinks(m.total) {
		counts[e.Name] += e.Count
	}
	for _, e := range m.onLinks(m.during) {
		if counts[e.Name] > 1 && !e.IsHandshake && !e.IsOneWay {
			names = each.AppendNew(names, e.Name)
		}
	}
	slices.Sort(names)
	return names
}

func (m miss) reason() string {
	return strings.Join(slices.Concat([]string{m.cause()}, m.obstacles(), []string{m.listing()}), "; ")
}

func (m miss) matches(e protocol.Entry) bool { return protocol.Matches(m.rule.Request, e.Name) }

// aimsAtExchangesOf covers the exchanges of a broker, which no catalog lists.
func (m miss) aimsAtExchangesOf(e protocol.Entry) bool {
	return protocol.KeepsExchanges(e.Protocol) && protocol.AimsAtExchanges(m.rule.Request)
}

func (m miss) onLinks(all map[proxy.Link]protocol.Traffic) (entries []protocol.Entry) {
	for link, traffic := range all {
		if m.rule.Links[link] {
			entries = append(entries, traffic.Entries...)
		}
	}
	return entries
}

func (m miss) cause() string {
	request := fmt.Sprintf("the request %q", m.rule.Request)
	earlier := slices.DeleteFunc(m.onLinks(m.total), func(e protocol.Entry) bool { return !m.matches(e) })
	switch result := m.result; {
	case result.Refusals > 0 && result.Refusals >= result.Sent:
		return request + " got only refusals, which pass because the server has not run it"
	case result.Sent > 0 && result.NotHTTP == result.Sent:
		return request + " is not one of HTTP: try server_error"
	case result.Sent > 0 && result.Unsuited >= result.Sent:
		return fmt.Sprintf("%s could not get error=%s: %s", request, m.rule.Error, strings.Join(result.WhyUnsuited, ", or "))
	case result.Sent > 0 && result.Sent-result.Refusals-result.Unsuited < m.rule.Nth:
		return fmt.Sprintf("%s came too seldom for nth=%d", request, m.rule.Nth)
	case result.Sent > 0 && result.OneWay == result.Sent:
		return request + " has no response: lose it with reset_connections, or delay it with delay_requests"
	case result.Sent > 0:
		return request + " came, but no response to it was seen, or another fault took it"
	case len(m.obstacles()) > 0: // it may have come under another name
	case slices.ContainsFunc(earlier, func(e protocol.Entry) bool { return !e.IsHandshake }):
		return request + " did not come during the fault"
	case len(earlier) > 0:
		return request + " did not come during the fault: only a new connection sends it"
	}
	if link := m.otherLink(); link != "" && len(earlier) == 0 {
		return fmt.Sprintf("%s is on another link (%s): check node, direction and peers", request, link)
	}
	return fmt.Sprintf("no request has matched %q", m.rule.Request)
}

func (m miss) otherLink() (text string) {
	for link, traffic := range m.total {
		if !m.rule.Links[link] && slices.ContainsFunc(traffic.Entries, m.matches) {
			text = max(text, fmt.Sprintf("node %d sends it to node %d", link.From, link.To))
		}
	}
	return text
}

func (m miss) obstacles() (all []string) {
	for _, traffic := range m.during {
		for obstacle := range traffic.Obstacles {
			all = append(all, obstacle.String())
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// listing names the requests during the fault. Changes come first, since a test often has one among many reads.
func (m miss) listing() string {
	byName := map[string]protocol.Entry{}
	for _, e := range m.onLinks(m.during) {
		e.Count += byName[e.Name].Count
		byName[e.Name] = e
	}
	if len(byName) == 0 {
		return "during the fault, these links have carried no request"
	}
	entries := slices.SortedFunc(maps.Values(byName), func(a, b protocol.Entry) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name))
	})
	names := each.Map(entries[:min(len(entries), maxListed)], func(e protocol.Entry) string { return e.Name })
	text := fmt.Sprintf("during the fault, these links have carried %q", names)
	if len(entries) > maxListed {
		text += fmt.Sprintf(" and %d more", len(entries)-maxListed)
	}
	return text
}

func rank(e protocol.Entry) int {
	switch {
	case e.IsHandshake:
		return 2
	case e.IsRead:
		return 1
	}
	return 0
}
