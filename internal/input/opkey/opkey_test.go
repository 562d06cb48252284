package opkey_test

import (
	"slices"
	"testing"

	"chaosctl/internal/input/opkey"
)

func TestFind(t *testing.T) {
	for data, want := range map[string][]string{
		"PUT /orders/chaos-c4.17/pay":                 {"chaos-c4.17"},
		`["chaos-c1.2","chaos-c1.23","chaos-c1.2"]`:   {"chaos-c1.2", "chaos-c1.23"},
		"chaos-chaos-warmup-c2.0.json chaos-c1 chaos": {"chaos-chaos-warmup-c2.0"},
		"chaos-c1. chaos-c1-w3":                       nil,
		"chaos-c1.1 chaos-c1.2 chaos-c1.3":            {"chaos-c1.1", "chaos-c1.2"},
	} {
		if got := opkey.Find([]byte(data), 2); !slices.Equal(got, want) {
			t.Errorf("%s has %q, want %q", data, got, want)
		}
	}
}
