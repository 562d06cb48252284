package campaign

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/tools/minimize"
)

// comparer answers whether a case has one failure. The failures of a cycle ask about the same cases, so they share the answers.
type comparer struct {
	*trialRunner
	symptom metrics.Symptom
	cycles  trialCycles
}

// trialCycles has the finished cycles of trials, by their case.
type trialCycles map[string][]trialCycle

type trialCycle struct {
	event.Event
	plan *runner.Plan
}

// compare is minimize.Options.Try. It counts only the cycles that could have shown the failure.
func (c *comparer) compare(one reproducer.Case, l minimize.Limits) (minimize.Trial, error) {
	const attempts = 2 // another failure may hide this one
	deadline := c.began.Add(c.Limit)
	t := c.count(one)
	for attempt := 0; attempt < attempts && !l.IsDecided(t); attempt++ {
		if c.hasEnded(deadline) {
			return t, minimize.ErrEnded
		}
		rest := minimize.Limits{Cycles: l.Cycles - t.Cycles, Failures: l.Failures - t.Failed, IsComparison: true}
		plan, isValid := c.plan(one, rest.Cycles)
		if !isValid {
			break
		}
		plan.Repeat.Scope = c.wanted().Scope
		c.trials++
		_, e := c.run(plan, one, rest, deadline)
		c.add(one, e)
		t = c.count(one)
		c.Tried(t)
	}
	return t, nil
}

func (c *comparer) add(one reproducer.Case, e evidence) {
	for _, finished := range e.cycles {
		if len(finished.Record.PrecededBy) >= len(one.Before) {
			c.cycles[one.Key()] = append(c.cycles[one.Key()], trialCycle{finished, e.plan})
		}
	}
}

func (c *comparer) count(one reproducer.Case) minimize.Trial {
	t := minimize.Trial{Case: one}
	for _, e := range c.cycles[one.Key()] {
		if _, isFound := c.find(*e.Record); isFound {
			t.Failed++
			t.Cycles++
		} else if c.hasLookedFor(*e.Record) {
			t.Cycles++
		}
	}
	return t
}

// hasLookedFor reports whether a cycle could have shown the failure: it was not interrupted, and it has passed or the failure's
// checker has decided it.
func (c *comparer) hasLookedFor(r metrics.Record) bool {
	isDecided := slices.Contains([]metrics.Verdict{metrics.Pass, metrics.Fail}, findingOf(r, c.symptom).Verdict)
	isReliable := isDecided && r.Verdict != metrics.Error
	isConclusive := r.Verdict == metrics.Pass || isReliable
	return !r.Interrupted && isConclusive
}

// wanted returns the ID that the failure must have in a trial. After a power cut, the age of the lost writes may differ: they count
// as old if a harmless kill came in between.
func (c *comparer) wanted() failure.ID {
	id := c.symptom.ID()
	if id.Disk == failure.PowerCutDisk {
		id.Writes = ""
	}
	return id
}

func (c *comparer) find(r metrics.Record) (metrics.Symptom, bool) {
	s, isFound := repeat.Find(r, c.wanted())
	return s, isFound && c.mayBeAtRequestOf(s)
}

// mayBeAtRequestOf keeps a failure from shrinking into the bug of another request, which its chain may have hit too.
func (c *comparer) mayBeAtRequestOf(trial metrics.Symptom) bool {
	own := c.symptom
	switch {
	case own.Message != "" && !own.Cause.Shown: // a crash or an outage may show a round late
		return true
	case own.Interruption == nil && len(own.Candidates) == 0:
		return trial.Request == "" || trial.IsUnlinked
	}
	return trial.Request.Overlaps(own.Request)
}

// firstFailure returns zero values if the case has not failed.
func (c *comparer) firstFailure(one reproducer.Case) (trialCycle, metrics.Symptom) {
	for _, e := range c.cycles[one.Key()] {
		if s, isFound := c.find(*e.Record); isFound {
			return e, s
		}
	}
	return trialCycle{}, metrics.Symptom{}
}
