package metrics_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
)

// record returns the record of a cycle that passed.
func record(cycle int, change ...func(*metrics.Record)) metrics.Record {
	r := metrics.Record{
		Cycle: cycle, Fault: "partition_minority", FaultSpec: "partition(nodes=0)", Writes: 100, OK: 90, QuorumNotMet: 8, Fail: 2,
		CountNode0: new(98), CountNode1: new(98), CountNode2: new(98), ConvergenceBound: new(1.0),
		Verdict: metrics.Pass, Acked: 90, LostAcked: []string{}, ReconnectMS: new(float64(cycle)),
		ConvergeMS:    map[string]*float64{"node0": new(float64(10 * cycle)), "node1": new(1.0)},
		FaultCoverage: &metrics.FaultCoverage{Contained: 8 + cycle, MidWrite: 1},
		Findings:      []metrics.Finding{{Checker: "acked_lost", Guarantee: "durable", Verdict: metrics.Pass, Gating: true}},
	}
	for _, c := range change {
		c(&r)
	}
	return r
}

func failed(keys ...string) func(*metrics.Record) {
	return func(r *metrics.Record) {
		r.Verdict, r.LostAcked, r.ConvergenceBound = metrics.Fail, keys, new(0.9)
		r.ConvergeMS["node1"] = nil
		r.Findings = []metrics.Finding{{
			Checker: "acked_lost", Verdict: metrics.Fail, Gating: true, Reason: "acknowledged writes are on no node",
			Keys: keys, Numbers: map[string]float64{"keys": float64(len(keys))},
		}}
	}
}

func inconclusive(r *metrics.Record) {
	r.Verdict = metrics.Inconclusive
	r.Findings = append(r.Findings, metrics.Finding{Checker: "fault_effect", Verdict: metrics.Inconclusive, Gating: true, Reason: "no packet was dropped"})
}

func broken(r *metrics.Record) {
	r.Verdict = metrics.Error
	r.Findings = append(r.Findings, metrics.Finding{Checker: "harness", Verdict: metrics.Error, Gating: true, Reason: "disk full"})
}

func campaign(planned int) metrics.CampaignInfo {
	start := time.Date(2026, 11, 23, 7, 0, 0, 0, time.UTC)
	return metrics.CampaignInfo{
		ID: "v0-r1", Ref: "v0.6.0", StartedAt: start, EndedAt: start.Add(90 * time.Second), Planned: planned,
		Faults: []string{"partition_minority"}, Config: map[string]any{"seed": "9f3c"},
	}
}

func TestSummaryOfAPass(t *testing.T) {
	s := metrics.Summarize(campaign(4), []metrics.Record{record(1), record(2), record(3), record(4)})
	diff(t, metrics.Pass, s.Verdict)
	diff(t, true, s.OverallPass)
	diff(t, []string{}, s.Reasons)
	diff(t, 90.0, s.DurationS)
	diff(t, []metrics.FaultSummary{{
		Totals:      metrics.Totals{TotalCycles: 4, TotalWrites: 400, TotalOK: 360, TotalQuorumNotMet: 32, TotalFail: 8},
		LegacyBound: 1.088,
		Fault:       "partition_minority", FaultSpec: "partition(nodes=0)", Verdict: metrics.Pass, Cycles: metrics.Tally{Pass: 4},
		Acked: 360, ConvergenceBound: new(1.0), MidWrite: 4, MinContained: new(9), Planned: 4, DuplicateCycles: []int{},
		Times: metrics.Times{
			ConvergeP50: new(20.0), ConvergeP95: new(40.0), ConvergeMax: new(40.0), ReconnectP50: new(2.0), ReconnectP95: new(4.0),
			WriteLatency: map[history.Phase]metrics.Latency{},
		},
		LossClaim: metrics.LossClaim{
			Text:       "0 of 4 cycles lost an acknowledged write; with 95 % confidence fewer than 52.72 % do",
			Confidence: 0.95, Counted: 4, Lower: new(0.0), Upper: new(stats.UpperBound(0, 4, 0.95)), UncountedExamples: []metrics.CycleRef{},
		},
		Checks: []metrics.CheckSummary{{
			Checker: "acked_lost", Guarantee: "durable", Gating: 4, Cycles: metrics.Tally{Pass: 4}, Verdict: metrics.Pass, GatingVerdict: metrics.Pass, ExampleKeys: []string{}, ExampleCycles: []int{},
		}},
	}}, s.Faults)
}

