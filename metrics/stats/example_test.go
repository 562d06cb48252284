package stats_test

import (
	"fmt"

	"chaosctl/metrics/stats"
)

// With 95 % confidence, 50 cycles without a loss rule out only frequent losses.
func ExampleUpperBound() {
	fmt.Printf("at most %.1f %% of all cycles lose a write\n", 100*stats.UpperBound(0, 50, 0.95))
	// Output: at most 5.8 % of all cycles lose a write
}

// So many cycles without a loss show, with 95 % confidence, that 99 % of all cycles lose no write.
func ExampleCyclesNeeded() {
	cycles, err := stats.CyclesNeeded(0.99, 0.95, 0)
	if err != nil {
		panic(err)
	}
	fmt.Println(cycles)
	// Output: 299
}
