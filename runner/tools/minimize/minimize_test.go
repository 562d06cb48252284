package minimize

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/runner/cycle"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

const fourFaults = "pause then at once partition(nodes=any,for=8s) and latency then at once kill with(nodes=5,writes=3000,clients=16,watch=4s)"

type Case = reproducer.Case

func parse(t *testing.T, text string) Case {
	t.Helper()
	parsed, err := schedule.Parse(faults.Builtin(), text)
	if err != nil {
		t.Fatal(err)
	}
	return reproducer.NewCase(parsed, cycle.Settings{Nodes: 3, Quorum: 2, Writes: 100, Concurrency: 8})
}

// simulate runs trials in which a function gives the probability that a cycle of a case fails. The faults miss two clients
// with 200 writes.
func simulate(t *testing.T, seed uint64, trials int, probability func(Case) float64) Options {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 0))
	return Options{Kinds: faults.Builtin(), Cycles: 10, Try: func(c Case, l Limits) (Trial, error) {
		if _, err := c.Task(faults.Builtin(), cycle.Settings{}); err != nil || c.Clients > c.Writes || c.Quorum != cycle.Majority(c.Nodes) {
			t.Fatalf("invalid case %v with a quorum of %d: %v", c, c.Quorum, err)
		}
		trial := Trial{Case: c}
		if trials--; trials < 0 {
			return trial, ErrEnded
		}
		if c.Clients == 2 && c.Writes == 200 {
			trial.Missed = 1
		}
		for ; trial.Cycles < l.Cycles && !l.IsDecided(trial); trial.Cycles++ {
			if random.Float64() < probability(c) {
				trial.Failed++
			}
		}
		return trial, nil
	}}
}

// shrink runs only that stage.
func shrink(t *testing.T, seed uint64, trials int, probability func(Case) float64) (Trial, error) {
	t.Helper()
	original := parse(t, fourFaults)
	s := search{
		Options: simulate(t, seed, trials, probability), rejected: map[string]int{},
		steps: []Trial{{Case: original, Failed: int(20 * probability(original)), Cycles: 20}},
	}
	err := s.shrink()
	return s.best(), err
}

func certainIf(fails func(Case) bool) func(Case) float64 {
	return func(c Case) float64 { return map[bool]float64{true: 1}[fails(c)] }
}

func hasPartition(c Case, atLeast time.Duration) bool {
	return slices.ContainsFunc(c.Rounds, func(r schedule.Round) bool { return r.Faults[0].Name == "partition" && r.Faults[0].Duration >= atLeast })
}

