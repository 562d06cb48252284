package runner

import (
	"maps"
	"slices"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/runner/search"
	"chaosctl/metrics"
)

func TestResumedSearchRunsExactlyTheMissingCycles(t *testing.T) {
	const cycles = 30
	p := &Plan{Registry: Registry{Faults: faults.Builtin()}}
	p.Course = Course{Search: &search.Settings{TestsPromises: true}, Faults: []string{"kill", "pause"}, First: 1, Cycles: cycles, For: time.Hour}
	p.Nodes = 3
	p.Quorum = 2
	for _, text := range p.Faults {
		offer, err := schedule.Parse(p.Registry.Faults, text)
		if err != nil {
			t.Fatal(err)
		}
		p.Schedules = append(p.Schedules, offer)
	}
	generate := func(finished ...int) map[int]string {
		s := newSource(p, nil, &timeLimit{time.Now().Add(p.For)})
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
