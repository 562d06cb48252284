package selftest

import (
	"slices"

	"chaosctl/metrics"
)

// Identity says how well signatures tell the mutants apart. Each mutant has one bug, so it should get one signature.
type Identity struct {
	MedianSignatures *float64 `json:"median_signatures"` // of the mutants that failed a cycle; nil if none did
	Sharing          int      `json:"sharing"`           // mutants with a signature that another one has too
}

func identityOf(mutants []Detection) Identity {
	var counts []float64
	owners := map[metrics.Signature]int{}
	for _, d := range mutants {
		if len(d.Signatures) > 0 {
			counts = append(counts, float64(len(d.Signatures)))
		}
		for _, s := range d.Signatures {
			owners[s]++
		}
	}
	identity := Identity{MedianSignatures: median(counts, len(counts))}
	for _, d := range mutants {
		if slices.ContainsFunc(d.Signatures, func(s metrics.Signature) bool { return owners[s] > 1 }) {
			identity.Sharing++
		}
	}
	return identity
}

// union returns each signature once, in order.
func union(known []metrics.Signature, more ...metrics.Signature) []metrics.Signature {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(known, more))))
}
