package network

import (
	"fmt"
	"slices"
	"testing"

	"chaosctl/cluster/lab"
)

func TestEveryNodeOfARingHearsAnotherMajority(t *testing.T) {
	for size := minTopology; size <= 9; size++ {
		order := []int{8, 3, 5, 0, 1, 7, 2, 6, 4}[:size]
		cuts, views := ringCuts(order), map[string]bool{}
		for _, to := range order {
			heard := slices.DeleteFunc(slices.Clone(order), func(from int) bool { return slices.Contains(cuts, lab.Link{From: from, To: to}) })
			if views[fmt.Sprint(heard)] = true; len(heard) <= size/2 || len(heard) == size {
				t.Errorf("node %d of %d hears %v", to, size, heard)
			}
		}
		isOneWay := slices.ContainsFunc(cuts, func(l lab.Link) bool { return !slices.Contains(cuts, lab.Link{From: l.To, To: l.From}) })
		if len(views) != size || isOneWay != (size == minTopology) {
			t.Errorf("%d nodes have %d views with the cuts %v", size, len(views), cuts)
		}
	}
}

func TestParseRate(t *testing.T) {
	for text, want := range map[string]int64{
		"1mbit": 1e6, "1.5Mbit/s": 1.5e6, "256kbit": 256e3, "1gbit": 1e9, "100kB/s": 800e3, "2MB": 16e6,
		"1mbps": 0, "1mb": 0, "100": 0, "fast": 0, "-1mbit": 0, "1kbit": 0, "2gbit": 0, "": 0,
	} {
		if got, problem := parseRate(text); got != want || (problem == "") != (want > 0) {
			t.Errorf("%q: got %d, %q, want %d", text, got, problem, want)
		}
	}
}
