package check_test

import (
	"strings"
	"testing"

	"chaosctl/metrics/history"
)

func TestReasonShowsTheWrongValueAndTheRole(t *testing.T) {
	written := strings.Repeat("0123456789", 10)
	for value, want := range map[string]string{
		"oops\x1b[2J":       `"oops\x1b[2J" instead of the 100 bytes written`,
		written[:70]:        "only the first 70 of the 100 bytes written",
		written + "\n":      `"\n" after the 100 bytes written`,
		written[:98] + "x9": `"x9" instead of "89" after 98 equal bytes`,
	} {
		h := healthy()
		row := at(h, history.AtFinal, 1).Rows[0]
		h.Roles = history.Roles{{Name: "db", Count: 3, Serves: true, HoldsData: true}}
		h.Values = []history.Value{{Hash: row.Hash, Data: written}, {Hash: history.ContentHash(value), Data: value}}
		at(h, history.AtFinal, 1).Rows[0].Hash = history.ContentHash(value)
		want = "1 keys have a value on db/node1 that was never written; " + row.Key + " has " + want
		if got := checker("corrupted").Evaluate(h).Reason; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestReasonShowsTheStaleValue(t *testing.T) {
	old, current, read := acked(0, 0, 10*ms), acked(0, 0, 40*ms), acked(0, 0, 70*ms)
	current.Index, current.Hash, read.Index, read.Kind = 1, history.ContentHash("new"), 2, history.Read
	for want, values := range map[string][]history.Value{
		"; at 70ms, c1-w0 still had the value written at 10ms": nil,
		`; c1-w0 still had "old"`:                              {{Hash: old.Hash, Data: "old"}},
	} {
		h := healthy()
		h.Operations, h.Values = []history.Operation{old, current, read}, values
		if got := checker("stale_read").Evaluate(h).Reason; !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want the ending %q", got, want)
		}
	}
}