func TestCampaignVerdict(t *testing.T) {
	zero := func(r *metrics.Record) { r.OK, r.Acked = 0, 0 }
	tests := map[string]struct {
		planned int
		records []metrics.Record
		want    metrics.Verdict
		reason  string // in one of the reasons
	}{
		"all passed":                       {2, []metrics.Record{record(1), record(2)}, metrics.Pass, ""},
		"one failed":                       {2, []metrics.Record{record(1), record(2, failed("c2-w1"))}, metrics.Fail, "partition_minority: 1 of 2 cycles failed (cycle 2): acked_lost in 1: acknowledged writes are on no node"},
		"a loss and an inconclusive cycle": {2, []metrics.Record{record(1, inconclusive), record(2, failed("c2-w1"))}, metrics.Fail, "1 of 2 cycles were inconclusive (cycle 1): fault_effect in 1: no packet was dropped"},
		"a loss and an error":              {2, []metrics.Record{record(1, broken), record(2, failed("c2-w1"))}, metrics.Fail, "ended in an error (cycle 1): harness in 1: disk full"},
		"a loss, records missing":          {9, []metrics.Record{record(2, failed("c2-w1"))}, metrics.Fail, "1 of 9 cycles have a record"},
		"an error":                         {2, []metrics.Record{record(1, inconclusive), record(2, broken)}, metrics.Error, "disk full"},
		"an inconclusive cycle":            {2, []metrics.Record{record(1, inconclusive), record(2)}, metrics.Inconclusive, "no packet was dropped"},
		"a record is missing":              {3, []metrics.Record{record(1), record(2)}, metrics.Inconclusive, "partition_minority: 2 of 3 cycles have a record"},
		"no record":                        {3, nil, metrics.Inconclusive, "partition_minority: 0 of 3 cycles have a record"},
		"a duplicate record":               {2, []metrics.Record{record(1), record(1)}, metrics.Inconclusive, "several records for cycle 1"},
		"nothing acknowledged":             {2, []metrics.Record{record(1, zero), record(2, zero)}, metrics.Inconclusive, "no write was acknowledged"},
		"a legacy record":                  {1, []metrics.Record{{Cycle: 1, Fault: "partition_minority", OK: 3, Acked: 3}}, metrics.Inconclusive, "1 of 1 cycles were inconclusive"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			s := metrics.Summarize(campaign(test.planned), test.records)
			diff(t, test.want, s.Verdict)
			diff(t, test.want == metrics.Pass, s.OverallPass)
			if test.want != metrics.Pass && len(s.Reasons) == 0 {
				t.Error("no reason is given")
			}
			if all := strings.Join(s.Reasons, "\n"); !strings.Contains(all, test.reason) {
				t.Errorf("%q is not among the reasons:\n%s", test.reason, all)
			}
		})
	}
}

func TestStoppedCampaignDoesNotPass(t *testing.T) {
	info := campaign(1)
	info.Stopped = "the system refused the first write (status 400): source"
	s := metrics.Summarize(info, []metrics.Record{record(1)})
	diff(t, metrics.Inconclusive, s.Verdict)
	diff(t, []string{"the campaign ended early: " + info.Stopped}, s.Reasons)
}

func TestEmptyCampaignDoesNotPass(t *testing.T) {
	s := metrics.Summarize(metrics.CampaignInfo{}, nil)
	diff(t, metrics.Inconclusive, s.Verdict)
	diff(t, 1, len(s.Reasons))
}

