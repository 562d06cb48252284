package search_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/internal/runner/search"
)

func TestTriggersOfKnownFailuresGetFewerCycles(t *testing.T) {
	t.Parallel()
	const trigger = "partition"
	observe := func(g *search.Generator, cycles int, isTrigger bool) {
		for range cycles {
			g.Observe(map[string]bool{trigger: isTrigger, "pause": false})
		}
	}
	for name, test := range map[string]struct {
		tell      func(*search.Generator)
		low, high int // percent of the usual number
	}{
		"observed": {func(g *search.Generator) { observe(g, 2, true) }, 1, 40},
		"named":    {func(g *search.Generator) { g.Suspect([]string{trigger}) }, 1, 40},
		"innocent": {func(g *search.Generator) { observe(g, 2, false) }, 100, 100},
		"fixed": {func(g *search.Generator) {
			g.Suspect([]string{trigger})
			observe(g, 100, false)
		}, 80, 100},
	} {
		plain, _ := generator(t, search.Settings{}, 7, 3)
		told, _ := generator(t, search.Settings{}, 7, 3)
		test.tell(told)
		var usual, got int
		for number := range 40 {
			before := plain.Cluster(number, time.Second)
			after := told.Cluster(number, time.Second)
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
