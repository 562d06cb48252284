package runner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/faults"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/repeat"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

func TestSourcesCompose(t *testing.T) {
	t.Parallel()
	of := func(numbers ...int) source {
		var f fifo
		for _, n := range numbers {
			f.submit(Shard{First: n})
		}
		return &f
	}
	queue := order{of(1), &alternate{order: order{of(2, 4, 5), of(), of(3)}}, of(6)}
	var got []int
	for next := queue.next(); next != nil; next = queue.next() {
		got = append(got, next.First)
	}
	if !slices.Equal(got, []int{1, 2, 3, 4, 5, 6}) {
		t.Errorf("got the tries %v", got)
	}
}

const testLoss = "data loss"

// scriptedLauncher takes a second for each cycle, and lists the cycles in the order of their start.
type scriptedLauncher struct {
	change func(*metrics.Record) // of a cycle that has passed; may be nil

	mu     sync.Mutex
	cycles []string // such as "regression 3"
}

func (l *scriptedLauncher) Launch(_ context.Context, s Shard, stop <-chan struct{}) (<-chan event.Event, error) {
	events := make(chan event.Event)
	go func() {
		defer close(events)
		for number := s.First; number == s.First || s.continues(number-1); number++ {
			r := l.begin(s, number)
			select {
			case <-time.After(time.Second):
			case <-stop:
				r.Interrupted = true
				r.Verdict = metrics.Inconclusive
			}
			events <- event.Event{Type: event.CycleFinished, Cycle: number, Record: &r}
			if r.Interrupted || s.EndsAtFailure && r.Verdict == metrics.Fail {
				return
			}
		}
	}()
	return events, nil
}

func (l *scriptedLauncher) begin(s Shard, number int) metrics.Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	planned := s.scheduleOf(number)
	l.cycles = append(l.cycles, fmt.Sprint(cmp.Or(string(s.Purpose), s.Label), " ", number))
	r := metrics.Record{
		Cycle: number, Fault: planned.Name, FaultSpec: planned.String(), Generated: s.Generated != nil, Purpose: s.Purpose, Verdict: metrics.Pass,
		Acked: 1, DurationMS: 1000, FaultWindows: []history.FaultWindow{{Fault: planned.Name, Effective: true}},
	}
	if s.Purpose == metrics.ForRegression {
		r.PrecededBy = make([]history.Attempt, number-s.First)
	}
	if l.change != nil {
		l.change(&r)
	}
	return r
}

func loseData(r *metrics.Record) {
	r.Verdict = metrics.Fail
	r.Findings = []metrics.Finding{{Checker: metrics.AckedLostCheck, Verdict: metrics.Fail, Gating: true}}
	r.Symptoms = []metrics.Symptom{{Signature: testLoss, Checker: metrics.AckedLostCheck}}
}

// planOf returns a plan for the fault kill, and a task with the same schedule.
func planOf(t *testing.T, c Course) (*Plan, repeat.Task) {
	t.Helper()
	p := &Plan{Campaign: Campaign{Course: c, Dir: t.TempDir()}, Registry: Registry{Faults: faults.Builtin()}}
	kill, err := schedule.Parse(p.Registry.Faults, "kill")
	if err != nil {
		t.Fatal(err)
	}
	p.Faults = []string{"kill"}
	p.Schedules = []schedule.Schedule{kill}
	p.First = 1
	p.Parallel = 1
	p.Nodes = 3
	p.Quorum = 2
	return p, repeat.Task{Name: "a.yaml", Signature: testLoss, Schedule: kill.String(), Rate: repeat.Rate{Failed: 10, Cycles: 10}}
}

// runScripted returns the summary, and the records that the campaign has stored.
func runScripted(t *testing.T, p *Plan, o Options) (summary metrics.Summary, stored []metrics.Record) {
	t.Helper()
	o.Handle = func(e event.Event) error {
		stored = append(stored, *e.Record)
		return nil
	}
	synctest.Test(t, func(t *testing.T) {
		result, err := Run(t.Context(), p, o)
		if err != nil {
			t.Fatal(err)
		}
		summary = result.Summary
	})
	return summary, stored
}

func TestRegressionsRunFirst(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		course Course
		want   string
	}{
		{Course{Cycles: 2}, "regression 3, kill 1, kill 2"},
		{Course{Cycles: 6}, "regression 7, regression 8, kill 1, kill 2, kill 3, kill 4, kill 5, kill 6"},
		{Course{Cycles: 2, For: time.Hour}, "regression 3, kill 1, kill 2"},
		{Course{Cycles: MaxCycles, For: 3 * time.Second}, "regression 1, kill 2, kill 3"},
		{Course{Cycles: 3, For: time.Hour, Search: &search.Settings{}}, "regression 1, search 2, search 3"},
	} {
		want := test.want
		p, task := planOf(t, test.course)
		p.Regressions = []repeat.Task{task}
		launcher := &scriptedLauncher{}
		s, stored := runScripted(t, p, Options{Launcher: launcher})
		if got := strings.Join(launcher.cycles, ", "); got != want {
			t.Errorf("the cycles are %s, want %s", got, want)
		}
		passes := strings.Count(want, "regression")
		if s.Verdict != metrics.Pass || s.Planned != len(stored) || s.Regressions[0].Passed != passes || (s.Search != nil) != (p.Search != nil) {
			t.Errorf("%s: %v of %d planned cycles, with %+v and the search %v", want, s.Verdict, s.Planned, s.Regressions, s.Search)
		}

		resumed := &scriptedLauncher{}
		runScripted(t, p, Options{Launcher: resumed, Finished: func(yield func(metrics.Record, error) bool) {
			for _, r := range stored[:len(stored)-1] {
				yield(r, nil)
			}
		}})
		if last := launcher.cycles[len(stored)-1:]; !slices.Equal(resumed.cycles, last) {
			t.Errorf("%s: --resume runs %v, want %v", want, resumed.cycles, last)
		}
	}
}

