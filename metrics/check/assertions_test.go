package check_test

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

func TestServiceAssertions(t *testing.T) {
	broken := []history.Assertion{{Kind: history.AssertAlways, Message: "m", Source: "a\x1b.go:7", Held: true, Broken: true}}
	for _, test := range []struct {
		nodes   []history.NodeAssertions
		verdict metrics.Verdict
		reason  string
	}{
		{[]history.NodeAssertions{{Reported: []history.Assertion{{Kind: history.AssertSometimes}}}}, metrics.Pass, ""},
		{[]history.NodeAssertions{{Error: "too long"}}, metrics.Inconclusive, "not all assertions of node0 were read: too long"},
		{[]history.NodeAssertions{{Reported: broken}, {Node: 2, Reported: broken, Error: "x"}}, metrics.Fail, `node0, node2 broke Always "m" at a .go:7`},
	} {
		h := healthy()
		h.Assertions = test.nodes
		if verdict, _ := check.Evaluate(h); verdict != test.verdict {
			t.Errorf("%+v: %v, want %v", test.nodes, verdict, test.verdict)
		}
		if f := checker("service_assertions").Evaluate(h); f.Reason != test.reason {
			t.Errorf("reason %q, want %q", f.Reason, test.reason)
		}
	}
}