func TestSearchFindsWhatMatters(t *testing.T) {
	for want, fails := range map[string]func(Case) bool{
		`schedule="none" nodes=1 writes=10 clients=1`: func(Case) bool { return true },
		`schedule="partition(nodes=any,for=2s)" nodes=3 writes=200 clients=5`: func(c Case) bool {
			return hasPartition(c, 1500*time.Millisecond) && c.Nodes >= 3 && c.Writes > 100 && c.Clients > 1
		},
		`schedule="pause(for=100ms) then kill" nodes=5 writes=10 clients=1`: func(c Case) bool {
			return strings.Contains(c.Schedule().Brief(), "pause") && strings.Contains(c.Schedule().Brief(), "kill") && c.Nodes == 5
		},
		`schedule="latency(for=100ms) then at once kill with(watch=2s)" nodes=1 writes=3000 clients=1`: func(c Case) bool {
			return strings.Contains(c.Schedule().Brief(), "latency") && strings.Contains(c.Schedule().Brief(), "at once kill") && c.Watch >= 2*time.Second && c.Writes == 3000
		},
	} {
		if got, err := shrink(t, 1, 100, certainIf(fails)); err != nil || got.Case.String() != want {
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
		if len(got.Faults()) == 1 && got.Writes >= 100 {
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
		if got.Case.String() == `schedule="partition(nodes=any,for=100ms)" nodes=1 writes=10 clients=1` {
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
		if got := (Trial{Failed: test.failed, Cycles: test.cycles}).CyclesToFail(test.times); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}

func TestSearchKeepsItsResultWhenTheTimeIsOver(t *testing.T) {
	fails := certainIf(func(c Case) bool { return hasPartition(c, 0) })
	got, err := Run([]Trial{{Case: parse(t, fourFaults)}}, simulate(t, 1, 4, fails))
	if err != nil || got.Complete || len(got.Smallest.Faults()) != 1 || got.Smallest.Writes != 3000 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestRareFailureBecomesLikely(t *testing.T) {
	for name, probability := range map[string]func(Case) float64{
		"by repetition": func(c Case) float64 { return 1 - math.Pow(0.75, float64(len(c.Faults()))) },
		"by holding": func(c Case) float64 {
			return min(1, 0.2*math.Pow(c.Schedule().LongestFault().Seconds(), 2))
		},
	} {
		likely := 0
		for seed := range uint64(20) {
			got, err := Run([]Trial{{Case: parse(t, "pause(for=1s)"), Failed: 1, Cycles: 1}}, simulate(t, seed, 1000, probability))
			if err != nil || got.Smallest == nil {
				t.Fatalf("%s, seed %d: got %+v, %v", name, seed, got, err)
			}
			if probability(got.Smallest.Case) > 0.6 {
				likely++
			}
		}
		if likely < 17 {
			t.Errorf("%s: only %d of 20 results fail often", name, likely)
		}
	}
}

func TestThreeRepetitionsSufficeIfTheyAreReliable(t *testing.T) {
	perFault := func(c Case) float64 { return 1 - math.Pow(0.5, float64(len(c.Faults()))) }
	short := 0
	for seed := range uint64(20) {
		got, err := Run([]Trial{{Case: parse(t, "kill"), Failed: 1, Cycles: 1}}, simulate(t, seed, 1000, perFault))
		if err != nil || got.Smallest == nil {
			t.Fatalf("seed %d: got %+v, %v", seed, got, err)
		}
		if passes := (repeat.Task{Rate: repeat.Rate{Failed: got.Smallest.Failed, Cycles: got.Smallest.Cycles}}).Needed(); passes > 20 {
			t.Errorf("seed %d: a fix of %v needs %d passes", seed, got.Smallest, passes)
		}
		if len(got.Smallest.Faults()) <= fewFaults {
			short++
		}
	}
	if short < 15 {
		t.Errorf("only %d of 20 results have few faults", short)
	}
}

func TestRareFailureLosesItsLongFault(t *testing.T) {
	perFault := func(c Case) float64 { return 1 - math.Pow(0.8, float64(len(c.Faults()))) }
	short := 0
	for seed := range uint64(20) {
		got, err := Run([]Trial{{Case: parse(t, "pause(for=46s)")}}, simulate(t, seed, 1000, perFault))
		if err == nil && got.Smallest != nil && got.Smallest.Schedule().LongestFault() < 20*time.Second {
			short++
		}
	}
	if short < 15 {
		t.Errorf("only %d of 20 results are short", short)
	}
}

func TestShrinkingKeepsACaseReliable(t *testing.T) {
	for seed := range uint64(20) {
		got, err := Run([]Trial{{Case: parse(t, "kill")}}, simulate(t, seed, 1000, func(c Case) float64 {
			return float64(len(c.Faults())) * min(1, float64(c.Writes)/20)
		}))
		if err != nil || len(got.Smallest.Faults()) != 1 || got.Smallest.rate() < reliableRate {
			t.Errorf("seed %d: got %+v, %v", seed, got, err)
		}
	}
}

func TestOnlyTheNeededStateStays(t *testing.T) {
	start := parse(t, "kill")
	start.Before = []Case{parse(t, "pause"), parse(t, "partition then latency"), parse(t, "stop")}
	got, err := Run([]Trial{{Case: start}}, simulate(t, 1, 1000, certainIf(func(c Case) bool {
		return len(c.Faults()) > 0 && slices.ContainsFunc(c.Before, func(b Case) bool { return hasPartition(b, 0) })
	})))
	if err != nil || len(got.Smallest.Before) != 1 || got.Smallest.Before[0].Schedule().Brief() != "partition" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestFixedFailureHasNoResult(t *testing.T) {
	got, err := Run([]Trial{{Case: parse(t, "kill"), Failed: 1, Cycles: 1}}, simulate(t, 1, 1000, func(Case) float64 { return 0 }))
	if err != nil || got.Smallest != nil {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestStrongerCasesKeepTheLimitOfWrites(t *testing.T) {
	large := parse(t, "kill with(writes=60000)")
	for _, c := range []Case{repeated(large, 2), underMoreLoad(large), underMoreLoad(parse(t, "kill with(load=5m)"))} {
		if _, err := c.Task(faults.Builtin(), cycle.Settings{}); err != nil || c.Writes != schedule.MaxWrites {
			t.Errorf("got %v, %v", c, err)
		}
	}
}

func TestCrashPointsKeepTheirOnePowerCut(t *testing.T) {
	original := parse(t, "power_cut(torn=true) with(nodes=1,crash_points=10s)")
	for _, rate := range []float64{0.2, 1} {
		probability := func(c Case) float64 {
			if err := c.Schedule().CheckNodes(c.Nodes); err != nil || c.CrashPoints == 0 {
				t.Fatalf("tried %v: %v", c, err)
			}
			return rate
		}
		s := search{
			Options: simulate(t, 1, 1000, probability), rejected: map[string]int{},
			steps: []Trial{{Case: original, Failed: int(20 * rate), Cycles: 20}},
		}
		if err := s.shrink(); err != nil {
			t.Fatal(err)
		}
		if got, err := s.strengthen(); err != nil || got.Failed == 0 {
			t.Errorf("at a rate of %v: got %v, %v", rate, got, err)
		}
	}
}

func TestNeedsSayWhatMilderCasesShow(t *testing.T) {
	needsCutAndClients := func(c Case) float64 {
		if c.Clients > 1 && strings.Contains(c.Key(), "power_cut") {
			return 1
		}
		return 0
	}
	for want, probability := range map[string]func(Case) float64{
		"with a power cut, not with a kill (0 of 3 cycles); with 2 clients, not with 1 (0 of 3 cycles)": needsCutAndClients,
		"with a single client; with a power cut, and also with a kill":                                  func(c Case) float64 { return float64(len(c.Faults())) },
	} {
		got, err := Run([]Trial{{Case: parse(t, "power_cut(node=all,torn=true)")}}, simulate(t, 1, 1000, probability))
		if err != nil || strings.Join(got.Needs, "; ") != want || got.Smallest.Faults()[0].Spec.Name != "power_cut" {
			t.Errorf("got %q for %v, %v, want %q", got.Needs, got.Smallest, err, want)
		}
	}
}

func TestASmallerCaseMustNotBeMuchSlower(t *testing.T) {
	o := simulate(t, 1, 100, func(Case) float64 { return 1 })
	try := o.Try
	o.Try = func(c Case, l Limits) (Trial, error) {
		trial, err := try(c, l)
		trial.PerCycle = time.Second
		if c.Nodes < 3 {
			trial.PerCycle = 20 * time.Second
		}
		return trial, err
	}
	got, err := Run([]Trial{{Case: parse(t, "kill with(nodes=5)")}}, o)
	if err != nil || got.Smallest.Nodes != 3 {
		t.Errorf("got %v, %v", got.Smallest, err)
	}
}

func TestALongFaultIsFirstTriedShort(t *testing.T) {
	for needed, want := range map[time.Duration]string{time.Second: "for=2s", 20 * time.Second: "for=30s"} {
		s := search{Options: simulate(t, 1, 100, certainIf(func(c Case) bool { return hasPartition(c, needed) })), rejected: map[string]int{}}
		if err := s.reproduce([]Trial{{Case: parse(t, "partition(for=30s)")}}); err != nil || !strings.Contains(s.best().Case.String(), want) {
			t.Errorf("a failure after %v: got %v, %v", needed, s.steps, err)
		}
	}
}
