package message

import (
	"regexp"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
)

var methodSyntax = regexp.MustCompile(`^[A-Za-z-]{1,32}$`)

// HTTPError answers requests as an overloaded or broken gateway does.
func HTTPError() fault.Kind {
	k := proxied("http_error", "answer a share of the HTTP requests between nodes with an error", proxy.HTTPError, system.HTTPBetweenNodes)
	k.Variants = []string{"", "delivered=true", "percent=100", "status=504,delivered=true"}
	k.Tactics = []fault.Tactic{
		{Target: fault.OnHTTPLink, Params: "delivered=true", Variants: []string{"status=504", "status=500,percent=100", "status=502,percent=20"}},
		{Target: fault.OnHTTPLink, Variants: []string{"status=429", "status=500,percent=100", ""}},
		{Target: fault.OnHTTPRequest, Params: "request=*", Variants: []string{"", "status=429", "status=500"}},
		{Target: fault.OnHTTPRequest, Params: "request=*,delivered=true", Variants: []string{"status=504", "status=502", "status=500"}},
	}
	k = withParams(inBothDirections(k), readFailure,
		fault.Param{Name: "status", Default: "503", Range: "a number from 400 to 599", Help: "the status code of the error"},
		fault.Param{Name: "percent", Default: "50", Range: "a number above 0 and up to 100", Help: "how many of the matching requests fail"},
		fault.Param{Name: "method", Default: "all", Range: "all, or a method such as POST", Help: "affect only requests with this method"},
		fault.Param{Name: "path", Default: "/", Range: "a path that starts with /", Help: "affect only requests whose path starts with this"},
		fault.Param{
			Name: "delivered", Default: "false", Range: "true or false",
			Help: "true: the node gets the request, and the error replaces its response",
		})
	return withRequest(k, failRequest)
}

func readFailure(p *fault.Params, s *proxy.Settings) {
	s.Failure = proxy.Failure{
		Status: p.Number("status", 400, 599), Share: p.Percent("percent") / 100, Path: p.Text("path"), IsDelivered: p.Bool("delivered"),
	}
	if method := p.Text("method"); !methodSyntax.MatchString(method) {
		p.Reject("method", "is not a method")
	} else if !strings.EqualFold(method, "all") {
		s.Failure.Method = strings.ToUpper(method)
	}
	if path := s.Failure.Path; !strings.HasPrefix(path, "/") || strings.ContainsAny(path, "* \r\n") {
		p.Reject("path", "is not the start of a path, without wildcards")
	}
}
