package offenders_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/describe/internal/jq"
	"chaosctl/describe/internal/offenders"
)

func TestFind(t *testing.T) {
	keys := strings.NewReplacer("A", "chaos-c1.1", "B", "chaos-c1.2", "C", "chaos-c1.3")
	const acked = `[{"key": "A", "id": 1}, {"key": "B", "id": 2}, {"key": "C", "id": 3}]`
	for _, c := range []struct{ condition, response, want string }{
		{`[$acked[].key] - . == []`, `["A", "C"]`, "B"},
		{`sort == ([$acked[].key] | sort)`, `["C", "A", "A"]`, "A B"},
		{`[$acked[].id] - . == []`, `[1, 2]`, "C"},
		{`.twice == []`, `{"twice": ["B", "C"], "charges": 5}`, "B C"},
		{`all(.[]; .count == 1)`, `[{"key": "A", "count": 1}, {"key": "B", "count": 2}]`, "B"},
		{`all(.[]; . == 1)`, `{"A": 2, "B": 1}`, "A"},
		{`all(.[]; .count == 1)`, `{"7": {"key": "A", "count": 1}, "8": {"key": "C", "count": 2}}`, "C"},
		{`all(.[]; .[1] == 1)`, `[["A", 1], ["B", 2]]`, "B"},
		{`length == (unique | length)`, `["A", "B", "A"]`, "A"},
		{`. == ""`, `"B|2"`, "B"},
		{`.total == ([$acked[].id] | add // 0)`, `{"total": 5}`, ""},
		{`map(.seat) | length == (unique | length)`, `[{"key": "A", "seat": 1}, {"key": "B", "seat": 1}]`, ""},
		{`.twice == [] and .total == 0`, `{"twice": ["B"], "total": 5}`, ""},
	} {
		program := jq.Compile(c.condition, "$acked")
		holds := func(in offenders.Input) bool {
			lists := map[string]string{"$acked": string(jq.Encode(append([]any{}, in.Lists["$acked"]...)))}
			outputs, err := program.Run(t.Context(), string(jq.Encode(in.Response)), lists)
			return err == nil && !slices.ContainsFunc(outputs, jq.IsFalse)
		}
		response, _ := jq.Decode(keys.Replace(c.response))
		list, _ := jq.Decode(keys.Replace(acked))
		got := offenders.Find(t.Context(), offenders.Input{Response: response, Lists: map[string][]any{"$acked": list.([]any)}}, holds)
		if strings.Join(got, " ") != keys.Replace(c.want) {
			t.Errorf("%s of %s has the offenders %q, want %s", c.condition, c.response, got, c.want)
		}
	}
}
