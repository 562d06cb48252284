package metrics_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

// cycleWith returns a cycle with one fault per second, and with symptoms after 2.5 s. Only the signature "crash" has a message.
func cycleWith(faults string, signatures ...string) metrics.Record {
	r := metrics.Record{
		Fault: faults, FaultSpec: faults, Verdict: metrics.Pass, Acked: 1, Probes: &metrics.WriteCount{}, Outage: &metrics.Outage{MS: 1},
		Guarantees: map[string]metrics.Exercise{"durable": metrics.Exercised},
	}
	if faults == "pause" {
		r.Guarantees["durable"] = metrics.Untested
	}
	for i, fault := range strings.Fields(faults) {
		name, isIdle := strings.CutPrefix(fault, "idle-")
		r.FaultWindows = append(r.FaultWindows, history.FaultWindow{
			Fault: name, Effective: !isIdle, Killed: name == "power_cut", InjectStarted: time.Duration(i+1) * time.Second,
		})
	}
	for _, name := range signatures {
		s := metrics.Symptom{Signature: metrics.Signature(name), Checker: name, SeenMS: 2500}
		if name == "crash" {
			s.Message = "panic"
		}
		r.Verdict = metrics.Fail
		r.Outage.MS = 9000
		r.LostAcked = []string{"key"}
		r.Symptoms = append(r.Symptoms, s)
		r.Findings = append(r.Findings, metrics.Finding{Checker: name, Guarantee: "durable", Verdict: metrics.Fail, Gating: true})
	}
	return r
}

func summarizeKnown(facts metrics.CampaignInfo, records []metrics.Record) metrics.Summary {
	for i := range records {
		records[i].Cycle = i + 1
		records[i].Known = metrics.MatchKnown(facts.Known, records[i])
	}
	return metrics.Summarize(facts, records)
}

func TestKnownFailures(t *testing.T) {
	t.Parallel()
	type cycles = []metrics.Record
	entries := []metrics.KnownFailure{{Signature: "loss", Faults: []string{"power_cut"}}, {Signature: "crash"}, {Signature: "stale"}}
	passed := cycleWith("kill")
	lost := cycleWith("power_cut", "loss")
	unordered := cycleWith("power_cut", "loss") // it breaks a promise that no passing cycle tests
	unordered.Findings[0].Guarantee = "ordered"
	unordered.Guarantees["ordered"] = metrics.Exercised
	later := cycleWith("power_cut kill", "loss")
	later.FaultWindows[1].Settlings = 1
	for name, test := range map[string]struct {
		cycles cycles
		want   string // the verdict, the failures, and the cycles that exercised the promise
	}{
		"known loss":            {cycles{lost, passed}, "pass known-loss 1"},
		"a fault ends in it":    {cycles{cycleWith("crash_at(end=power_cut)", "loss"), passed}, "pass known-loss 1"},
		"message":               {cycles{cycleWith("kill", "crash"), passed}, "pass known-crash 1"},
		"nothing else":          {cycles{cycleWith("pause", "crash")}, "inconclusive known-crash 0"},
		"the promise is hidden": {cycles{lost, cycleWith("pause")}, "inconclusive known-loss 0"},
		"no crash was planned":  {cycles{cycleWith("latency", "crash"), cycleWith("pause")}, "pass known-crash 0"},
		"a consequence":         {cycles{unordered, passed}, "pass known-loss 1"},
		"another fault":         {cycles{lost, cycleWith("kill", "loss")}, "fail loss known-loss 1"},
		"in a later round":      {cycles{later}, "fail loss 1"},
		"no effect":             {cycles{cycleWith("kill idle-power_cut", "loss")}, "fail loss 1"},
		"after the symptom":     {cycles{cycleWith("kill pause power_cut", "loss")}, "fail loss 1"},
		"entry without faults":  {cycles{cycleWith("kill", "stale")}, "fail stale 1"},
		"known and new":         {cycles{cycleWith("kill", "crash", "loss")}, "fail loss known-crash 1"},
	} {
		s := summarizeKnown(metrics.CampaignInfo{Known: entries}, test.cycles)
		words := []string{s.Verdict.String()}
		for _, f := range s.Failures {
			words = append(words, map[bool]string{true: "known-"}[f.Known]+string(f.Signature))
		}
		if got := fmt.Sprint(strings.Join(words, " "), " ", s.Guarantees[0].Exercised); got != test.want {
			t.Errorf("%s: %s, want %s: %q", name, got, test.want, s.Reasons)
		}
		if strings.Contains(s.Known[2].Mismatch, "must name its faults") != (name == "entry without faults") {
			t.Errorf("%s: %+v", name, s.Known)
		}
	}
}

