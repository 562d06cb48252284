package simservice_test

import (
	"flag"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/test/suites/simservice"
	"chaosctl/test/support/needs"
)

var (
	seeds = flag.Uint64("seeds", 5000, "number of services to simulate")
	first = flag.Uint64("first", 0, "first seed")
)

// result holds the cycle of one seed, its verdict, and any mistake of the judge.
type result struct {
	simservice.Cycle
	verdict metrics.Verdict
	mistake string
}

func judge(seed uint64) result {
	c := simservice.Generate(seed)
	verdict, findings := check.Evaluate(c.History)
	r := result{Cycle: c, verdict: verdict}
	switch {
	case verdict == metrics.Error:
		r.mistake = "the judge has an error"
	case c.Defect == "" && verdict == metrics.Fail:
		r.mistake = "a correct service fails"
	case c.Defect == "":
		tested := metrics.NewRecordWithoutHistograms(history.CycleInfo{}, c.History, verdict, findings).Guarantees
		if tested["failover"] == metrics.Exercised && !c.LostLeader || tested["catches-up"] == metrics.Exercised && !c.WasBehind {
			r.mistake = fmt.Sprintf("a guarantee counts as exercised although it was never needed: %v", tested)
		}
	case c.IsVisible && verdict != metrics.Fail:
		r.mistake = "a visible defect does not fail"
	case c.IsVisible && slices.ContainsFunc(findings, func(f metrics.Finding) bool {
		return f.Checker == simservice.LogCheckers()[c.Defect] && f.Verdict != metrics.Fail
	}):
		r.mistake = "a defect fails under another name"
	case c.IsVisible:
		if c = simservice.Extend(seed); !c.IsVisible { // it only shows in the final read, which now comes after the new faults
			break
		}
		if verdict, findings = check.Evaluate(c.History); verdict != metrics.Fail {
			r.mistake = "a later fault removes a violation"
		}
	}
	if r.mistake != "" {
		r.mistake += fmt.Sprintf(": %s (make test-judge JUDGE='-first %d -seeds 1')\n%s", c.Defect, seed, describe(c, findings))
	}
	return r
}

func describe(c simservice.Cycle, findings []metrics.Finding) string {
	var text strings.Builder
	fmt.Fprintf(&text, "%+v\n", c.Design)
	for _, w := range c.History.FaultWindows {
		fmt.Fprintf(&text, "%s%v %d-%d ms, ", w.Fault, w.Nodes, w.InjectStarted.Milliseconds(), w.Healed.Milliseconds())
	}
	for _, f := range findings {
		if f.Gating && f.Verdict != metrics.Pass {
			fmt.Fprintf(&text, "\n%s %v: %s %v", f.Checker, f.Verdict, f.Reason, f.Keys)
		}
	}
	return text.String()
}

func TestVerdictsOfSimulatedServices(t *testing.T) {
	needs.Long(t)
	judgeAll(t, *first, *seeds, simservice.Defects())
}

func TestVerdictsOfShardedServices(t *testing.T) {
	needs.Long(t)
	judgeAll(t, *first|simservice.FirstSharded, *seeds/3, simservice.ShardedDefects())
}

func TestVerdictsOfLogs(t *testing.T) {
	needs.Long(t)
	judgeAll(t, *first|simservice.FirstLog, *seeds/5, slices.Collect(maps.Keys(simservice.LogCheckers())))
}

func judgeAll(t *testing.T, first, count uint64, defects []simservice.Defect) {
	t.Helper()
	const maxReports = 10
	var (
		next    atomic.Uint64
		workers sync.WaitGroup

		mu      sync.Mutex // guards the counts
		wrong   int
		correct metrics.Tally
		visible = map[simservice.Defect]int{}
	)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1); i <= count; i = next.Add(1) {
				r := judge(first + i - 1)
				mu.Lock()
				if r.Defect == "" {
					correct.Add(r.verdict)
				} else if r.IsVisible {
					visible[r.Defect]++
				}
				if r.mistake != "" {
					if wrong++; wrong <= maxReports {
						t.Error(r.mistake)
					}
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	t.Logf("%d services, %d wrong verdicts; correct services: %+v; visible defects: %v", count, wrong, correct, visible)
	if *seeds < 5000 {
		return
	}
	// A judge that is always inconclusive would never be wrong. Hosts that starve, and nodes that never return, leave some doubt.
	if correct.Pass < 3*correct.Inconclusive {
		t.Errorf("too few correct services pass: %+v", correct)
	}
	for _, d := range defects {
		if visible[d] < 10 {
			t.Errorf("%s was visible in %d histories only", d, visible[d])
		}
	}
}
