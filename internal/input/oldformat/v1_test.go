package oldformat_test

import (
	"testing"

	"chaosctl/internal/input/oldformat"
)

func TestFaultKeepsItsMeaning(t *testing.T) {
	t.Parallel()
	for old, want := range map[string]string{
		"kill_primary_mid_write(exact=true)": "kill_primary_mid_write(exact=true)",
		"drop_random_acks":                   "pause",
		"drop_random_acks( for = 1s )":       "pause(for=1s)",
		"partition":                          "partition(nodes=0)",
		"partition()":                        "partition(nodes=0)",
		"partition_minority(for=2s)":         "partition_minority(nodes=0,for=2s)",
		"partition(for=2s, nodes=1+2)":       "partition(for=2s,nodes=1+2)",
		"pause(":                             "pause(",
	} {
		if got := oldformat.Fault(old); got != want {
			t.Errorf("Fault(%q) = %q, want %q", old, got, want)
		}
	}
}

func TestOtherFormatsPassUnchanged(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		``, `null`, `["promises", "fault_window", "question"]`, `{"promises":`, `{"id": "promises", "faults": ["drop_random_acks"]}`,
		`{"namespace": "question", "fault": "fault_window"}`,
	} {
		for _, kind := range []oldformat.Kind{oldformat.Document, oldformat.Record, oldformat.HistoryHeader} {
			if got := oldformat.Migrate(kind, []byte(text)); string(got) != text || oldformat.ChunkMigration(got) != nil {
				t.Errorf("%s became %s", text, got)
			}
		}
	}
}

// TestDamagedPartsAreLeftToTheReader gives parts other types than the release wrote.
func TestDamagedPartsAreLeftToTheReader(t *testing.T) {
	t.Parallel()
	const parts = `"facts": 1, "config": [], "faults": [1, {"checks": [{}, 2]}], "findings": [null, {"checker": []}], "flags": [{}],
		"windows": [{"began": "x"}], "rejoins": [{}], "stages": [{"name": {}}]`
	for _, value := range []string{`null`, `1`, `{"nodes": [null], "effective": []}`} {
		for _, got := range [][]byte{
			oldformat.Migrate(oldformat.HistoryHeader, []byte(`{"question": `+value+`, `+parts+`}`)),
			oldformat.Migrate(oldformat.Record, []byte(`{"fault_window": `+value+`, `+parts+`}`)),
			oldformat.Migrate(oldformat.Document, []byte(`{"promises": `+value+`, `+parts+`}`)),
		} {
			if len(got) == 0 {
				t.Errorf("with %s, the converted text is empty", value)
			}
		}
	}
}
