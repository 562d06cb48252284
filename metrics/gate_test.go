package metrics_test

import (
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// timed returns a record with a failover time and the latencies of writes, all in milliseconds.
func timed(t *testing.T, cycle int, failover float64, latencies map[history.Phase][]int64) metrics.Record {
	t.Helper()
	r := record(cycle)
	r.Findings = append(r.Findings, metrics.Finding{
		Checker: metrics.RecoveryTimeCheck, Verdict: metrics.Pass, Numbers: map[string]float64{metrics.FailoverNumber: failover},
	})
	r.LatencyByPhase = map[history.Phase]metrics.PhaseLatency{}
	for phase, values := range latencies {
		histogram := hdrhistogram.New(1, 3_600_000_000, 3)
		for _, ms := range values {
			if err := histogram.RecordValue(1000 * ms); err != nil {
				t.Fatal(err)
			}
		}
		encoded, err := histogram.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
		if err != nil {
			t.Fatal(err)
		}
		r.LatencyByPhase[phase] = metrics.PhaseLatency{HDR: string(encoded)}
	}
	return r
}

func withoutFailover(r metrics.Record) metrics.Record {
	r.Findings[len(r.Findings)-1].Numbers = map[string]float64{metrics.NoFailoverNumber: 40}
	return r
}

func timedCycles(t *testing.T) []metrics.Record {
	t.Helper()
	return []metrics.Record{
		timed(t, 1, 100, map[history.Phase][]int64{history.BeforeFault: {1, 2}, history.DuringFault: {300}}),
		timed(t, 2, 200, map[history.Phase][]int64{history.BeforeFault: {3}, history.AfterFault: {4}}),
		timed(t, 3, 2500, nil),
	}
}

func TestTimes(t *testing.T) {
	interrupted := record(5, func(r *metrics.Record) { r.Interrupted, r.ConvergeMS["node0"] = true, nil })
	s := metrics.Summarize(campaign(5), append(timedCycles(t), withoutFailover(timed(t, 4, 0, nil)), interrupted))
	for _, times := range []metrics.Times{s.Times, s.Faults[0].Times} {
		diff(t, []float64{200, 2500, 2500, 1}, []float64{*times.FailoverP50, *times.FailoverP95, *times.FailoverMax, float64(times.NeverFailedOver)})
		diff(t, []float64{20, 40, 0}, []float64{*times.ConvergeP50, *times.ConvergeMax, float64(times.NeverConverged)})
		for phase, want := range map[history.Phase]struct {
			n   int
			max float64
		}{history.BeforeFault: {3, 3}, history.DuringFault: {1, 300}, history.AfterFault: {1, 4}, metrics.AllPhases: {5, 300}} {
			if got := times.WriteLatency[phase]; got.N != want.n || got.Max < want.max || got.Max > want.max*1.001 {
				t.Errorf("%s: %+v, want %+v", phase, got, want)
			}
		}
	}
}

func TestGates(t *testing.T) {
	for gate, want := range map[string]struct {
		verdict metrics.Verdict
		reason  string
	}{
		"failover_p50<201ms":     {metrics.Pass, ""},
		"failover_p50<200ms":     {metrics.Fail, "failover_p50 is 200ms after partition(nodes=0)"},
		"failover_p95<2s":        {metrics.Fail, "failover_p95 is 2.5s after partition(nodes=0)"},
		"failover_max<3s":        {metrics.Pass, ""},
		"converge_max<30ms":      {metrics.Fail, "converge_max is 30ms"},
		"reconnect_max<4ms":      {metrics.Pass, ""},
		"write_p99<250ms":        {metrics.Fail, "write_p99 is 300."},
		"write_before_max<3.1ms": {metrics.Pass, ""},
		"write_after_max<1ms":    {metrics.Fail, "write_after_max is 4"},
	} {
		s := summarizeWithGate(t, gate, timedCycles(t))
		result := s.Gates[0]
		if s.Verdict != want.verdict || result.Verdict != want.verdict || !strings.Contains(result.Reason, want.reason) || result.ValueMS == nil {
			t.Errorf("%s: campaign %v, gate %+v, want %+v", gate, s.Verdict, result, want)
		}
		if want.reason != "" && !strings.Contains(strings.Join(s.Reasons, "\n"), "gate "+gate+": "+want.reason) {
			t.Errorf("%s is not among the reasons %q", gate, s.Reasons)
		}
	}
}

func summarizeWithGate(t *testing.T, text string, records []metrics.Record) metrics.Summary {
	t.Helper()
	gate, err := metrics.ParseGate(text)
	if err != nil {
		t.Fatal(err)
	}
	info := campaign(len(records))
	info.Gates = []metrics.Gate{gate}
	return metrics.Summarize(info, records)
}

// The third cycle ended 40 ms after the fault, without an acknowledgement since. A system that never recovers must not look fast
// because its failures are quick.
func TestGateWithoutFailover(t *testing.T) {
	records := append(timedCycles(t)[:2], withoutFailover(timed(t, 3, 0, nil)))
	for gate, want := range map[string]metrics.Verdict{
		"failover_p95<1h": metrics.Inconclusive, "failover_p95<150ms": metrics.Fail, "failover_p50<1h": metrics.Pass, "failover_p50<150ms": metrics.Inconclusive,
	} {
		if s := summarizeWithGate(t, gate, records); s.Verdict != want {
			t.Errorf("%s: %v, want %v; %+v", gate, s.Verdict, want, s.Gates)
		}
	}
}

func TestGateWithoutDataIsInconclusive(t *testing.T) {
	s := summarizeWithGate(t, "write_after_p50<1h", []metrics.Record{record(1)})
	diff(t, metrics.Inconclusive, s.Verdict)
	diff(t, []string{"gate write_after_p50<1h: no cycle measured write_after_p50"}, s.Reasons)
}

// One slow fault fails the gate although the 95 % quantile over all cycles is low.
func TestEveryFaultMustMeetAGate(t *testing.T) {
	var records []metrics.Record
	for cycle := range 40 {
		records = append(records, timed(t, cycle+1, 10, nil))
	}
	slow := timed(t, 1, 5000, nil)
	slow.Fault, slow.FaultSpec = "pause", "pause(for=1s)"
	s := summarizeWithGate(t, "failover_p95<2s", append(records, slow))
	diff(t, 10.0, *s.FailoverP95)
	diff(t, "pause(for=1s)", s.Gates[0].Fault)
	diff(t, metrics.Fail, s.Verdict)
}

func TestSlowestCycle(t *testing.T) {
	records := timedCycles(t)
	other := timed(t, 4, 9000, nil)
	other.FaultSpec = "pause(for=1s)"
	for text, want := range map[string]int{
		"failover_p50<1ms": 3, "write_p99<1ms": 1, "write_before_p50<1ms": 2, "write_after_max<1ms": 2,
	} {
		gate, err := metrics.ParseGate(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := gate.SlowestCycle(append(records, other), records[0].FaultSpec); got != want {
			t.Errorf("%s: cycle %d, want %d", text, got, want)
		}
	}
}

func TestInvalidGates(t *testing.T) {
	for text, want := range map[string]string{
		"failover_p95":     "use NAME<DURATION",
		"recovery_p95<2s":  "use one of failover, converge, reconnect, write, write_before, write_during, write_after, outage with the ending _p50, _p95, _p99, _max",
		"failover_p90<2s":  "_p50, _p95, _p99, _max",
		"failover<2s":      "unknown name",
		"failover_p95<2":   "must be a duration",
		"failover_p95<-2s": "must be a duration",
		"failover_p95<=2s": "must be a duration",
	} {
		if _, err := metrics.ParseGate(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestGateWithSpaces(t *testing.T) {
	for _, text := range []string{"failover_p95 < 2s", " failover_p95<2 s "} {
		gate, err := metrics.ParseGate(text)
		if err != nil || gate.String() != "failover_p95<2s" {
			t.Errorf("%q: gate %q, %v", text, gate, err)
		}
	}
}

func BenchmarkSummarize(b *testing.B) {
	h := partitioned()
	r := metrics.NewRecord(cycleInfo(), h, metrics.Pass, nil)
	for b.Loop() {
		var builder metrics.SummaryBuilder
		for cycle := range 1000 {
			r.Cycle = cycle
			builder.Add(r)
		}
		builder.Summary(metrics.CampaignInfo{})
	}
}