func TestFaultOrder(t *testing.T) {
	info := campaign(4)
	info.Faults = []string{"pause", "partition_minority(for=1s)", "partition_minority", "kill_primary_mid_write(exact=true)"}
	of := func(fault, spec string) func(*metrics.Record) {
		return func(r *metrics.Record) { r.Fault, r.FaultSpec = fault, spec }
	}
	s := metrics.Summarize(info, []metrics.Record{
		record(1, of("partition_minority", "partition(for=1s)")), record(1), record(1, of("pause", "pause(for=500ms)")),
	})
	var got []string
	for _, f := range s.Faults {
		got = append(got, fmt.Sprintf("%s %s %d/%d %v", f.Fault, f.FaultSpec, f.TotalCycles, f.Planned, f.Verdict))
	}
	diff(t, []string{
		"pause pause(for=500ms) 1/1 pass",
		"partition_minority partition(for=1s) 1/1 pass",
		"partition_minority partition(nodes=0) 1/1 pass",
		"kill_primary_mid_write kill_primary_mid_write(exact=true) 0/1 inconclusive",
	}, got)
	diff(t, metrics.Inconclusive, s.Verdict)
}

// Variants of one fault keep the order of the campaign, whichever ends first.
func TestVariantsOfOneFaultKeepTheirOrder(t *testing.T) {
	info := campaign(2)
	info.Faults, info.FaultSpecs = []string{"pause(for=1s)", "pause(for=2s)"}, []string{"pause(node=peer,for=1s)", "pause(node=peer,for=2s)"}
	var records []metrics.Record
	for _, spec := range []string{info.FaultSpecs[1], info.FaultSpecs[0]} {
		records = append(records, record(1, func(r *metrics.Record) { r.Fault, r.FaultSpec = "pause", spec }))
	}
	var got []string
	for _, f := range metrics.Summarize(info, records).Faults {
		got = append(got, f.FaultSpec)
	}
	diff(t, info.FaultSpecs, got)
}

func TestSummaryListsExamples(t *testing.T) {
	var many []string
	for i := range metrics.MaxKeys - 1 {
		many = append(many, fmt.Sprintf("c3-w%d", i))
	}
	s := metrics.Summarize(campaign(4), []metrics.Record{
		record(1, inconclusive), record(2, failed("c2-w1")), record(3, failed(many...)), record(4, failed("c4-w5", "c4-w6")),
	})
	f := s.Faults[0]
	diff(t, 3+len(many), f.Lost)
	diff(t, 3, f.WorstCycle) // it lost the most writes
	diff(t, new(0.9), f.ConvergenceBound)
	diff(t, 3, f.NeverConverged)
	c := f.Checks[0]
	diff(t, "acked_lost", c.Checker)
	diff(t, []int{2, 3, 4}, c.ExampleCycles)
	diff(t, metrics.Tally{Pass: 1, Fail: 3}, c.Cycles)
	diff(t, metrics.MaxKeys, len(c.ExampleKeys))
	diff(t, 3+len(many), c.Keys)
}

func TestLegacyBound(t *testing.T) {
	tests := map[string]struct {
		records []metrics.Record
		want    float64
	}{
		"none":             {nil, 0},
		"nothing acked":    {[]metrics.Record{{CountNode1: new(5), CountNode2: new(5)}}, 0},
		"unknown count":    {[]metrics.Record{{OK: 3, CountNode2: new(3)}, {OK: 3, CountNode1: new(3), CountNode2: new(3)}}, 0.5},
		"rounded down":     {[]metrics.Record{{OK: 3000, CountNode1: new(2999), CountNode2: new(3000)}}, 0.999},
		"more than one":    {[]metrics.Record{{OK: 3, CountNode1: new(6), CountNode2: new(7)}}, 2},
		"sums, not cycles": {[]metrics.Record{{OK: 3, CountNode1: new(6), CountNode2: new(6)}, {OK: 3, CountNode1: new(0), CountNode2: new(0)}}, 1},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			s := metrics.Summarize(metrics.CampaignInfo{Faults: []string{""}}, test.records)
			diff(t, test.want, s.Faults[0].LegacyTotals().ConvergenceBound)
		})
	}
}

