package known_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode"

	"chaosctl/describe"
	"chaosctl/metrics"
	"chaosctl/reports/internal/known"
)

func TestPrintedEntriesAreReadBack(t *testing.T) {
	t.Parallel()
	pieces := []string{"word", " ", "  ", ": ", " #", `"`, "'", `\`, "}", "{{.A}}", "[", ",", "\n", "\t", "\x1b[2J", "\x7f", "漢", "\u00a0", "\u202e", "😀", "- ", "---"}
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		var middle strings.Builder
		for range random.IntN(1 + int(seed)/4) {
			middle.WriteString(pieces[random.IntN(len(pieces))])
		}
		text := "a" + middle.String() + "z"
		k := metrics.KnownFailure{Signature: metrics.Signature(text), Note: text, Faults: []string{"kill", "pause"}[:seed%3]}
		lines := known.Entries([]metrics.Failure{{Entries: []metrics.KnownFailure{k, k}}})
		file := strings.Join(lines, "\n")
		if slices.ContainsFunc(lines, func(line string) bool { return len(line) > 100 || strings.ContainsFunc(line, unicode.IsControl) }) {
			t.Fatalf("a terminal cannot show %q", file)
		}
		got, err := describe.ParseKnown(file)
		if err != nil || len(got) != 2 || got[0].Signature != text || !slices.Equal(got[0].Faults, k.Faults) {
			t.Fatalf("%s\nreads as %q, want %q: %v", file, got, text, err)
		}
	}
}

func TestEntryOfAChainAdvisesToMinimize(t *testing.T) {
	for kinds, want := range map[string]bool{"stop": false, "kill stop": true} {
		entry := metrics.KnownFailure{Signature: "data loss", Faults: strings.Fields(kinds)}
		lines := known.Entries([]metrics.Failure{{Excerpt: "rounds 1 to 2 of 9", Entries: []metrics.KnownFailure{entry}}})
		if strings.Contains(strings.Join(lines, "\n"), "minimize") != want {
			t.Errorf("got %q", lines)
		}
	}
}

func TestWrappedEntryCanBePasted(t *testing.T) {
	k := metrics.KnownFailure{Signature: `invariant: "orders", and also the users, are all kept`, Faults: []string{"power_cut"}}
	lines := known.Wrap(known.Entries([]metrics.Failure{{Entries: []metrics.KnownFailure{k}}}))
	got, err := describe.ParseKnown(strings.Join(lines, "\n"))
	isWide := func(line string) bool { return len(line) > 80 }
	if err != nil || len(got) != 1 || got[0].Signature != string(k.Signature) || !slices.Equal(got[0].Faults, k.Faults) || slices.ContainsFunc(lines, isWide) {
		t.Errorf("%q reads as %+v: %v", lines, got, err)
	}
}
