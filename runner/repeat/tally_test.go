package repeat_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/repeat"
)

const loss = "data loss"

func task(failed, cycles int) repeat.Task {
	return repeat.Task{
		Signature: loss, Checker: metrics.AckedLostCheck, Schedule: "kill",
		Rate: repeat.Rate{Failed: failed, Cycles: cycles}, MinPasses: repeat.MinReplayPasses,
	}
}

func fail(r *metrics.Record, signature metrics.Signature) {
	r.Verdict = metrics.Fail
	r.Symptoms = []metrics.Symptom{{Signature: signature, Title: string(signature), Checker: metrics.AckedLostCheck}}
	r.Findings[0].Verdict = metrics.Fail
}

// replay runs a task against a service, which changes the record of a cycle that has passed.
func replay(task repeat.Task, service func(*metrics.Record)) *repeat.Tally {
	tally := repeat.NewTally(task)
	for texts := tally.Next(); texts != nil; texts = tally.Next() {
		for i, text := range texts {
			r := metrics.Record{
				FaultSpec: text, Verdict: metrics.Pass, PrecededBy: make([]history.Attempt, i),
				FaultWindows: []history.FaultWindow{{Fault: text, Effective: true}},
				Findings:     []metrics.Finding{{Checker: metrics.AckedLostCheck, Verdict: metrics.Pass, Gating: true}},
			}
			service(&r)
			tally.Add(r)
		}
	}
	return tally
}

// The rate is measured as minimize does it, and the service then keeps its bug.
func TestAnUnfixedBugRarelyPasses(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, p := range []float64{0.05, 0.1, 0.3, 0.5, 0.9} {
		const runs = 2000
		fooled := 0
		for range runs {
			failed, cycles := 0, 0
			for ; cycles < 10 || failed == 0; cycles++ {
				if random.Float64() < p {
					failed++
				}
			}
			tally := replay(task(failed, cycles), func(r *metrics.Record) {
				if random.Float64() < p {
					fail(r, loss)
				}
			})
			if tally.Result(false).Outcome != metrics.SameFailure {
				fooled++
			}
		}
		if fooled >= runs/100 {
			t.Errorf("a bug that fails %v of the cycles passed %d of %d replays", p, fooled, runs)
		}
	}
}

func TestOutcomes(t *testing.T) {
	correct := func(*metrics.Record) {}
	onlyRenames := func(r *metrics.Record) { r.FaultWindows[0].Effective = strings.HasSuffix(r.FaultSpec, "rename") }
	withSteps := func(t *repeat.Task) { t.Substitutes = [][]string{{"sync"}, {"rename", "second rename"}} }
	for name, test := range map[string]struct {
		change  func(*repeat.Task)
		service func(*metrics.Record)
		want    metrics.Recurrence
		passed  int
	}{
		"a certain failure needs ten": {nil, correct, metrics.Fixed, 10},
		"a single failure needs more": {func(t *repeat.Task) { t.Rate = repeat.Rate{Failed: 1, Cycles: 1} }, correct, metrics.Fixed, 90},
		"too few cycles":              {func(t *repeat.Task) { t.MaxTries = 9 }, correct, metrics.Unproven, 9},
		"nothing has changed":         {func(t *repeat.Task) { t.IsUnchanged = true }, correct, metrics.Unproven, 10},
		"earlier cycles are no tries": {func(t *repeat.Task) { t.Before, t.MaxTries = []string{"kill"}, 5 }, correct, metrics.Unproven, 5},
		"another failure":             {nil, func(r *metrics.Record) { fail(r, "crash") }, metrics.OtherFailure, 0},
		"no effect":                   {nil, onlyRenames, metrics.Stale, 0},
		"inconclusive":                {nil, func(r *metrics.Record) { r.Verdict = metrics.Inconclusive }, metrics.Unproven, 0},
		"the checker is gone":         {nil, func(r *metrics.Record) { r.Findings = nil }, metrics.Unproven, 0},
		"another step passes":         {withSteps, onlyRenames, metrics.Fixed, 10},
		"the promise is gone": {nil, func(r *metrics.Record) {
			r.Findings[0] = metrics.Finding{Checker: metrics.AckedLostCheck, Verdict: metrics.Fail}
		}, metrics.Unproven, 0},
		"the bug has moved": {withSteps, func(r *metrics.Record) {
			onlyRenames(r)
			if r.FaultSpec == "second rename" {
				fail(r, loss)
			}
		}, metrics.SameFailure, 1},
	} {
		task := task(10, 10)
		if test.change != nil {
			test.change(&task)
		}
		if got := replay(task, test.service).Result(false); got.Outcome != test.want || got.Passed != test.passed {
			t.Errorf("%s: got %+v, want %s after %d passes", name, got, test.want, test.passed)
		}
	}
	if got := replay(task(10, 10), correct).Result(true); got.Outcome != metrics.Unproven {
		t.Errorf("after an interruption: got %+v", got)
	}
}

