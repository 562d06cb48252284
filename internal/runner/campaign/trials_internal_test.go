package campaign

import (
	"testing"

	"chaosctl/internal/runner/reproducer"
	"chaosctl/internal/tools/minimize"
	"chaosctl/metrics"
)

func failedRecord(symptoms []metrics.Symptom, known []metrics.KnownFailure) metrics.Record {
	r := metrics.Record{Cycle: 1, Verdict: metrics.Fail, Symptoms: symptoms, Known: known}
	for _, s := range symptoms {
		for _, checker := range append([]string{s.Checker}, s.Following...) {
			r.Findings = append(r.Findings, metrics.Finding{Checker: checker, Verdict: metrics.Fail, Gating: true})
		}
	}
	return r
}

func TestTrialCountsOnlyTheWantedFailure(t *testing.T) {
	t.Parallel()
	loss := metrics.Symptom{Signature: "data loss", Checker: "durability", Following: []string{"convergence"}}
	crash := metrics.Symptom{Signature: "crash", Checker: "exits"}
	for name, test := range map[string]struct {
		symptoms []metrics.Symptom
		known    []metrics.KnownFailure
		check    string
		want     int
	}{
		"same signature":             {symptoms: []metrics.Symptom{loss}, want: 1},
		"other signature":            {symptoms: []metrics.Symptom{crash}},
		"after another failure":      {symptoms: []metrics.Symptom{crash, loss}, want: 1},
		"own checker":                {symptoms: []metrics.Symptom{loss}, check: "durability", want: 1},
		"checker of a consequence":   {symptoms: []metrics.Symptom{loss}, check: "convergence", want: 1},
		"checker of another failure": {symptoms: []metrics.Symptom{crash, loss}, check: "exits"},
		"known":                      {symptoms: []metrics.Symptom{loss}, known: []metrics.KnownFailure{{Signature: loss.Signature}}},
	} {
		r := trialRunner{failure: &Failure{File: reproducer.File{Signature: loss.Signature}, check: test.check}}
		var trial minimize.Trial
		var e evidence
		r.count(&trial, &e, failedRecord(test.symptoms, test.known))
		if trial.Cycles != 1 || trial.Failed != test.want || e.cycle != test.want {
			t.Errorf("%s: %d of %d cycles count, with evidence in cycle %d; want %d of 1", name, trial.Failed, trial.Cycles, e.cycle, test.want)
		}
	}
}
