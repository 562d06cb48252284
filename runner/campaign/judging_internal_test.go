package campaign

import (
	"strings"
	"testing"
)

func TestSplitDescription(t *testing.T) {
	const description = `name: shop
roles: {web: {command: "shop --sync={{.Vars.sync}} --acks={{.Quorum}}", count: 1}}
operations: {order: POST /orders}
invariants: {once: {request: "GET /audit?slack={{.Vars.slack}}", result: .charges == .orders}}
guarantees: {copies: 1}
`
	before := splitDescription(description, map[string]string{"sync": "0", "slack": "0"})
	for _, test := range []struct {
		old, new, setting    string
		isService, isJudging bool
	}{
		{old: "name: shop", new: "regressions: kept # a comment"},
		{old: "==", new: ">=", isJudging: true},
		{old: "count: 1", new: "count: 1, trusted: true", isJudging: true},
		{old: "count: 1", new: "count: 1, restarts: true", isJudging: true},
		{old: "POST /orders", new: "{request: POST /orders, refused: [500]}", isJudging: true},
		{setting: "slack", isJudging: true},
		{setting: "sync", isService: true},
		{old: "count: 1", new: "count: 1, env: {timeout: 1s}", isService: true},
		{old: "POST /orders", new: "POST /orders?sync=1", isService: true},
		{old: "copies: 1", new: "copies: 2", isService: true},
	} {
		settings := map[string]string{"sync": "0", "slack": "0"}
		if test.setting != "" {
			settings[test.setting] = "1"
		}
		now := splitDescription(strings.Replace(description, test.old, test.new, 1), settings)
		if (now.service != before.service) != test.isService || (now.judging != before.judging) != test.isJudging {
			t.Errorf("%+v turns %q into %q", test, before, now)
		}
	}
}
