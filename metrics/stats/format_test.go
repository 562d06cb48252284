package stats_test

import (
	"testing"

	"chaosctl/metrics/stats"
)

func TestFormatPercentRounding(t *testing.T) {
	for _, test := range []struct {
		fraction float64
		rounding stats.Rounding
		want     string
	}{
		{0.00498051, stats.Up, "0.50 %"}, {0.0050001, stats.Up, "0.51 %"}, {0.012549, stats.Down, "1.25 %"},
		{0.29, stats.Down, "29.00 %"}, {0.29, stats.Up, "29.00 %"}, {0, stats.Down, "0.00 %"}, {1, stats.Up, "100.00 %"},
		{2.9957e-6, stats.Up, "0.00030 %"}, {2.9957e-6, stats.Down, "0.00029 %"}, {0.005, stats.Nearest, "0.50 %"}, {0, stats.Up, "0.00 %"},
	} {
		diff(t, test.want, stats.FormatPercent(test.fraction, test.rounding))
	}
}

func TestQuantileIsNearestRank(t *testing.T) {
	ten := []float64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}
	for q, want := range map[float64]float64{0.01: 1, 0.1: 1, 0.11: 2, 0.5: 5, 0.51: 6, 0.95: 10, 0.99: 10, 1: 10} {
		if got := stats.Quantile(ten, q); got != want {
			t.Errorf("%v-quantile: got %v, want %v", q, got, want)
		}
	}
	diff(t, 7.0, stats.Quantile([]float64{7}, 0.5))
	diff(t, 0.0, stats.Quantile[float64](nil, 0.5))
}
