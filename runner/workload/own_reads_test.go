package workload

import (
	"slices"
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

func TestEachClientReadsItsOwnWriteOnce(t *testing.T) {
	readB := step{action: readRow, target: "b"}
	w := newRows(Plan{steps: []step{{key: "a"}, {key: "b"}, readB, readB, readB}}, nil, load.Env{}).workload()
	clients := []int{0, 1, 0, 0, 0}
	outcomes := []history.Outcome{history.OK, history.OK, history.Refused, history.OK, history.OK}
	var keys []string
	for i, client := range clients {
		r := w.Begin(load.Call{Index: i, Client: client})
		r.Done(history.Operation{Kind: r.Kind, Key: r.Key, ID: r.Key, Outcome: outcomes[i]})
		keys = append(keys, r.Key)
	}
	if want := []string{"a", "b", "a", "a", "b"}; !slices.Equal(keys, want) {
		t.Errorf("keys %q, want %q", keys, want)
	}
}
