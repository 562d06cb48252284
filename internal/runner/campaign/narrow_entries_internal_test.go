package campaign

import (
	"reflect"
	"testing"

	"chaosctl/metrics"
)

func TestEntriesOfChainsKeepOnlyTheNeededKinds(t *testing.T) {
	entries := []metrics.KnownFailure{{Faults: []string{"kill", "stop"}}, {Faults: []string{"pause", "stop"}}, {Faults: []string{"partition"}}}
	want := []metrics.KnownFailure{{Faults: []string{"stop"}}, {Faults: []string{"partition"}}}
	if got := narrowed(entries, []string{"stop"}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := narrowed(entries, nil); !reflect.DeepEqual(got, entries) {
		t.Errorf("without a reproducer, got %v", got)
	}
}
