package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// driverRank puts a driver after the checkers that know the cause of a failure better.
const driverRank = 295

// minDriverDelay is the stall of the host from which a timeout or a threshold of a driver may have been missed.
const minDriverDelay = 500 * time.Millisecond

// judgeDriver judges a driver under its own name, which is also that of its guarantee.
func judgeDriver(m *model.Model, d history.Driver) metrics.Finding {
	f := driverFinding(m, d)
	f.Checker = clip.Line(d.Name, maxName)
	f.Guarantee = f.Checker
	f = named(f, "The driver "+f.Checker+" fails", metrics.Signature("driver: "+f.Checker))
	if f.Verdict == metrics.Fail || f.Verdict == metrics.Inconclusive && f.Gating {
		f.Rank = driverRank
	}
	return withNumber(f, "driver_runs", len(d.Runs))
}

func driverFinding(m *model.Model, d history.Driver) metrics.Finding {
	if d.Eventually {
		d.Runs = decidingRuns(d.Runs)
	}
	failed := slices.DeleteFunc(slices.Clone(d.Runs), func(r history.DriverRun) bool { return r.Passed })
	for _, r := range failed {
		if model.IsFaultFree(m, r) {
			return Inconclusive("the driver %s fails without faults too, so it says nothing about them: %s", clip.Line(d.Name, maxName), describeRun(r))
		}
	}
	binding := model.OwedRuns(m, d)
	if d.Always {
		binding = d.Runs
	}
	if i := slices.IndexFunc(binding, func(r history.DriverRun) bool { return r.Error != "" }); i >= 0 {
		return driverFailure(m, d, binding[i])
	}
	for _, r := range failed {
		if r.Problem != "" && (r.Final || slices.Contains(binding, r)) {
			return Inconclusive("the driver %s has no result: %s", clip.Line(d.Name, maxName), describeRun(r))
		}
	}
	if len(d.Runs) == 0 || !d.Runs[len(d.Runs)-1].Final {
		return Inconclusive("the driver %s never ran after the faults", clip.Line(d.Name, maxName))
	}
	switch last := d.Runs[len(d.Runs)-1]; {
	case !last.Passed && m.Interrupted:
		return Inconclusive("the cycle was interrupted")
	case !last.Passed:
		return NotTested(beyondPromise)
	case len(failed) > 0:
		return fail(false, nil, "%d of %d runs of the driver failed while no service was owed, which counts only with when: always: %s",
			len(failed), len(d.Runs), describeRun(failed[0]))
	}
	return Pass()
}

// decidingRuns returns the last run of a driver that has to pass only eventually. If that has failed, the last one before the faults
// precedes it. That one alone proves nothing, because the driver may need the data of the load.
func decidingRuns(runs []history.DriverRun) []history.DriverRun {
	last := runs[max(0, len(runs)-1):]
	firstFinal := slices.IndexFunc(runs, func(r history.DriverRun) bool { return r.Final })
	if firstFinal <= 0 || last[0].Passed {
		return last
	}
	return []history.DriverRun{runs[firstFinal-1], last[0]}
}

func driverFailure(m *model.Model, d history.Driver, r history.DriverRun) metrics.Finding {
	f := Fail(nil, "its run from %s to %s failed; faults until then: %s; %s",
		clock(r.Began), clock(r.Ended), nameFaults(m, m.FaultsIn(model.Interval{Until: r.Ended})), describeRun(r))
	if d.UsesOneNode {
		f.Reason = fmt.Sprintf("against %s, %s", m.Roles.Label(r.Node), f.Reason)
	}
	f.SeenMS = metrics.Milliseconds(r.Ended)
	during := model.Interval{From: r.Began, Until: r.Ended}
	if m.IsStarved(during) && m.Delay(during) > minDriverDelay {
		return starved(m, during, f)
	}
	return f
}

// describeRun says how a run has failed, with the end of its output in one line.
func describeRun(r history.DriverRun) string {
	text := clip.Line(cmp.Or(r.Error, r.Problem), maxError)
	output := strings.Join(strings.Fields(r.Detail), " ")
	if len(output) > maxError {
		output = "..." + clip.Tail(output, maxError)
	}
	if output == "" {
		return text
	}
	return text + ": " + clip.Line(output, maxReason)
}