func TestOfferedEntriesAcceptTheirCampaign(t *testing.T) {
	t.Parallel()
	records := []metrics.Record{
		cycleWith("kill pause", "loss"), cycleWith("latency kill", "loss"), cycleWith("kill", "loss"), cycleWith("kill", "crash"),
		cycleWith("pause kill", "stale"), cycleWith("pause", "stale"), cycleWith("", "stale"), cycleWith("kill"),
	}
	gate, _ := metrics.ParseGate("outage_max<1s")
	facts := metrics.CampaignInfo{Gates: []metrics.Gate{gate}}
	for _, f := range summarizeKnown(facts, records).Failures {
		facts.Known = append(facts.Known, f.Entries...)
	}
	diff(t, []metrics.KnownFailure{
		{Signature: "crash"}, {Signature: "loss", Faults: []string{"kill"}},
		{Signature: "stale", Faults: []string{"none"}}, {Signature: "stale", Faults: []string{"pause"}},
	}, facts.Known)
	if s := summarizeKnown(facts, records); s.Verdict != metrics.Pass || len(s.BrokenGuarantees) > 0 || s.Known[1].Cycles != 3 {
		t.Errorf("%v: %q, broken %v, known %v", s.Verdict, s.Reasons, s.BrokenGuarantees, s.Known)
	}
	test, _ := metrics.ParseSequentialTest("loss<0.005@0.95")
	diff(t, metrics.Continue, test.Evaluate(records).Decision)
}

func TestStoredEntryMayAlsoNameALaterFault(t *testing.T) {
	t.Parallel()
	r := cycleWith("kill pause power_cut", "loss")
	s := &r.Symptoms[0]
	s.Signature = metrics.Signature("invariant: " + s.Checker)
	s.Suspects = []int{0, 1}
	for faults, want := range map[string]int{"kill pause": 1, "kill pause power_cut": 1, "power_cut": 0} {
		entry := metrics.KnownFailure{Signature: s.Signature, Faults: strings.Fields(faults)}
		if got := metrics.MatchKnown([]metrics.KnownFailure{entry}, r); len(got) != want {
			t.Errorf("%s: %d entries match, want %d", faults, len(got), want)
		}
	}
}

func TestStoredEntriesForAFailureBeforeAnyFault(t *testing.T) {
	t.Parallel()
	for signature, want := range map[metrics.Signature][]string{
		"invariant: few": {"none", "kill pause"},
		"check: few":     {"none", "kill pause"},
		"data loss":      {"none"},
	} {
		r := cycleWith("kill pause", "few")
		r.FaultWindows[1].Settlings = 1
		r.Symptoms[0] = metrics.Symptom{Signature: signature, Checker: "few", SeenMS: 500, Suspects: []int{}}
		var matching []string
		for _, faults := range []string{"none", "kill pause", "kill", "stop", "pause stop"} {
			entry := metrics.KnownFailure{Signature: signature, Faults: strings.Fields(faults)}
			if len(metrics.MatchKnown([]metrics.KnownFailure{entry}, r)) > 0 {
				matching = append(matching, faults)
			}
		}
		diff(t, want, matching)
	}
}

func TestEntryThatTookAStallForALossStillMatches(t *testing.T) {
	t.Parallel()
	r := chainWith("kill power_cut", "done")
	s := &r.Symptoms[0]
	entries := []metrics.KnownFailure{{Signature: s.Signature, Scope: s.Scope, Faults: []string{"kill", "power_cut"}}}
	s.Disk = failure.IntactDisk
	s.SeenMS = 1500
	s.Suspects = []int{0}
	diff(t, 0, len(metrics.MatchKnown(entries, r)))
	s.Stall = &metrics.Stall{}
	diff(t, entries, metrics.MatchKnown(entries, r))
}