func TestWeakerFaultsProveNoFix(t *testing.T) {
	weaken := func(r *metrics.Record) {
		r.FaultWindows[0].Facts = map[string]int64{history.Weakened: 1}
		r.FaultWindows[0].Limit = "a full disk reports free space"
	}
	failure := task(10, 10)
	if got := replay(failure, weaken).Result(false); got.Outcome != metrics.Unproven || !strings.Contains(got.Reason, "reports free space") {
		t.Errorf("it had failed with the full fault: %+v", got)
	}
	failure.AcceptsWeakened = true
	if got := replay(failure, weaken).Result(false); got.Outcome != metrics.Fixed {
		t.Errorf("it had failed with the weak fault: %+v", got)
	}
}

func TestOtherDiskProvesNoFix(t *testing.T) {
	onModel := func(r *metrics.Record) {
		r.FaultWindows[0].Facts = map[string]int64{history.DisksCut: 1, history.DisksModelled: 1}
	}
	failure := task(10, 10)
	failure.CutOn = []string{history.DriveDisk}
	if got := replay(failure, onModel).Result(false); got.Outcome != metrics.Unproven || !strings.Contains(got.Reason, "failed only on the drive") {
		t.Errorf("it had failed on the drive: %+v", got)
	}
	failure.CutOn = []string{history.DriveDisk, history.ModelDisk}
	if got := replay(failure, onModel).Result(false); got.Outcome != metrics.Fixed {
		t.Errorf("it had failed on both disks: %+v", got)
	}
}

func TestWeakerFaultOfAnEarlierCycleProvesNoFix(t *testing.T) {
	failure := task(10, 10)
	failure.Before = []string{"disk_full"}
	tally := replay(failure, func(r *metrics.Record) {
		if r.FaultSpec == "disk_full" {
			r.FaultWindows[0].Facts = map[string]int64{history.Weakened: 1}
		}
	})
	if got := tally.Result(false); got.Outcome != metrics.Unproven {
		t.Errorf("got %+v", got)
	}
}

func TestRemovedRequestIsSoonReplaced(t *testing.T) {
	failure := task(10, 10)
	failure.Substitutes = [][]string{{"each request"}}
	fixed := func(r *metrics.Record) {
		if r.FaultSpec == failure.Schedule {
			r.FaultWindows[0] = history.FaultWindow{Facts: map[string]int64{history.RequestUnseen: 1}}
		}
	}
	if got := replay(failure, fixed).Result(false); got.Outcome != metrics.Fixed || got.Ignored != 2 {
		t.Errorf("got %+v", got)
	}
	parallel := repeat.NewTally(failure)
	parallel.Next()
	first := metrics.Record{FaultSpec: parallel.Next()[0], Verdict: metrics.Pass, FaultWindows: make([]history.FaultWindow, 1)}
	fixed(&first)
	parallel.Add(first)
	if third := parallel.Next(); third != nil {
		t.Errorf("%q begins while the second try may end the schedule", third)
	}
	failure.MaxTries = 2
	if got := replay(failure, fixed).Result(false); got.Outcome != metrics.Unproven {
		t.Errorf("without a cycle for the other requests: got %+v", got)
	}
}
