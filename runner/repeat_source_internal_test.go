package runner

import (
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/runner/repeat"
)

func TestVariationsComeOnTopOfTheLimitsOfAReplay(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		parallel, tries int
		limit           time.Duration // each cycle takes a second
		failed          int           // of 10 cycles; 10 needs 10 passes, and 6 needs 13
		want            metrics.Recurrence
	}{
		{4, 10, time.Hour, 10, metrics.Fixed},
		{4, 13, time.Hour, 6, metrics.Fixed},
		{4, 12, time.Hour, 6, metrics.Unproven},
		{1, 0, 10 * time.Second, 10, metrics.Fixed},
		{1, 0, 13 * time.Second, 6, metrics.Fixed},
		{1, 0, 12 * time.Second, 6, metrics.Unproven},
	} {
		p, task := planOf(t, Course{Cycles: MaxCycles, For: test.limit})
		task.Rate = repeat.Rate{Failed: test.failed, Cycles: 10}
		task.MinPasses = repeat.MinReplayPasses
		task.MaxTries = test.tries
		task.Variations = []repeat.Variation{{Name: "twice", Schedule: task.Schedule + " then " + task.Schedule, Tries: 4}}
		p.Parallel = test.parallel
		p.Repeat = &task
		s, _ := runScripted(t, p, Options{Launcher: &scriptedLauncher{}})
		if s.Replay.Outcome != test.want || s.Replay.Varied < 4 {
			t.Errorf("%+v: got %+v", test, s.Replay)
		}
	}
}
