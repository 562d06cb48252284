package workload

import (
	"math/rand/v2"
	"testing"
)

func TestLargeValuesAreFrequentAndBounded(t *testing.T) {
	plan, err := newPlan(Options{Workload: "large-values", Writes: 20_000, Clients: 4, Rand: rand.New(rand.NewPCG(1, 2))})
	if err != nil {
		t.Fatal(err)
	}
	var large, total, largest int
	for _, s := range plan.steps {
		total += len(s.value)
		largest = max(largest, len(s.value))
		if len(s.value) > 1<<10 {
			large++
		}
	}
	if large < 500 || largest < 48<<10 || largest > 64<<10 || total > 16<<20 {
		t.Errorf("%d values are large, the largest has %d bytes, and all have %d", large, largest, total)
	}
	if !plan.overwrites() || !plan.has(remove) || plan.has(readRow) {
		t.Error("the plan must overwrite and delete, and must not read")
	}
}
