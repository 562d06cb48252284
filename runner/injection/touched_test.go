package injection

import (
	"slices"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
)

func between(from, to []int) (links []lab.Link) {
	for _, a := range from {
		for _, b := range to {
			links = append(links, lab.Link{From: a, To: b})
		}
	}
	return links
}

func TestTouched(t *testing.T) {
	type nodes = []int
	roles := history.Roles{{Name: "store", Count: 5}, {Name: "cache", Count: 1, Optional: true}}
	for name, test := range map[string]struct {
		links []lab.Link
		want  nodes
	}{
		"no link":          {nil, nodes{0}},
		"a minority":       {between(nodes{0, 3}, nodes{1, 2, 4}), nodes{0, 3}},
		"a majority":       {between(nodes{0, 1}, nodes{2}), nodes{2}},
		"a bridge":         {between(nodes{1, 2}, nodes{3, 4}), nodes{1, 2, 3, 4}},
		"all links":        {append(between(nodes{0}, nodes{1, 2}), lab.Link{From: 1, To: 2}), nodes{0, 1, 2}},
		"an optional peer": {between(nodes{0}, nodes{5}), nodes{5}},
	} {
		if got := touched(history.FaultWindow{Nodes: nodes{0}}, test.links, roles); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestFaultOnConnectionsToOptionalRoleSparesTheCaller(t *testing.T) {
	const api, ledger, tips = 0, 1, 2
	roles := history.Roles{{Name: "api", Count: 1}, {Name: "ledger", Count: 1}, {Name: "tips", Count: 1, Optional: true}}
	for name, test := range map[string]struct {
		links       []proxy.Link
		named, want []int
	}{
		"a request to it":         {[]proxy.Link{{From: api, To: tips}}, []int{api, tips}, []int{tips}},
		"named by the caller":     {[]proxy.Link{{From: api, To: tips}, {From: tips, To: api}}, []int{api}, []int{tips}},
		"a request to another":    {[]proxy.Link{{From: api, To: ledger}}, []int{api, ledger}, []int{api, ledger}},
		"all links of the caller": {[]proxy.Link{{From: api, To: tips}, {From: api, To: ledger}}, []int{api}, []int{api}},
	} {
		if got := touched(history.FaultWindow{Nodes: test.named}, optionalLinks(test.links, roles), roles); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
