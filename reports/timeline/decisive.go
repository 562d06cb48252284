package timeline

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// countsReads reports whether only reads count for an event.
func countsReads(e check.Event) bool { return e == check.AtFirstReading || e == check.AtReadingOfNode }

// problems returns the findings that did not pass: those that decided the verdict first, then other failures.
func problems(findings []metrics.Finding, verdict metrics.Verdict) []metrics.Finding {
	deciding, others := []metrics.Finding{}, []metrics.Finding{}
	for _, f := range findings {
		switch {
		case f.Verdict == metrics.Pass:
		case f.Gating && f.Verdict == verdict:
			deciding = append(deciding, f)
		case f.Verdict == metrics.Fail:
			others = append(others, f)
		}
	}
	return append(deciding, others...)
}

// checkers are those of the caller, besides the built-in ones.
type checkers []check.Checker

// of returns the checker of a finding. One that is missing has no function.
func (all checkers) of(f metrics.Finding) check.Checker {
	c, _ := check.Find(all, f.Checker)
	return c
}

// clearest returns the finding that points at the bug most directly, or nil. Findings that decide the verdict go first.
func (all checkers) clearest(findings []metrics.Finding) *metrics.Finding {
	if len(findings) == 0 {
		return nil
	}
	rank := func(f metrics.Finding) int { return cmp.Or(all.of(f).Decisive.Rank, f.Rank, math.MaxInt) }
	best := slices.MinFunc(findings, func(a, b metrics.Finding) int {
		switch {
		case a.Gating == b.Gating:
			return cmp.Compare(rank(a), rank(b))
		case a.Gating:
			return -1
		}
		return 1
	})
	return &best
}

// search runs one checker on parts of a history. It may be a slow program.
type search struct {
	checker  check.Checker
	finding  metrics.Finding // of the whole cycle
	concerns func(metrics.Finding) bool
}

// finds reports whether the checker has the same problem with a history as with the whole cycle.
func (s search) finds(h *history.History) bool {
	if s.checker.Check == nil || s.finding.Verdict == metrics.Error { // no event explains a checker that is missing or broken
		return false
	}
	found := s.checker.Evaluate(h)
	return found.Verdict == s.finding.Verdict && found.Gating == s.finding.Gating && s.concerns(found)
}

// firstFailure returns the moment from which on the checker fails, or history.Never if it does not fail with this history.
func (s search) firstFailure(h *history.History) time.Duration {
	if !s.finds(h) {
		return history.Never
	}
	event := s.checker.Decisive.Event
	moments := ends(h, event)
	return moments[sort.Search(len(moments)-1, func(i int) bool { return s.finds(until(h, moments[i], event)) })]
}

// decisiveInCycle finds the event that decides a finding without keys.
func decisiveInCycle(h *history.History, c check.Checker, f metrics.Finding) mark {
	d := c.Decisive
	m := mark{note: cmp.Or(d.Note, f.Reason)}
	if d.Event == check.AtFirstFailure && f.Verdict == metrics.Fail {
		s := search{c, f, func(metrics.Finding) bool { return true }}
		light := *h
		light.Observations = slices.Clone(h.Observations)
		for i := range light.Observations { // few checkers need the rows, and they take most of the time
			light.Observations[i].Rows = nil
		}
		if m.at = s.firstFailure(&light); m.at == history.Never {
			m.at = s.firstFailure(h)
		}
		if d.Note == "" && m.at != history.Never { // the reason of the whole cycle may be a later event
			if first := c.Evaluate(until(h, m.at, d.Event)); first.Verdict == f.Verdict {
				m.note = cmp.Or(first.Reason, m.note)
			}
		}
		return m
	}
	m.kinds = map[check.Evidence][]Kind{check.Faults: {Fault, Kill}, check.Logs: {Log}, check.Files: {File}, check.Usage: {Usage}}[d.Evidence]
	if m.kinds == nil {
		m.kinds = []Kind{Problem}
	}
	return m
}
