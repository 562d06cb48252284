package metrics

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// evidenceCounter finds what no cycle of the sweep has tested. The order of the records does not matter.
type evidenceCounter struct {
	gaps *history.Sweep
	// ofCalls is the last cycle of the sweep of a suite, which knows what the earlier ones have tested.
	ofCalls    history.Sweep
	callsBegan time.Time
}

func (c *evidenceCounter) add(r Record) {
	s := r.Sweep
	if s != nil && r.Suite != nil && s.TryOf == 0 && r.StartedAt.After(c.callsBegan) {
		c.ofCalls = *s
		c.callsBegan = r.StartedAt
	}
	switch {
	case s == nil, s.TryOf > 0, s.IsExtra, r.Suite != nil:
	case c.gaps == nil:
		c.gaps = new(*s)
	default:
		common := func(a, b []string) []string {
			return each.Filter(a, func(text string) bool { return slices.Contains(b, text) })
		}
		c.gaps.Untested = common(c.gaps.Untested, s.Untested)
		c.gaps.IdleWorkers = common(c.gaps.IdleWorkers, s.IdleWorkers)
		c.gaps.Unread = common(c.gaps.Unread, s.Unread)
		c.gaps.RestMS = min(c.gaps.RestMS, s.RestMS)
	}
}

// apply makes a search inconclusive if it lacks the evidence for a PASS.
func (c *evidenceCounter) apply(s *Summary, took time.Duration) {
	if c.gaps != nil && s.Verdict != Fail {
		applyGaps(s, *c.gaps, took)
		c.ofCalls.IdleWorkers = nil
	}
	if s.Verdict != Fail {
		applyGaps(s, c.ofCalls, took)
	}
}

func applyGaps(s *Summary, gaps history.Sweep, took time.Duration) {
	var reasons []string
	if untested := slices.Sorted(slices.Values(gaps.Untested)); len(untested) > 0 {
		text := "not tested: " + untested[0]
		if len(untested) > 1 {
			text += fmt.Sprintf(", and %d more commits, writes, calls or races", len(untested)-1)
		}
		if rest := time.Duration(gaps.RestMS) * time.Millisecond; rest > 0 {
			reasons = append(reasons, fmt.Sprintf("%s: the search needs --for %v or more", text, roundUpLimit(took+2*rest)))
		} else {
			reasons = append(reasons, text+": let that operation succeed more often, or its worker poll within the recovery limit")
		}
	}
	if len(gaps.IdleWorkers) > 0 {
		reasons = append(reasons, fmt.Sprintf("the worker %s was never seen to work: add an operation that gives it work, let it poll "+
			"within the recovery limit, or give it optional: true", strings.Join(gaps.IdleWorkers, ", ")))
	}
	if len(gaps.Unread) > 0 {
		reasons = append(reasons, fmt.Sprintf("the data of %s was not read: add an invariant that reads it, or accept that with "+
			"all_or_nothing: false", strings.Join(gaps.Unread, ", ")))
	}
	if len(reasons) > 0 {
		s.Verdict = Merge(s.Verdict, Inconclusive)
		s.Reasons = append(s.Reasons, reasons...)
	}
}

// roundUpLimit returns a value for --for.
func roundUpLimit(needed time.Duration) time.Duration {
	const step = 5 * time.Second
	return (needed + step).Truncate(step)
}
