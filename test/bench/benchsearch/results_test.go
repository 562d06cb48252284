package main

import (
	"slices"
	"testing"
	"time"

	"chaosctl/metrics"
)

func TestKeptResultSparesOnlyTheSameSearch(t *testing.T) {
	folder := t.TempDir()
	planted, err := plantedBugs("../../services/planted")
	if err != nil || len(planted) < 16 {
		t.Fatalf("got %d planted bugs, %v", len(planted), err)
	}
	o := options{seeds: 1, firstSeed: 1, out: folder + "/missing"} // so a search fails at once
	s := planSearches(o, planted)[0]
	want := result{runSettings: runSettings{Build: "old", Bug: planted[0].name, Seed: 1, Limit: plantedLimit}, cost: cost{7, 9}, Cycle: 3}
	open := func() *resultFile {
		kept, err := openResults(folder)
		if err != nil {
			t.Fatal(err)
		}
		return kept
	}
	if err := open().add(want); err != nil {
		t.Fatal(err)
	}
	if got, err := s.results(t.Context(), o, build{id: "old"}, open()); err != nil || !slices.Equal(got, []result{want}) {
		t.Errorf("got %+v, %v", got, err)
	}
	if got, err := s.results(t.Context(), o, build{id: "new"}, open()); err == nil {
		t.Errorf("another build got %+v", got)
	}
	if got, err := s.results(t.Context(), o, build{id: "old", tuning: `{"a":1}`}, open()); err == nil {
		t.Errorf("another tuning got %+v", got)
	}
}

func TestBugCountsOnlyIfTheCorrectTwinPasses(t *testing.T) {
	var got score
	for seconds, twin := range map[float64]metrics.Repetition{
		50:  {Outcome: metrics.Unproven, Passed: 3},
		100: {Outcome: metrics.Fixed, Passed: 10},
		10:  {Outcome: metrics.SameFailure, Passed: 2, Failed: 1},
		20:  {Outcome: metrics.Stale},
	} {
		got.add(result{runSettings: runSettings{Limit: 3 * time.Minute}, cost: cost{seconds, 2 * seconds}, Cycle: 1, Objection: objectionOf(twin)})
	}
	if want := (score{cost: cost{510, 1020}, trials: 4, found: 2, inOneMinute: 1, inThreeMinutes: 2}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