// The earlier harness divides floating-point numbers.
func TestLegacyBoundAgainstTheEarlierHarness(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		ok := 1 + r.IntN(5000)
		count := r.IntN(ok + 1)
		s := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{{OK: ok, CountNode1: &count, CountNode2: &count}})
		want := math.Floor(float64(count)/float64(ok)*1000) / 1000
		if got := s.Faults[0].LegacyTotals().ConvergenceBound; got != want {
			t.Errorf("%d of %d: got %v, want %v", count, ok, got, want)
		}
	}
}

func TestSummaryJSON(t *testing.T) {
	text, err := json.Marshal(metrics.Summarize(campaign(1), []metrics.Record{record(1)}))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`{"campaign_id":"v0-r1","ai_memory_git_ref":"v0.6.0","completed_at":"2026-11-23T07:01:30Z","overall_pass":true,`,
		`"faults":[{"total_cycles":1,"total_writes":100,"total_ok":90,"total_quorum_not_met":8,"total_fail":2,"fault":"partition_minority",`,
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%s is not in\n%s", want, text)
		}
	}
}

// Cycles 1 and 4 fail a checker and cycle 2 is inconclusive: these are two verdicts, not three affected cycles.
func TestCheckSummaryCountsOneVerdict(t *testing.T) {
	s := metrics.Summarize(campaign(4), []metrics.Record{
		record(1, failed("c1-w1")), record(2, func(r *metrics.Record) {
			r.Verdict = metrics.Inconclusive
			r.Findings = []metrics.Finding{{Checker: "acked_lost", Verdict: metrics.Inconclusive, Gating: true, Reason: "node1 was not read"}}
		}), record(3), record(4, failed("c4-w1")),
	})
	c := s.Faults[0].Checks[0]
	diff(t, metrics.Fail, c.Verdict)
	diff(t, 2, c.Cycles.Count(c.Verdict))
	diff(t, []int{1, 4}, c.ExampleCycles)
	diff(t, "acknowledged writes are on no node", c.Reason)
	diff(t, []string{
		"partition_minority: 2 of 4 cycles failed (cycles 1, 4): acked_lost in 2: acknowledged writes are on no node",
		"partition_minority: 1 of 4 cycles were inconclusive (cycle 2): acked_lost in 1: node1 was not read",
	}, s.Reasons)
}

