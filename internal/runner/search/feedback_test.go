package search_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/internal/runner/search"
	"chaosctl/metrics"
)

func TestTriggersOfKnownFailuresGetFewerCycles(t *testing.T) {
	t.Parallel()
	const trigger = "partition"
	for name, test := range map[string]struct {
		isNamed, isTrigger bool
		cycles             int
		low, high          int // percent of the usual number
	}{
		"observed": {false, true, 2, 1, 40},
		"named":    {true, false, 0, 1, 40},
		"innocent": {false, false, 2, 100, 100},
		"fixed":    {true, false, 100, 80, 100},
	} {
		c := config(t, search.Settings{}, 7, 3, nil)
		plain := search.New(c)
		if test.isNamed {
			c.Known = []metrics.KnownFailure{{Faults: []string{trigger}}}
		}
		told := search.New(c)
		for range test.cycles {
			told.AddTriggers(map[string]bool{trigger: test.isTrigger, "pause": false})
		}
		var usual, got int
		for number := range 40 {
			before := plain.Swarm(number, time.Second)
			after := told.Swarm(number, time.Second)
			if len(before) != len(after) {
				t.Fatalf("%s: cluster %d has %d cycles, but a resumed campaign expects %d", name, number, len(after), len(before))
			}
			usual += strings.Count(strings.Join(before, " "), " "+trigger+"(")
			got += strings.Count(strings.Join(after, " "), " "+trigger+"(")
		}
		if percent := 100 * got / usual; percent < test.low || percent > test.high {
			t.Errorf("%s: %d faults in place of %d", name, got, usual)
		}
	}
}
