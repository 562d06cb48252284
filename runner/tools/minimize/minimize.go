// Package minimize turns a case that has failed into a small one that fails reliably. It removes faults, shrinks the rest, makes the
// failure more likely, and measures the result. Its caller runs the cycles.
package minimize

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/runner/reproducer"
)

// ErrEnded reports that the time of a trial is over, or that the user has interrupted it.
var ErrEnded = errors.New("the trial has ended early")

// Limits of the cycles with which one case is tried.
const (
	briefTries   = 2
	minTries     = 5
	hurriedTries = 16
	maxTries     = 200
)

// Each stage begins no cycle after a share of the time that is left once the failure has happened again. So there is always time to make
// the case reliable and to measure it, without which a fix needs many passes.
const (
	hurriedEnd   = 0.2  // of the whole time
	removalEnd   = 0.55 // of the first, brief pass
	shrinkingEnd = 0.45
	tuningEnd    = 0.55
	measuringEnd = 0.85
	end          = 1.0
)

// Limits bound one trial.
type Limits struct {
	Cycles   int
	Failures int     // the trial ends once so many cycles have failed, or cannot any more; 0 runs all cycles
	Passes   int     // the trial ends once so many cycles have not failed; 0 for no limit
	Until    float64 // the share of the time after which it begins no cycle, and returns ErrEnded

	Slowest      time.Duration // a case with longer cycles is no gain; 0 for no limit
	IsComparison bool          // the case is milder on purpose, and will not become the result
}

// IsDecided reports whether a trial needs no further cycle.
func (l Limits) IsDecided(t Trial) bool {
	passes := t.Cycles - t.Failed
	if l.Passes > 0 && passes >= l.Passes {
		return true
	}
	return l.Failures > 0 && (t.Failed >= l.Failures || l.Cycles-passes < l.Failures)
}

// Options connect a search to its caller.
type Options struct {
	Kinds  []fault.Kind
	Cycles int // with which the result is measured
	// Try counts the cycles of a case that show the failure. It runs none of a case that is invalid.
	Try func(reproducer.Case, Limits) (Trial, error)
}

// Result is the outcome of a search.
type Result struct {
	Smallest *Trial   // nil if the failure did not happen again
	Complete bool     // no stage ran out of time
	Needs    []string // how milder cases compare, such as "with 8 clients, not with 1"
}

// search improves a case step by step. Every step has shown the failure.
type search struct {
	Options
	steps    []Trial        // the last one is the best
	rejected map[string]int // by case: the cycles that it was given
	mustHit  bool           // of the cases that are tried from now on
	isCut    bool           // a stage ran out of time

	reliableSteps int // the number of steps before the numbers of a reliable case began to shrink, or 0
}

// Run starts from the first of some cases that fails again. Their counts are those of earlier cycles, if they had any.
func Run(starts []Trial, o Options) (Result, error) {
	s := &search{Options: o, rejected: map[string]int{}}
	if err := s.stage(s.reproduce(starts)); err != nil || len(s.steps) == 0 {
		return Result{}, err
	}
	if err := s.stage(s.shrink()); err != nil {
		return Result{}, err
	}
	best, err := s.strengthen()
	err = s.stage(err)
	result := Result{Smallest: &best, Complete: !s.isCut}
	if err == nil {
		result.Needs, err = s.needs(best)
	}
	return result, err
}

// stage takes the error of a stage. The end of its time is none.
func (s *search) stage(err error) error {
	if errors.Is(err, ErrEnded) {
		s.isCut = true
		return nil
	}
	return err
}

func (s *search) best() Trial { return s.steps[len(s.steps)-1] }

// reproduce gives all cases the same effort, and doubles it until one fails. Most failures do not need the cycles before them, so each
// case runs without those first. It gives up once luck no longer explains the passes.
func (s *search) reproduce(starts []Trial) error {
	const rareRate = 0.05 // of a failure that was seen only once
	var cases []Trial
	limit := 0
	for _, start := range starts {
		limit = max(limit, int(confirmations/cmp.Or(start.leastRate(), rareRate)))
		for _, t := range []Trial{{Case: withBefore(start.Case, nil)}, start} {
			if i := slices.IndexFunc(cases, func(other Trial) bool { return other.Key() == t.Key() }); i >= 0 {
				cases[i] = cases[i].Plus(t)
			} else {
				cases = append(cases, t)
			}
		}
	}
	for _, c := range inPieces(cases[0].Case) {
		cases = slices.Insert(cases, 1, Trial{Case: c})
	}
	if parts := partsOfChain(cases[0].Case); len(parts) > 0 { // the last round is quick, and often enough
		cases = slices.Insert(cases, 0, Trial{Case: parts[0]})
	}
	if err := s.tryHurried(cases[0].Case); err != nil || len(s.steps) > 0 {
		return err
	}
	spent := 0
	for effort := 2 * briefTries; spent < min(max(limit, 2*minTries), maxTries); effort *= 2 {
		spent += effort
		for i, c := range cases {
			t, err := s.Try(c.Case, Limits{Cycles: max(1, effort/(1+len(c.Before))), Failures: 1, Until: end})
			cases[i] = c.Plus(t)
			if t.Failed > 0 {
				s.steps = []Trial{cases[i]}
			}
			if t.Failed > 0 || err != nil {
				return err
			}
		}
	}
	return nil
}

// tryHurried begins with long faults cut short. Most failures show in their first seconds, and all later trials gain from that.
func (s *search) tryHurried(c reproducer.Case) error {
	const short, long = 2 * time.Second, 5 * time.Second
	hurried := c.Replacing(func(_ int, f fault.Fault) fault.Fault {
		if f.Duration > long {
			f.Duration = short
		}
		return f
	})
	if hurried.Key() == c.Key() {
		return nil
	}
	_, err := s.accept(hurried, Limits{Cycles: hurriedTries, Failures: 1, Until: hurriedEnd})
	if errors.Is(err, ErrEnded) { // only its own share of the time is over
		return nil
	}
	return err
}

// accept makes a case the next step if it fails often enough.
func (s *search) accept(c reproducer.Case, l Limits) (bool, error) {
	if s.rejected[c.Key()] >= l.Cycles {
		return false, nil
	}
	t, err := s.Try(c, l)
	t.mustHit = s.mustHit
	if t.Failed < l.Failures || t.isTooSmall() || l.Slowest > 0 && t.PerCycle > l.Slowest {
		s.rejected[c.Key()] = l.Cycles
		return false, err
	}
	s.steps = append(s.steps, t)
	return true, err
}