// The legacy bound of these cycles is 1.088, because rows of unacknowledged writes count.
func TestConvergenceBoundOfASummary(t *testing.T) {
	s := metrics.Summarize(campaign(2), []metrics.Record{record(1), record(2)})
	diff(t, 1.088, s.Faults[0].LegacyTotals().ConvergenceBound)
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"convergence_bound":1,`, `"legacy_convergence_bound":1.088`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%s is not in %s", want, text)
		}
	}
	totals, err := json.Marshal(s.Faults[0].LegacyTotals())
	if err != nil {
		t.Fatal(err)
	}
	diff(t, `{"total_cycles":2,"total_writes":200,"total_ok":180,"total_quorum_not_met":16,"total_fail":4,"convergence_bound":1.088}`, string(totals))
}

func TestSummaryOfAResumedCampaign(t *testing.T) {
	info := campaign(2)
	info.EndedAt = info.StartedAt.Add(24 * time.Hour)
	info.Duration = 3 * time.Minute // of both parts
	s := metrics.Summarize(info, []metrics.Record{record(1), record(2)})
	diff(t, info.StartedAt, s.StartedAt)
	diff(t, 180.0, s.DurationS)
}

func TestLossesAfterAHostErrorDoNotCount(t *testing.T) {
	r := record(1, failed("w1"))
	r.Verdict, r.LostAcked, r.Findings[0].Gating = metrics.Error, nil, false
	r.Findings = append(r.Findings, metrics.Finding{Checker: "host", Verdict: metrics.Error, Gating: true, Reason: "no space left"})
	s := metrics.Summarize(campaign(1), []metrics.Record{r})
	diff(t, metrics.Error, s.Verdict)
	diff(t, []int{0, 0, 0}, []int{s.Lossy, s.Counted, s.Faults[0].Lost})
	diff(t, "host: error", s.UncountedExamples[0].Reason)
}

// A campaign may have a million cycles, so that the builder must not keep the records.
func TestSummaryBuilderMemory(t *testing.T) {
	const n = 200_000
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	var b metrics.SummaryBuilder
	for i := range n {
		r := record(i + 1)
		if i%2 == 0 {
			failed(strings.Repeat("k", 100) + strconv.Itoa(i))(&r)
		}
		b.Add(r)
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if perCycle := float64(after.HeapAlloc-min(before.HeapAlloc, after.HeapAlloc)) / n; perCycle > 60 {
		t.Errorf("the builder keeps %.0f bytes per cycle", perCycle)
	}
	s := b.Summary(campaign(n))
	diff(t, n/2, s.Lossy)
	diff(t, metrics.MaxKeys, len(s.Faults[0].Checks[0].ExampleCycles))
}

func TestSummaryBuilderCanContinue(t *testing.T) {
	records := []metrics.Record{record(1, inconclusive), record(2, failed("w1")), record(3), record(2)}
	var b metrics.SummaryBuilder
	for i, r := range records {
		b.Add(r)
		diff(t, metrics.Summarize(campaign(4), records[:i+1]), b.Summary(campaign(4)))
	}
}

func TestInterruptedCyclesListOnlyTheInterruption(t *testing.T) {
	t.Parallel()
	r := metrics.Record{
		Cycle: 1, Fault: "pause", Verdict: metrics.Inconclusive, Interrupted: true,
		Findings: []metrics.Finding{
			{Checker: metrics.HarnessCheck, Verdict: metrics.Inconclusive, Gating: true, Reason: "the cycle was interrupted"},
			{Checker: metrics.AckedLostCheck, Verdict: metrics.Inconclusive, Gating: true, Reason: "node0 could not be read"},
			{Checker: "phantom", Verdict: metrics.Fail, Gating: true, Reason: "a key was never written"},
		},
	}
	s := metrics.Summarize(metrics.CampaignInfo{Planned: 1}, []metrics.Record{r})
	if got := s.Faults[0].Checks; len(got) != 2 || got[0].Checker != metrics.HarnessCheck || got[1].Checker != "phantom" {
		t.Errorf("checks %+v, want those of the harness and of the failure", got)
	}
	if got := s.Reasons[0]; strings.Contains(got, "node0") {
		t.Errorf("reason %q blames a node that was not read", got)
	}
}

// TestUncoveredCycles checks that a rare cycle without a write during its fault does not devalue the others.
func TestUncoveredCycles(t *testing.T) {
	uncovered := func(r *metrics.Record) {
		r.Verdict = metrics.Inconclusive
		r.Findings = append(r.Findings, metrics.Finding{Checker: metrics.FaultCoverageCheck, Verdict: metrics.Inconclusive, Gating: true, Reason: "too few"})
	}
	for _, test := range []struct {
		cycles, uncovered int
		want              metrics.Verdict
	}{{20, 1, metrics.Pass}, {19, 1, metrics.Inconclusive}, {40, 3, metrics.Inconclusive}, {1, 1, metrics.Inconclusive}} {
		var records []metrics.Record
		for i := range test.cycles {
			if i < test.uncovered {
				records = append(records, record(i+1, uncovered))
			} else {
				records = append(records, record(i+1))
			}
		}
		s := metrics.Summarize(campaign(test.cycles), records)
		if s.Verdict != test.want || s.Faults[0].Uncovered != test.uncovered {
			t.Errorf("%d of %d cycles uncovered: %v (%v), want %v", test.uncovered, test.cycles, s.Verdict, s.Reasons, test.want)
		}
	}
}
