package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// ratio divides a value of the memory server by another value of the same round.
type ratio struct {
	Measure  string    `json:"measure"`
	To       string    `json:"to"`
	Lowest   float64   `json:"lowest"`
	Median   float64   `json:"median"`
	Highest  float64   `json:"highest"`
	PerRound []float64 `json:"per_round"`
}

// ratios compares the memory server with each peer, and its recalls under load with those without.
func ratios(measurements []measurement) []ratio {
	var all []ratio
	add := func(measure, to string, value float64) {
		i := slices.IndexFunc(all, func(r ratio) bool { return r.Measure == measure && r.To == to })
		if i < 0 {
			i = len(all)
			all = append(all, ratio{Measure: measure, To: to})
		}
		all[i].PerRound = append(all[i].PerRound, value)
	}
	for _, own := range measurements {
		if own.System != memoryServer {
			continue
		}
		for _, peer := range measurements {
			if peer.Round != own.Round || peer.System == memoryServer {
				continue
			}
			for i, w := range own.Writes {
				add(fmt.Sprintf("writes/s, clients: %d", w.Clients), peer.System, w.PerSecond/peer.Writes[i].PerSecond)
			}
			add("p50, clients: 1", peer.System, own.Writes[0].P50MS/peer.Writes[0].P50MS)
		}
		add("recall p99 under writes", "idle", own.RecallLoaded.P99MS/own.RecallIdle.P99MS)
	}
	for i := range all {
		r := &all[i]
		r.Lowest, r.Median, r.Highest = slices.Min(r.PerRound), median(r.PerRound), slices.Max(r.PerRound)
	}
	slices.SortStableFunc(all, func(a, b ratio) int { return cmp.Compare(a.To, b.To) })
	return all
}

func printRatios(w io.Writer, ratios []ratio) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ai-memory divided by\tmeasure\tlowest\tmedian\thighest\trounds")
	for _, r := range ratios {
		fmt.Fprintf(table, "%s\t%s\t%.2f\t%.2f\t%.2f\t%.2f\n", r.To, r.Measure, r.Lowest, r.Median, r.Highest, r.PerRound)
	}
	return table.Flush()
}

// median returns the middle value, or the mean of the two middle values.
func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}