func TestRegressionWithoutEvidence(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		skipped *metrics.Repetition
		change  func(*metrics.Record)
		want    metrics.Verdict
	}{
		"it cannot run":        {skipped: &metrics.Repetition{Outcome: metrics.NotRun, Inconclusive: true}, want: metrics.Inconclusive},
		"the user left it out": {skipped: &metrics.Repetition{Outcome: metrics.NotRun}, want: metrics.Pass},
		"the bug is back":      {change: loseData, want: metrics.Fail},
		"it is stale":          {change: func(r *metrics.Record) { r.FaultWindows[0].Effective = false }, want: metrics.Pass},
		"the host weakens it": {
			change: func(r *metrics.Record) { r.FaultWindows[0].Facts = map[string]int64{history.Weakened: 1} }, want: metrics.Inconclusive,
		},
	} {
		p, task := planOf(t, Course{Cycles: 1})
		task.Skipped = test.skipped
		p.Regressions = []repeat.Task{task}
		s, _ := runScripted(t, p, Options{Launcher: &scriptedLauncher{change: func(r *metrics.Record) {
			if r.Purpose == metrics.ForRegression && test.change != nil {
				test.change(r)
			}
		}}})
		if s.Verdict != test.want {
			t.Errorf("%s: %v because %q, want %v", name, s.Verdict, s.Reasons, test.want)
		}
	}
}

// twoTrials returns a job whose trials each have two tries, and which lists the cycles that they have counted.
func twoTrials(p *Plan, task repeat.Task, deadline time.Time, counted *[]int) Job {
	task.IsMeasurement = true
	task.MaxTries = 2
	return func(run func(*Trial), _ <-chan struct{}) {
		for range 2 {
			tally := repeat.NewTally(task)
			run(&Trial{Plan: p, Tally: tally, Deadline: deadline, IsDecided: func() bool { return false }, Handle: func(event.Event) {}})
			*counted = append(*counted, tally.Measurement().Cycles)
		}
	}
}

func TestTrialsTakeThePlaceOfTheFailedCluster(t *testing.T) {
	t.Parallel()
	p, task := planOf(t, Course{Cycles: 3, Reuse: 3, For: time.Hour})
	launcher := &scriptedLauncher{change: func(r *metrics.Record) {
		if r.Cycle == 1 {
			loseData(r)
		}
	}}
	var counted []int
	_, stored := runScripted(t, p, Options{Launcher: launcher, Reduce: func(_ metrics.Record, deadline time.Time) Job {
		return twoTrials(p, task, deadline, &counted)
	}})
	if want := "kill 1, trial 1, trial 2, trial 1, trial 2, kill 2, kill 3"; strings.Join(launcher.cycles, ", ") != want {
		t.Errorf("the cycles are %v, want %s", launcher.cycles, want)
	}
	numbers := each.Map(stored, func(r metrics.Record) int { return r.Cycle })
	if !slices.Equal(numbers, []int{1, 2, 3}) || !slices.Equal(counted, []int{2, 2}) {
		t.Errorf("the campaign has stored the cycles %v, and its trials have counted %v", numbers, counted)
	}
}

func TestTrialsWaitForTheHeadStartOfTheCampaign(t *testing.T) {
	t.Parallel()
	for headStart, want := range map[time.Duration]string{
		1500 * time.Millisecond: "kill 1, kill 2, trial 1, trial 2, trial 1, trial 2, kill 3",
		time.Minute:             "kill 1, kill 2, kill 3, trial 1, trial 2, trial 1, trial 2",
	} {
		p, task := planOf(t, Course{Cycles: 3, Reuse: 1, For: time.Hour})
		launcher := &scriptedLauncher{change: func(r *metrics.Record) {
			if r.Cycle == 1 {
				loseData(r)
			}
		}}
		runScripted(t, p, Options{Launcher: launcher, HeadStart: headStart, Reduce: func(_ metrics.Record, deadline time.Time) Job {
			return twoTrials(p, task, deadline, new([]int))
		}})
		if got := strings.Join(launcher.cycles, ", "); got != want {
			t.Errorf("with a head start of %v, the cycles are %s, want %s", headStart, got, want)
		}
	}
}

func TestJobWaitsForTheSweep(t *testing.T) {
	t.Parallel()
	isSweeping := true
	hasGoneOn := false
	jobs := newJobSource(func(run func(*Trial), _ <-chan struct{}) {
		run(AfterSweep())
		hasGoneOn = true
	}, nil, func() bool { return isSweeping })
	if jobs.next() != nil || hasGoneOn {
		t.Error("the job has gone on during the sweep")
	}
	isSweeping = false
	if jobs.next() != nil || !hasGoneOn {
		t.Error("the job has not gone on after the sweep")
	}
}

// A job keeps its best case only if it gets to its end.
func TestInterruptedJobRunsToItsEnd(t *testing.T) {
	t.Parallel()
	p, task := planOf(t, Course{})
	synctest.Test(t, func(t *testing.T) {
		stopping, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
		defer cancel()
		var counted []int
		err := RunJob(t.Context(), p, &scriptedLauncher{}, stopping.Done(), twoTrials(p, task, time.Now().Add(time.Hour), &counted))
		if err != nil || !slices.Equal(counted, []int{1, 0}) {
			t.Errorf("the trials have counted %v cycles: %v", counted, err)
		}
	})
}
