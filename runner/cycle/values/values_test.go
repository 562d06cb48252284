package values

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
)

func TestLongValuesAreKeptOnlyToExplainWrongOnes(t *testing.T) {
	s := NewStore(false)
	padding := strings.Repeat(".", maxShortValue)
	hash := func(value string) string { s.Keep(value + padding); return history.ContentHash(value + padding) }
	h := &history.History{
		Operations:   []history.Operation{{Key: "a", Hash: hash("A")}, {Key: "b", Hash: hash("B")}},
		Observations: []history.Observation{{Rows: []history.Row{{Key: "a", Hash: hash("A")}, {Key: "b", Hash: hash("hunter2")}}}},
	}
	var got []string
	for _, v := range s.All(h, secret.NewRedactor("hunter2")) {
		got = append(got, strings.TrimSuffix(v.Data, padding))
	}
	if slices.Sort(got); !slices.Equal(got, []string{"B", secret.Marker}) {
		t.Errorf("kept %q, want only the values of b, without the secret", got)
	}
}