func TestWaivedPromiseIsOnlyNoted(t *testing.T) {
	t.Parallel()
	r := cycleWith("pause")
	r.Generated = true
	r.Guarantees["failover"] = metrics.Missed
	s := metrics.Summarize(metrics.CampaignInfo{Without: []string{"kill"}, Waived: []string{"failover"}}, []metrics.Record{r})
	diff(t, metrics.Pass, s.Verdict)
	diff(t, []string{"no cycle exercised the guarantee failover: --without leaves out the faults that test it"}, s.Notes)
	diff(t, []string{"kill"}, s.Search.Without)
}

func TestFaultDuringAStartIsAlsoAKill(t *testing.T) {
	for fault, want := range map[string]string{
		"disk_error(call=read,during=start)":   "disk_error kill",
		`drop_acks(request="f(end=kill)")`:     "drop_acks",
		`crash_at(end = "power_cut")`:          "crash_at power_cut",
		"disk_error(call=read)":                "disk_error",
		"crash_at(end=power_cut,during=start)": "crash_at power_cut",
	} {
		if got := strings.Join(metrics.KindsIn(fault), " "); got != want {
			t.Errorf("%s is %s, want %s", fault, got, want)
		}
	}
}

func TestScopesNarrowKnownFailures(t *testing.T) {
	t.Parallel()
	loss := func(writes string) metrics.Record {
		r := cycleWith("power_cut", "loss")
		r.Symptoms[0].Scope = metrics.Scope{Disk: failure.PowerCutDisk, Writes: writes}
		return r
	}
	records := func() []metrics.Record {
		return []metrics.Record{loss(failure.NewestWrites), loss(failure.OldWrites), cycleWith("kill")}
	}
	released := metrics.KnownFailure{Signature: "loss", Faults: []string{"power_cut"}}
	s := summarizeKnown(metrics.CampaignInfo{Known: []metrics.KnownFailure{released}}, records())
	if s.Verdict != metrics.Pass || len(s.Known[0].Narrower) != 2 {
		t.Fatalf("a released entry gives %v with the narrower entries %v", s.Verdict, s.Known[0].Narrower)
	}
	s = summarizeKnown(metrics.CampaignInfo{Known: s.Known[0].Narrower[:1]}, records())
	if s.Verdict != metrics.Fail || s.Failures[0].Writes != failure.OldWrites || !s.Failures[1].Known || s.Known[0].Narrower != nil {
		t.Errorf("the entry of the newest writes gives %v with %+v", s.Verdict, s.Failures)
	}
}

func TestEntryWithAFormerSignatureStillMatches(t *testing.T) {
	t.Parallel()
	r := cycleWith("kill", "crash")
	r.Symptoms[0].Former = "crash in laptop"
	if got := metrics.MatchKnown([]metrics.KnownFailure{{Signature: "crash in laptop"}, {Signature: "other"}}, r); len(got) != 1 {
		t.Errorf("got %v, want the first entry", got)
	}
}

func TestExampleIsTheMildestAndMostExactCycle(t *testing.T) {
	t.Parallel()
	crash := func(schedule, point string, facts map[string]int64) metrics.Record {
		r := cycleWith(schedule, "crash")
		r.FaultWindows[0].Killed = true
		r.FaultWindows[0].Point = point
		r.FaultWindows[0].Facts = facts
		return r
	}
	records := []metrics.Record{crash("cut", "", map[string]int64{history.DisksCut: 1}), crash("a_kill", "", nil), crash("an_exact_kill", "open of VERSION", nil)}
	for n, want := range map[int]string{1: "cut", 2: "a_kill", 3: "an_exact_kill"} {
		if got := summarizeKnown(metrics.CampaignInfo{}, records[:n]).Failures[0].Schedule; got != want {
			t.Errorf("of %d cycles, got %s, want %s", n, got, want)
		}
	}
}
