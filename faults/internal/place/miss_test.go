package place

import (
	"strings"
	"testing"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
)

func trafficOf(data string) map[proxy.Link]protocol.Traffic {
	var catalog protocol.Catalog
	for _, r := range new(protocol.Conversation).FromClient([]byte(data)) {
		catalog.Add(r)
	}
	return map[proxy.Link]protocol.Traffic{{To: 1}: catalog.Since(protocol.Traffic{})}
}

func TestMissNamesItsCause(t *testing.T) {
	const end = " HTTP/1.1\r\n\r\n"
	for want, m := range map[string]miss{
		`carried ["PUT /jobs/*" "GET /jobs"]`: {
			total: trafficOf("PUT /setup" + end), during: trafficOf("GET /jobs" + end + "GET /jobs" + end + "PUT /jobs/17" + end),
		},
		"did not come during the fault": {total: trafficOf("POST /pay" + end)},
		"sslmode=disable":               {during: trafficOf("\x16\x03\x01\x00\x00")},
		"only refusals":                 {result: proxy.Result{Sent: 1, Refusals: 1}},
		"not one of HTTP:":              {result: proxy.Result{Sent: 1, NotHTTP: 1}},
		"too seldom for nth=2":          {result: proxy.Result{Sent: 1}},
	} {
		m.rule = proxy.Rule{Request: "POST /pay", Nth: 2, Links: map[proxy.Link]bool{{To: 1}: true}}
		if got := m.reason(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
