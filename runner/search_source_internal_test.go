package runner

import (
	"maps"
	"slices"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

func searchPlan(t *testing.T, cycles int) *Plan {
	t.Helper()
	p := &Plan{Registry: Registry{Faults: faults.Builtin()}}
	p.Course = Course{Search: &search.Settings{}, Faults: []string{"kill", "pause"}, First: 1, Cycles: cycles, For: time.Hour}
	p.Nodes = 3
	p.Quorum = 2
	for _, text := range p.Faults {
		offer, err := schedule.Parse(p.Registry.Faults, text)
		if err != nil {
			t.Fatal(err)
		}
		p.Schedules = append(p.Schedules, offer)
	}
	return p
}

func TestResumedSearchRunsExactlyTheMissingCycles(t *testing.T) {
	const cycles = 30
	p := searchPlan(t, cycles)
	generate := func(finished ...int) map[int]string {
		s := newSource(p, nil, &timeLimit{deadline: time.Now().Add(p.For)})
		for _, number := range finished {
			s.add(&metrics.Record{Cycle: number, Verdict: metrics.Pass})
		}
		all := map[int]string{}
		for shard := s.next(); shard != nil; shard = s.next() {
			maps.Copy(all, shard.Generated)
		}
		return all
	}
	finished := []int{1, 2, 4, 9, 10, cycles}
	want := generate()
	maps.DeleteFunc(want, func(number int, _ string) bool { return slices.Contains(finished, number) })
	if got := generate(finished...); len(got) != cycles-len(finished) || !slices.Equal(slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want))) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestResumedSweepHasNumbersForItsFailedTries(t *testing.T) {
	p := searchPlan(t, MaxCycles)
	p.Search.Surveys = true
	p.Parallel = 2
	p.Nodes = 2
	p.Service.Roles = history.Roles{{Name: "web", Count: 1, Serves: true}, {Name: "db", Count: 1, HoldsData: true}}
	for _, k := range p.Registry.Faults {
		for _, tactic := range k.Tactics {
			p.Search.Tactics = append(p.Search.Tactics, search.TacticOffers(k, tactic)...)
		}
	}
	s := newSource(p, nil, &timeLimit{deadline: time.Now().Add(p.For)})
	for _, number := range []int{2, 4} {
		s.add(&metrics.Record{Cycle: number, Verdict: metrics.Fail, Sweep: &history.Sweep{TryOf: 1}})
	}
	first := s.next()
	if first.Sweep == nil || len(first.Sweep.Numbers) != search.MaxCycles-1 || !slices.Equal(first.Sweep.Numbers[:3], []int{3, 5, 6}) {
		t.Errorf("the sweep is %+v", first.Sweep)
	}
}

func TestSequelTakesTheNumbersAfterTheSurvey(t *testing.T) {
	const cycles = 12
	p := searchPlan(t, cycles)
	p.Search.Surveys = true
	p.Reuse = search.MaxCycles
	s := newSource(p, nil, &timeLimit{deadline: time.Now().Add(p.For)})
	first := s.next()
	if !first.AwaitsSequel || !slices.Equal(first.Surveyed, []int{1}) {
		t.Fatalf("the first shard is %+v", first.Shard)
	}
	survey := &profile.Survey{StartMS: 2000}
	s.add(&metrics.Record{Cycle: 1, FaultSpec: first.scheduleOf(1).String(), Control: true, Profile: &profile.Profile{Survey: survey}})
	if other := s.next(); other != nil {
		t.Fatalf("cycle %d begins before the sequel", other.First)
	}
	first.continueWith(first.sequel.write())
	numbers := slices.Sorted(maps.Keys(first.Generated))
	if first.Last < 3 || first.scheduleOf(2).IsControl() {
		t.Errorf("the sequel is %v", first.Generated)
	}
	for shard := s.next(); shard != nil; shard = s.next() {
		numbers = append(numbers, slices.Sorted(maps.Keys(shard.Generated))...)
	}
	if want := []int{2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}; !slices.Equal(numbers, want) {
		t.Errorf("the cycles after the survey are %v", numbers)
	}
}

// A replay gives each cycle a shard of its own, and must not pay for the largest sample in each.
func TestOnlyOneCycleIsFirst(t *testing.T) {
	p := searchPlan(t, MaxCycles)
	for number := p.First; number < p.First+3; number++ {
		shard := p.shard(0, number).withGenerated("", []string{"kill"})
		if got := shard.tryOf(number).IsFirst; got != (number == p.First) {
			t.Errorf("cycle %d is the first: %v", number, got)
		}
	}
}
