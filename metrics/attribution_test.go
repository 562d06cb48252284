package metrics_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/problem"
)

// chainWith returns a cycle in which any of up to two faults may have broken some invariants.
func chainWith(faults string, invariants ...string) metrics.Record {
	r := cycleWith(faults, invariants...)
	r.Guarantees["synced"] = metrics.Exercised
	s := metrics.Symptom{Title: "Lost", Scope: metrics.Scope{Disk: failure.IntactDisk}}
	for i, w := range r.FaultWindows {
		s.Suspects = append(s.Suspects, i)
		r.FaultWindows[i].Killed = w.Fault != "pause"
		if w.Fault == "power_cut" {
			r.FaultWindows[i].Facts = map[string]int64{history.DisksCut: 1}
			s.Disk = failure.PowerCutDisk
			s.PowerCut = &metrics.PowerCut{Unsynced: []history.UnsyncedFile{{File: "journal"}}}
		}
	}
	for i, name := range invariants {
		s.Checker = name
		s.Signature = metrics.Signature("invariant: " + name)
		r.Symptoms[i] = s
	}
	return r
}

func TestOnlyTheSmallestCaseIsBlamed(t *testing.T) {
	t.Parallel()
	for cases, want := range map[string]struct {
		entries    string
		blamesSync bool
	}{"": {"kill+power_cut", false}, "kill": {"kill", false}, "power_cut": {"power_cut", true}, "power_cut kill": {"power_cut kill", false}} {
		r := chainWith("kill power_cut", "kept")
		d := metrics.Diagnosis{Schedule: r.FaultSpec, Signature: r.Symptoms[0].Signature}
		for fault := range strings.FieldsSeq(cases) {
			d.Cases = append(d.Cases, chainWith(fault, "kept").Failures()...)
		}
		s := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{r.WithDiagnoses([]metrics.Diagnosis{d})})
		f := s.Failures[0]
		var entries []string
		for _, k := range f.Entries {
			entries = append(entries, strings.Join(k.Faults, "+"))
		}
		blames := []bool{f.PowerCut != nil, strings.Contains(f.Headline(), "power cut"), slices.Contains(s.BrokenGuarantees, "synced")}
		if slices.Contains(blames, !want.blamesSync) || strings.Join(entries, " ") != want.entries || f.Cause.Shown != (cases != "") {
			t.Errorf("cases %q: files, title and guarantee blame the sync: %v; entries %q; %+v", cases, blames, entries, f.Cause)
		}
	}
}

func TestEachSuspectNeedsAnEntry(t *testing.T) {
	t.Parallel()
	cut := metrics.KnownFailure{Signature: "invariant: kept", Faults: []string{"power_cut"}, Scope: metrics.Scope{Disk: failure.PowerCutDisk}}
	kill := metrics.KnownFailure{Signature: cut.Signature, Faults: []string{"kill"}, Scope: metrics.Scope{Disk: failure.IntactDisk}}
	isKnown := func(faults string, entries ...metrics.KnownFailure) bool {
		r := chainWith(faults, "kept")
		r.Known = metrics.MatchKnown(entries, r)
		return metrics.HasOnlyKnownFailures(r)
	}
	diff(t, false, isKnown("kill power_cut", cut))
	diff(t, true, isKnown("kill power_cut", cut, kill))
	diff(t, true, isKnown("crash_loop", kill))
	diff(t, false, isKnown("power_cut", kill))
}

func TestProblemsFoldAndJoinFailures(t *testing.T) {
	t.Parallel()
	s := summarizeKnown(metrics.CampaignInfo{}, []metrics.Record{
		chainWith("power_cut", "notes", "orders", "users"), chainWith("pause power_cut", "notes"), chainWith("kill", "notes"), chainWith("kill", "sums"),
	})
	var got []string
	for _, p := range problem.List(s) {
		var names []string
		for _, f := range p.Failures {
			names = append(names, f.Checker)
		}
		got = append(got, strings.Join(names, " ")+" "+p.DescribeFaults())
	}
	diff(t, []string{"notes notes after kill", "sums after kill", "orders users after power_cut"}, got)
}

func TestHeadingNamesEachFaultOnce(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string]string{
		"crash_at(call=sync,end=kill)":      "after crash_at",
		"crash_at(call=sync,end=power_cut)": "after crash_at(end=power_cut)",
		"disk_error(during=start,count=1)":  "after disk_error(during=start)",
	} {
		s := summarizeKnown(metrics.CampaignInfo{}, []metrics.Record{chainWith(fault, "kept")})
		diff(t, want, problem.List(s)[0].DescribeFaults())
	}
}

func TestFilesNeedATrialUnlessDataIsLost(t *testing.T) {
	t.Parallel()
	r := chainWith("power_cut", "charged_once")
	r.Symptoms[0].Disk = ""
	diff(t, true, r.Failures()[0].PowerCut == nil)

	tried := r.Symptoms[0]
	tried.Cause.Mildest = true
	r = r.WithDiagnoses([]metrics.Diagnosis{{Schedule: r.FaultSpec, Signature: tried.Signature, Cases: []metrics.Symptom{tried}}})
	diff(t, false, r.Failures()[0].PowerCut == nil)
}

func TestExitAtADiskErrorRepeatsTheProblemOfAKill(t *testing.T) {
	t.Parallel()
	for mild, want := range map[string]int{"kill": 1, "stop": 2} {
		s := summarizeKnown(metrics.CampaignInfo{}, []metrics.Record{chainWith(mild, "kept")})
		harsh := s.Failures[0]
		harsh.Cause = metrics.Attribution{Faults: []string{"disk_full"}, Disk: failure.FaultyDisk, Harshness: 5, Shown: true, Mildest: true}
		s.Failures = append(s.Failures, harsh)
		diff(t, want, len(problem.List(s)))
	}
}

func TestFailuresWithOneHintAreOneProblem(t *testing.T) {
	t.Parallel()
	for hint, want := range map[string]int{"say restart_after_disk_error": 1, "": 2} {
		var records []metrics.Record
		for _, signature := range []metrics.Signature{"outage: append failed", "outage: sync failed"} {
			r := chainWith("disk_error", metrics.RecoveryTimeCheck)
			r.Symptoms[0].Signature = signature
			for i := range r.Findings {
				r.Findings[i].Hint = hint
			}
			records = append(records, r)
		}
		diff(t, want, len(problem.List(summarizeKnown(metrics.CampaignInfo{}, records))))
	}
}
