package minimize

import "chaosctl/runner/reproducer"

const (
	// confirmations is how often a case with smaller numbers must fail. One failure would lead to a case that almost never does.
	confirmations = 3
	// minRateToShrink keeps the numbers of a rare failure. Its trials are long, and smaller numbers would make it rarer.
	minRateToShrink = 1.0 / 3
	// maxSlowdown keeps a replay quick. For example, a cluster with fewer nodes may lose its quorum, and wait out every limit.
	maxSlowdown = 3
)

// shrink returns nil when no smaller case fails.
func (s *search) shrink() error {
	// Most failures show soon, so all cases get a brief trial before any gets a long one.
	if err := s.removeFaults(Limits{Cycles: briefTries, Failures: 1, Until: removalEnd}); err != nil {
		return err
	}
	if err := s.confirm(); err != nil {
		return err
	}
	usual := min(maxTries, max(minTries, s.best().CyclesToFail(1)))
	for _, cycles := range []int{usual, min(maxTries, 2*usual)} {
		isCertain := s.best().rate() == 1 && cycles > usual
		if len(s.best().Faults())+len(s.best().Before) < 2 || isCertain {
			break
		}
		if err := s.removeFaults(Limits{Cycles: cycles, Failures: 1, Until: shrinkingEnd}); err != nil {
			return err
		}
	}
	if err := s.confirm(); err != nil || s.best().rate() < minRateToShrink {
		return err
	}
	return s.shrinkNumbers()
}

// confirm runs the best case further, because one failure says little about its rate.
func (s *search) confirm() error {
	best := s.best()
	if best.Failed > confirmations {
		return nil
	}
	cycles := min(maxTries, confirmations*max(minTries, best.CyclesToFail(1)))
	t, err := s.Try(best.Case, Limits{Cycles: cycles, Failures: confirmations, Until: shrinkingEnd})
	s.steps[len(s.steps)-1] = best.Plus(t)
	return err
}

func (s *search) removeFaults(l Limits) error {
	for cases := fewerFaults(s.best().Case); len(cases) > 0; {
		fails, err := s.accept(cases[0], l)
		if err != nil {
			return err
		}
		cases = cases[1:]
		if fails {
			cases = fewerFaults(s.best().Case)
		}
	}
	return nil
}

func (s *search) shrinkNumbers() error {
	s.mustHit = s.best().Missed == 0
	if s.best().rate() >= reliableRate {
		s.reliableSteps = len(s.steps)
	}
	// A smaller case that fails as often must get through, so one that fails less often may. The limit stays, so that such losses do
	// not add up.
	l := Limits{Cycles: min(maxTries, s.best().CyclesToFail(confirmations)), Failures: confirmations, Until: shrinkingEnd}
	l.Slowest = maxSlowdown * s.best().PerCycle
	for before := 0; before < len(s.steps); {
		before = len(s.steps)
		for _, smaller := range dimensions(s.best().Case) {
			if err := s.bisect(smaller(s.best().Case), l); err != nil {
				return err
			}
		}
	}
	return nil
}

// bisect finds the smallest of some cases that fails, if all larger ones fail too.
func (s *search) bisect(cases []reproducer.Case, l Limits) error {
	for len(cases) > 0 {
		middle := len(cases) / 2
		fails, err := s.accept(cases[middle], l)
		switch {
		case err != nil:
			return err
		case fails:
			cases = cases[:middle]
		default:
			cases = cases[middle+1:]
		}
	}
	return nil
}
