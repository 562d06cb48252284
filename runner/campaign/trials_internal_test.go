package campaign

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/repeat"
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
	loss := metrics.Symptom{Signature: "data loss", Message: "gone", Checker: "durability", Following: []string{"convergence"}}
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
		f := &Failure{check: test.check}
		tally := repeat.NewTallyOf(repeat.Task{Signature: loss.Signature, IsMeasurement: true}, f.isWanted)
		tally.Add(failedRecord(test.symptoms, test.known))
		if m := tally.Measurement(); m.Cycles != 1 || m.Failed != test.want || m.First.Cycle != test.want {
			t.Errorf("%s: %d of %d cycles count, with evidence in cycle %d; want %d of 1", name, m.Failed, m.Cycles, m.First.Cycle, test.want)
		}
	}
}
