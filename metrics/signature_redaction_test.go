package metrics_test

import (
	"testing"

	"chaosctl/metrics"
)

func TestRedactionKeepsStoredSignatures(t *testing.T) {
	const stored = metrics.Signature("crash: bad token * (in main.check)")
	for found, want := range map[metrics.Signature]bool{
		"crash: bad token [redacted] (in main.check)": true,
		"crash: bad token [redacted], *":              true,
		"crash: bad cookie [redacted]":                false,
	} {
		if stored.Matches(found) != want || found.Matches(stored) != want {
			t.Errorf("%q: want %v", found, want)
		}
	}
}
