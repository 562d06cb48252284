package minimize

import (
	"cmp"
	"slices"

	"chaosctl/runner/reproducer"
)

// Isolate returns the fewest of the faults of a case with which it has failed again, or nil. It reports whether the failure needs all of
// those. If the time ends, it returns the smallest case so far, with ErrEnded.
func Isolate(c reproducer.Case, o Options) (smallest *reproducer.Case, isShown bool, err error) {
	s := &search{Options: o, rejected: map[string]int{}, steps: []Trial{{Case: c}}}
	isShown, err = s.isolate()
	if len(s.steps) == 1 {
		return nil, false, err
	}
	return new(s.best().Case), isShown, err
}

func (s *search) isolate() (bool, error) {
	brief := Limits{Cycles: briefTries, Failures: 1, Until: end}
	if isFound, err := s.findSingle(withBefore(s.best().Case, nil), brief); isFound || err != nil {
		return isFound, err
	}
	if size(s.best().Case) < 2 {
		return false, nil
	}
	if err := s.removeFaults(brief); err != nil || size(s.best().Case) < 2 {
		return size(s.best().Case) < 2, err
	}
	// The smaller cases of a rare failure may have passed by luck.
	return s.accept(s.best().Case, Limits{Cycles: briefTries + 1, Failures: briefTries, Until: end})
}

func size(c reproducer.Case) int { return len(c.Faults()) + len(c.Before) }

// findSingle looks for one fault that is enough, as it is for most failures.
//
// A trial that fails is slow, because it waits out a limit. So only one half of the faults runs. If that passes, the other half takes its
// place without a trial. Of 16 faults, the last 8 run, then 4 and 2 of the suspected ones, and then each of two alone.
func (s *search) findSingle(c reproducer.Case, l Limits) (bool, error) {
	once := Limits{Cycles: 1, Failures: 1, Until: l.Until}
	for isFirst := true; len(c.Faults()) > fewFaults; isFirst = false {
		n := len(c.Faults())
		split := n / 2
		if isFirst && len(c.Rounds) > 1 { // a chain ends soon after its symptom
			split = n - len(c.Rounds[len(c.Rounds)-1].Faults)
		}
		later := part(c, split, n)
		fails, err := s.accept(later, once)
		if fails && size(later) == 1 {
			return true, err
		}
		if err != nil {
			return false, err
		}
		c = part(c, 0, split)
		if fails {
			c = later
		}
	}
	for _, single := range singles(c) {
		if fails, err := s.accept(single, l); fails || err != nil {
			return fails, err
		}
	}
	if size(c) < 2 || size(c) == size(s.best().Case) {
		return false, nil
	}
	_, err := s.accept(c, once) // neighbours often need each other, as a failed sync and a power cut do
	return false, err
}

func part(c reproducer.Case, from, to int) reproducer.Case {
	if to-from == len(c.Faults()) {
		return c
	}
	return startingWithin(c.Keeping(func(position int) bool { return from <= position && position < to }), leadTime)
}

// singles returns each fault alone, the last one first. Power cuts follow the others, whose loss they could hide.
func singles(c reproducer.Case) (cases []reproducer.Case) {
	for i := range slices.Backward(c.Faults()) {
		cases = append(cases, part(c, i, i+1))
	}
	cuts := func(single reproducer.Case) int {
		if endingOf(single.Faults()[0]) == powerCut {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(cases, func(a, b reproducer.Case) int { return cmp.Compare(cuts(a), cuts(b)) })
	return cases
}
