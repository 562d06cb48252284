// A race in this package would corrupt a history or a fault.
//ci:race always

package liveness

import (
	"fmt"
	"slices"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/metrics/history"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestUnresolvedTakesTheOldestAndNewestFailures(t *testing.T) {
	ended := []history.Operation{
		{Key: "resolved"},
		{Key: "resolved", Outcome: history.OK},
		{Key: "never sent", Outcome: history.Refused},
		{Key: "throttled", Outcome: history.Refused, Code: 429},
		{Key: "absent", Outcome: history.Refused, Code: 404, NotFound: true},
	}
	for i := range 20 {
		ended = append(ended, history.Operation{Key: fmt.Sprint(i / 2)})
	}
	var keys []string
	for _, op := range unresolved(ended) {
		keys = append(keys, op.Key)
	}
	if want := []string{"9", "8", "7", "6", "3", "2", "1", "0"}; !slices.Equal(keys, want) {
		t.Errorf("got %q, want %q", keys, want)
	}
}
