package minimize

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
)

const fourFaults = "pause then at once partition(nodes=any,for=8s) and latency then at once kill with(nodes=5,writes=3000,clients=16,watch=4s)"

// shrink runs a search in which a function gives the probability that a cycle of a case fails. The faults miss two clients
// with 200 writes.
func shrink(t *testing.T, seed uint64, trials int, probability func(Case) float64) (Trial, error) {
	t.Helper()
	parsed, err := schedule.Parse(faults.Builtin(), fourFaults)
	if err != nil {
		t.Fatal(err)
	}
	random, original := rand.New(rand.NewPCG(seed, 0)), newCase(parsed, cycle.Settings{})
	s := search{steps: []Trial{{Case: original, Failed: int(20 * probability(original)), Cycles: 20}}, try: func(c Case, cycles, failures int) (Trial, error) {
		if _, err := schedule.Parse(faults.Builtin(), c.Schedule); err != nil || c.Clients > c.Writes || c.Quorum != cycle.Majority(c.Nodes) {
			t.Fatalf("invalid case %v with a quorum of %d: %v", c, c.Quorum, err)
		}
		trial := Trial{Case: c}
		if trials--; trials < 0 {
			return trial, errEnded
		}
		if c.Clients == 2 && c.Writes == 200 {
			trial.missed = 1
		}
		for ; trial.Cycles < cycles && trial.Failed < failures; trial.Cycles++ {
			if random.Float64() < probability(c) {
				trial.Failed++
			}
		}
		return trial, nil
	}}
	err = s.run()
	return s.best(), err
}

func certainIf(fails func(Case) bool) func(Case) float64 {
	return func(c Case) float64 { return map[bool]float64{true: 1}[fails(c)] }
}

func hasPartition(c Case, atLeast time.Duration) bool {
	return slices.ContainsFunc(c.rounds, func(r schedule.Round) bool { return r.Faults[0].Name == "partition" && r.Faults[0].Duration >= atLeast })
}

func TestSearchFindsWhatMatters(t *testing.T) {
	for want, fails := range map[string]func(Case) bool{
		`schedule="none" nodes=1 writes=10 clients=1`: func(Case) bool { return true },
		`schedule="partition(nodes=any,for=2s)" nodes=3 writes=200 clients=5`: func(c Case) bool {
			return hasPartition(c, 1500*time.Millisecond) && c.Nodes >= 3 && c.Writes > 100 && c.Clients > 1
		},
		`schedule="pause(for=100ms) then kill" nodes=5 writes=10 clients=1`: func(c Case) bool {
			return strings.Contains(c.Schedule, "pause") && strings.Contains(c.Schedule, "kill") && c.Nodes == 5
		},
		`schedule="latency(for=100ms) then at once kill with(watch=2s)" nodes=1 writes=3000 clients=1`: func(c Case) bool {
			return strings.Contains(c.Schedule, "latency") && strings.Contains(c.Schedule, "at once kill") && c.watch >= 2*time.Second && c.Writes == 3000
		},
	} {
		if got, err := shrink(t, 1, 100, certainIf(fails)); err != nil || got.String() != want {
			t.Errorf("got %v, %v, want %s", got.Case, err, want)
		}
	}
}

func TestSearchCopesWithRareFailures(t *testing.T) {
	reduced := 0
	for seed := range uint64(40) {
		got, err := shrink(t, seed, 1000, func(c Case) float64 { // few writes rarely show the bug
			return 0.3 * min(1, float64(c.Writes)/500) * certainIf(func(c Case) bool { return hasPartition(c, 0) })(c)
		})
		if err != nil || !hasPartition(got.Case, 0) {
			t.Fatalf("seed %d: got %v, %v", seed, got.Case, err)
		}
		if got.Faults == 1 && got.Writes >= 100 {
			reduced++
		}
	}
	if reduced < 36 {
		t.Errorf("only %d of 40 searches found one fault with enough writes", reduced)
	}
}

func TestSearchShrinksWhatARandomFailureDoesNotNeed(t *testing.T) {
	reduced := 0
	for seed := range uint64(100) {
		got, err := shrink(t, seed, 1000, func(c Case) float64 { // the fault hits the broken node by chance
			return 0.67 * certainIf(func(c Case) bool { return hasPartition(c, 0) })(c)
		})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if got.String() == `schedule="partition(nodes=any,for=100ms)" nodes=1 writes=10 clients=1` {
			reduced++
		}
	}
	if reduced < 75 {
		t.Errorf("only %d of 100 searches found the smallest case", reduced)
	}
}

func TestCyclesToFail(t *testing.T) {
	for _, test := range []struct{ failed, cycles, times, want int }{
		{20, 20, 1, 1}, {20, 20, 3, 4}, {1, 2, 1, 5}, {1, 2, 3, 11}, {1, 149, 1, 299}, {1, 149, 3, 628},
	} {
		if got := (Trial{Failed: test.failed, Cycles: test.cycles}).cyclesToFail(test.times); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}

func TestSearchKeepsItsResultWhenTheTimeIsOver(t *testing.T) {
	got, err := shrink(t, 1, 2, certainIf(func(c Case) bool { return hasPartition(c, 0) }))
	if !errors.Is(err, errEnded) || got.Faults != 1 || got.Writes != 3000 {
		t.Errorf("got %v, %v", got.Case, err)
	}
}

func TestOnlyTheSameCheckCounts(t *testing.T) {
	failed := metrics.Record{Verdict: metrics.Fail, Findings: []metrics.Finding{
		{Checker: "unranked", Verdict: metrics.Fail, Gating: true}, {Checker: "cause", Verdict: metrics.Fail, Gating: true, Rank: 100},
		{Checker: "reported", Verdict: metrics.Fail, Rank: 1}, {Checker: "undecided", Verdict: metrics.Inconclusive, Gating: true, Rank: 1},
	}}
	for wanted, want := range map[string]string{"": "cause", "unranked": "unranked", "reported": "", "undecided": "", "other": ""} {
		if got := failedCheck(failed, wanted); got != want {
			t.Errorf("%q: got %q, want %q", wanted, got, want)
		}
	}
}
