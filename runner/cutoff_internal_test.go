package runner

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/search"
)

func TestACycleThatIsCutOffIsNoSilentPass(t *testing.T) {
	t.Parallel()
	refusal := &metrics.Liveness{Refusals: []history.Refusal{{Operation: "order", Cause: history.RefusedUnknown}}}
	for name, test := range map[string]struct {
		usualMS, lastMS float64
		failure         string
		liveness        *metrics.Liveness
		sweep           *history.Sweep
		want            metrics.Verdict
	}{
		"it has just had a fault":     {usualMS: 1000, lastMS: 3000, want: metrics.Pass},
		"all cycles are slow":         {usualMS: 50_000, lastMS: 40_000, want: metrics.Pass},
		"the service is stuck":        {usualMS: 1000, lastMS: 40_000, want: metrics.Inconclusive},
		"a failure lacks its control": {failure: "A node crashes", want: metrics.Inconclusive},
		"it is the sweep":             {sweep: &history.Sweep{}, want: metrics.Inconclusive},
		"a refusal lacks its control": {liveness: refusal, want: metrics.Inconclusive},
	} {
		p, _ := planOf(t, Course{Cycles: MaxCycles, For: 2500 * time.Millisecond, Search: &search.Settings{}})
		cycles := 0
		s, stored := runScripted(t, p, Options{Launcher: &scriptedLauncher{change: func(r *metrics.Record) {
			cycles++
			r.DurationMS = test.usualMS
			if cycles == 3 {
				r.Interrupted = true
				r.Verdict = metrics.Inconclusive
				r.DurationMS = test.lastMS
				r.UnconfirmedFailure = test.failure
				r.Liveness = test.liveness
				r.Sweep = test.sweep
			}
		}}})
		said := strings.Join(append(s.Reasons, s.Notes...), "; ")
		if s.Verdict != test.want || len(stored) != 2 || len(s.Unconfirmed) != 1 || !strings.Contains(said, "is unconfirmed") {
			t.Errorf("%s: %v after %d cycles, want %v: %s", name, s.Verdict, len(stored), test.want, said)
		}
	}
}

func TestAShardOfASearchKeepsItsTime(t *testing.T) {
	t.Parallel()
	p, _ := planOf(t, Course{For: time.Minute, Search: &search.Settings{}})
	synctest.Test(t, func(t *testing.T) {
		s := p.shard(0, 1).withGenerated("", []string{"kill", "pause", "pause with(allowance=1m)"})
		s.Until = time.Now().Add(30 * time.Second)
		if !s.continues(1) || s.continues(2) {
			t.Error("30 s must suffice for a cycle, unless it has an allowance")
		}
		limited, cancel := s.withCutoff(t.Context())
		defer cancel()
		<-limited.Done()
		if late := time.Since(s.Until); late != cycle.Margin {
			t.Errorf("the cycles end %v after the time limit", late)
		}
	})
}
