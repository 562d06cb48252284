package campaign_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/campaign"
	"chaosctl/runner/event"
)

// newCampaign has generous limits, because its shards are processes that use the real clock.
func newCampaign(t *testing.T, cycles int) *campaign.Plan {
	t.Helper()
	return plan(t, registry(), request{Faults: []string{"pause(for=50ms)"}, Cycles: cycles, Seed: "1", MaxRecovery: time.Minute, Out: t.TempDir()})
}

// run returns the records of the cycles that it has run.
func run(t *testing.T, p *campaign.Plan) (records []metrics.Record) {
	t.Helper()
	result, err := p.Run(t.Context(), campaign.Options{Handle: func(e event.Event) error {
		if e.Type == event.CycleFinished {
			records = append(records, *e.Record)
		}
		return nil
	}})
	if err != nil || result.Summary.Verdict != metrics.Pass {
		t.Fatalf("error %v, verdict %v: %v", err, result.Summary.Verdict, result.Summary.Reasons)
	}
	return records
}

func read(t *testing.T, p *campaign.Plan, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(p.Dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// reopen replaces a file of a campaign, and opens it.
func reopen(t *testing.T, p *campaign.Plan, name string, text []byte) (*campaign.Plan, error) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(p.Dir, name), text, 0o600); err != nil {
		t.Fatal(err)
	}
	return campaign.Open(registry(), p.Dir, campaign.Request{})
}

func TestResumeRunsOnlyTheMissingCycles(t *testing.T) {
	t.Parallel()
	p := newCampaign(t, 2)
	run(t, p)
	records := read(t, p, reports.RecordsFile)
	stored, err := reopen(t, p, reports.RecordsFile, records[:len(records)-10]) // as after SIGKILL
	if err != nil {
		t.Fatal(err)
	}
	if again := run(t, stored); len(again) != 1 || again[0].Cycle != 2 || bytes.Count(read(t, p, reports.RecordsFile), []byte("\n")) != 2 {
		t.Errorf("ran %+v, want cycle 2, and one record of each cycle", again)
	}
}

func TestReplayMakesTheSameChoices(t *testing.T) {
	t.Parallel()
	p := newCampaign(t, 2)
	want := run(t, p)[1].Decisions
	replay, err := p.Replay("pause(node=peer,for=50ms)", 2)
	if err != nil {
		t.Fatal(err)
	}
	if got := run(t, replay); len(got) != 1 || len(want) < 3 || !slices.Equal(got[0].Decisions, want) || filepath.Dir(replay.Dir) != filepath.Join(p.Dir, "replays") {
		t.Errorf("ran %+v in %s, want the decisions %q", got, replay.Dir, want)
	}
	_, err = p.Replay("", 3)
	wantError(t, err, "--cycle: 3 must be from 1 to 2")
	_, err = p.Replay("kill", 1)
	wantError(t, err, "has no fault kill")
}

func TestOpenRefusesWhatItCannotRepeat(t *testing.T) {
	t.Parallel()
	p := newCampaign(t, 1)
	_, err := campaign.Open(registry(), p.Dir, campaign.Request{})
	wantError(t, err, "is not a campaign's folder")
	run(t, p)
	_, err = reopen(t, p, reports.CampaignFile, bytes.Replace(read(t, p, reports.CampaignFile), []byte(`"fail_fast"`), []byte(`"fail_slowly"`), 1))
	wantError(t, err, `unknown setting "fail_slowly"`)
}

func TestFilesNameTheirFormatAndWriter(t *testing.T) {
	t.Parallel()
	p := newCampaign(t, 1)
	run(t, p)
	for _, name := range []string{"campaign.json", "campaign-summary.json", "chaos-report.jsonl", "history/pause-c1.hist.gz"} {
		text := read(t, p, name)
		decoder := json.NewDecoder(bytes.NewReader(text))
		if unzipped, err := gzip.NewReader(bytes.NewReader(text)); err == nil {
			decoder = json.NewDecoder(unzipped)
		}
		var format struct {
			Schema    string `json:"schema"`
			WrittenBy string `json:"written_by"`
		}
		if err := decoder.Decode(&format); err != nil || format.Schema == "" || !strings.HasPrefix(format.WrittenBy, "chaosctl ") {
			t.Errorf("%s: %+v, %v", name, format, err)
		}
	}
}

func TestAllFaultsInParallel(t *testing.T) {
	t.Parallel()
	r := registry()
	names := []string{"kill", "pause", "partition", "stop", "corrupt_file"} // the last tests a guarantee that the store does not give
	r.Faults = slices.DeleteFunc(r.Faults, func(k fault.Kind) bool { return !slices.Contains(names, k.Spec.Name) })
	p := plan(t, r, request{Faults: []string{campaign.AllFaults}, Cycles: 1, Parallel: 3, Seed: "1", MaxRecovery: time.Minute, Out: t.TempDir()})
	records := run(t, p)
	var summary metrics.Summary
	if err := json.Unmarshal(read(t, p, "campaign-summary.json"), &summary); err != nil || len(summary.Faults) != 4 || len(records) != 4 {
		t.Errorf("%d records of %d faults, want one for each of 4: %v", len(records), len(summary.Faults), err)
	}
}
