package place

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/sys/protocol"
	"chaosctl/internal/sys/proxy"
	"chaosctl/metrics/history"
)

// NoRequest is the parameter request of a fault that aims at none.
const NoRequest = "none"

// MaxCount is the limit of the parameters that count requests.
const MaxCount = 100_000

const maxPattern = 200 // bytes

// RequestParams declares the parameters for ReadRequest.
func RequestParams(help string, wait time.Duration) []fault.Param {
	return []fault.Param{
		{Name: "request", Default: NoRequest, Range: "none, or the name of a request in quotes, in which * matches any text", Help: help},
		{Name: "nth", Default: "1", Range: "a number from 1 to 100000", Help: "with request: only every nth matching one counts"},
		fault.DurationParam("wait", wait.String(), "with request: give up after this long without one"),
	}
}

// ReadRequest reads the parameters of RequestParams, and reports whether the fault aims at a request. If not, it rejects those of some
// parameters that differ from their defaults.
func ReadRequest(p *fault.Params, dependent []fault.Param) (rule proxy.Rule, isAimed bool) {
	rule = proxy.Rule{Request: p.Text("request"), Nth: p.Number("nth", 1, MaxCount), Wait: p.Duration("wait")}
	isAimed = rule.Request != NoRequest
	switch {
	case rule.Request == "" || len(rule.Request) > maxPattern:
		p.Reject("request", fmt.Sprintf("must have 1 to %d bytes", maxPattern))
	case strings.Contains(rule.Request, "→"):
		p.Reject("request", "includes a link, which belongs into node and peers")
	}
	for _, param := range dependent {
		p.OmitDefault(param.Name)
		if !isAimed && p.Text(param.Name) != param.Default {
			p.Reject(param.Name, "needs the parameter request, such as request=*")
		}
	}
	return rule, isAimed
}

// NodeSelector is a parameter that selects nodes.
type NodeSelector interface {
	fmt.Stringer
	CanBe(node int) bool
}

// Candidates returns all nodes that a parameter may stand for. The request chooses among them, because a drawn node might never send it.
func Candidates(t fault.Target, selector NodeSelector) (nodes []int) {
	for node := range t.Nodes {
		if selector.CanBe(node) {
			nodes = append(nodes, node)
		}
	}
	isRole := len(t.Configs) > 0 && len(t.Configs[0].Roles.Members(selector.String())) > 0
	if selector.String() == "primary" && !isRole {
		return []int{t.Primary}
	}
	return nodes
}

// NoteMiss records why a rule had no hit.
func NoteMiss(w *history.FaultWindow, p *proxy.Proxy, rule proxy.Rule) {
	var seen []protocol.Entry
	for link, entries := range p.Requests() {
		if rule.Links[link] {
			seen = append(seen, entries...)
		}
	}
	if len(seen) > 0 && !slices.ContainsFunc(seen, func(e protocol.Entry) bool { return protocol.Matches(rule.Request, e.Name) }) {
		w.Facts[history.RequestUnseen] = 1
	}
	w.Reason = whyMissed(p, rule)
}

// whyMissed says why a rule had no hit. If its request has never come, it names the most frequent others.
func whyMissed(p *proxy.Proxy, rule proxy.Rule) string {
	const maxNames = 8
	var seen []protocol.Entry
	elsewhere := ""
	matches := func(e protocol.Entry) bool { return protocol.Matches(rule.Request, e.Name) }
	for link, entries := range p.Requests() {
		if rule.Links[link] {
			seen = append(seen, entries...)
		} else if slices.ContainsFunc(entries, matches) {
			elsewhere = max(elsewhere, fmt.Sprintf("node %d sends it to node %d", link.From, link.To))
		}
	}
	slices.SortFunc(seen, func(a, b protocol.Entry) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name))
	})
	var names []string
	for _, e := range seen {
		isMatch := matches(e)
		switch {
		case isMatch && rule.Status != 0 && e.Protocol != protocol.HTTP:
			return fmt.Sprintf("the request %q is not one of HTTP/1", e.Name)
		case isMatch && e.IsHandshake:
			return fmt.Sprintf("the request %q did not come during the fault: only a new connection sends it", rule.Request)
		case isMatch:
			return fmt.Sprintf("the request %q did not come during the fault, or too seldom", rule.Request)
		case len(names) < maxNames && !slices.Contains(names, e.Name):
			names = append(names, e.Name)
		}
	}
	if elsewhere != "" {
		return fmt.Sprintf("the request %q is on another link (%s): check node, direction and peers", rule.Request, elsewhere)
	}
	if len(names) == 0 {
		return "these links have carried no request"
	}
	return fmt.Sprintf("no request has matched %q: these links have carried %q", rule.Request, names)
}

// AtRequest is the injection of a fault that aims at a request.
type AtRequest struct {
	fault.Injection
	Rule *proxy.ActiveRule
}

// Hits lets the cycle record the requests, at a time when their callers have reacted.
func (a AtRequest) Hits() []proxy.Hit { return a.Rule.Result().Hits }
