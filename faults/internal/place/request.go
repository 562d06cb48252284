package place

import (
	"fmt"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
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

// WhenParam declares the parameter for IsBefore.
func WhenParam() fault.Param {
	return fault.Param{Name: "when", Default: "after", Range: "after or before", Help: "with request: the node ends after its effect, or before it"}
}

// IsBefore reports whether a kill keeps its request from having an effect.
func IsBefore(p *fault.Params) bool {
	p.OmitDefault("when")
	return p.Choice("when", "after", "before") == "before"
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

// AtRequest is the injection of a fault that aims at a request.
type AtRequest struct {
	fault.Injection
	Rule *proxy.ActiveRule
}

// Hits lets the cycle record the requests, at a time when their callers have reacted.
func (a AtRequest) Hits() []proxy.Hit { return a.Rule.Result().Hits }
