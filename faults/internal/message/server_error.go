package message

import (
	"slices"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
)

// ServerError lets requests fail on a live connection. Unlike the other message faults, it always aims at requests.
func ServerError() fault.Kind {
	k := inBothDirections(proxied("server_error", "let a server respond to requests with an error, such as a deadlock", 0))
	k.Variants = nil
	k.Tactics = []fault.Tactic{{Target: fault.OnFallibleRequest}}
	k = withRequest(k, raiseError, fault.Param{
		Name: "error", Default: string(protocol.AnyError), Range: "one of " + strings.Join(errorNames(), ", "),
		Help: "any is the first of these that a request can get",
	})
	request := &k.Spec.Params[slices.IndexFunc(k.Spec.Params, func(p fault.Param) bool { return p.Name == "request" })]
	request.Default = "*"
	request.Range = "the name of a request in quotes, in which * matches any text"
	read := k.New
	k.New = func(p *fault.Params) fault.Injector {
		if p.Text("request") == place.NoRequest {
			p.Reject("request", "must name a request, or be * for all")
		}
		return read(p)
	}
	return k
}

func errorNames() []string {
	names := []string{string(protocol.AnyError)}
	for _, e := range protocol.ServerErrors() {
		names = append(names, string(e))
	}
	return names
}

func raiseError(p *fault.Params, _ disturbance, r *proxy.Rule) {
	r.Outcome = proxy.ServerError
	r.Error = protocol.ServerError(p.Choice("error", errorNames()...))
}
