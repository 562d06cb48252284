package minimize

import "errors"

// Limits of the cycles with which one case is tried.
const (
	minTries = 5
	maxTries = 200
)

// confirmations is how often a case with smaller numbers must fail. One failure would lead to a case that almost never does.
const confirmations = 3

// errEnded reports that the time is over, or that the user has interrupted the search.
var errEnded = errors.New("the search has ended")

// Trial is a case, and how often it has failed the check.
type Trial struct {
	Case
	Failed int `json:"failed"`
	Cycles int `json:"cycles"` // that ran to their end

	missed  int  // cycles in which the faults had no effect, or affected too few requests
	mustHit bool // the case is too small if its faults miss
}

// isTooSmall reports whether the case would be inconclusive, not pass, once the bug is fixed.
func (t Trial) isTooSmall() bool { return t.mustHit && t.missed > 0 }

func (t *Trial) add(other Trial) {
	t.Failed, t.Cycles, t.missed = t.Failed+other.Failed, t.Cycles+other.Cycles, t.missed+other.missed
}

// probability estimates how likely a cycle fails. It is never 0 or 1.
func (t Trial) probability() float64 { return (float64(t.Failed) + 0.5) / float64(t.Cycles+1) }

// cyclesToFail returns after how many cycles the case has failed some number of times with a probability of 95 %.
func (t Trial) cyclesToFail(times int) (cycles int) {
	p := t.probability()
	exactly := make([]float64, times) // the probability of each lower number of failures
	exactly[0] = 1
	for fewer := 1.0; fewer > 0.05; cycles++ {
		fewer -= p * exactly[times-1]
		for failed := times - 1; failed > 0; failed-- {
			exactly[failed] += p * (exactly[failed-1] - exactly[failed])
		}
		exactly[0] *= 1 - p
	}
	return cycles
}

// search shrinks a case step by step. Every step has failed the check.
type search struct {
	// try runs at most this many cycles, until enough have failed or cannot any more. It runs none of a case that is invalid.
	try func(c Case, cycles, failures int) (Trial, error)

	steps    []Trial        // the first one is the original case, the last one the smallest
	rejected map[string]int // by case: the cycles that it was given
	mustHit  bool           // of the cases that are tried from now on
}

func (s *search) best() Trial { return s.steps[len(s.steps)-1] }

// run returns nil when no smaller case fails, and errEnded if it cannot go on.
func (s *search) run() error {
	s.rejected = map[string]int{}
	if err := s.removeFaults(); err != nil {
		return err
	}
	if len(s.steps) > 1 { // one failure says little about how often the case fails
		measured, err := s.try(s.best().Case, min(maxTries, confirmations*max(minTries, s.best().cyclesToFail(1))), confirmations)
		s.steps[len(s.steps)-1].add(measured)
		if err != nil {
			return err
		}
	}
	s.mustHit = s.best().missed == 0
	// A smaller case that fails as often must get through, so one that fails less often may. The limit stays, so that such losses do
	// not add up.
	cycles := min(maxTries, s.best().cyclesToFail(confirmations))
	for before := 0; before < len(s.steps); {
		before = len(s.steps)
		for _, smaller := range s.best().dimensions() {
			if err := s.bisect(smaller(s.best().Case), cycles); err != nil {
				return err
			}
		}
	}
	return nil
}

// removeFaults tries all cases briefly before it tries any of them long, because most failures show soon.
func (s *search) removeFaults() error {
	usual := min(maxTries, max(minTries, s.best().cyclesToFail(1)))
	for _, cycles := range []int{2, usual, min(maxTries, 2*usual)} {
		if cycles > usual && s.best().Faults < 2 {
			break
		}
		for cases := s.best().fewerFaults(); len(cases) > 0; {
			fails, err := s.accept(cases[0], cycles, 1)
			if cases = cases[1:]; fails {
				cases = s.best().fewerFaults()
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// bisect finds the smallest of some cases that fails, if all larger ones fail too.
func (s *search) bisect(cases []Case, cycles int) error {
	for len(cases) > 0 {
		middle := len(cases) / 2
		fails, err := s.accept(cases[middle], cycles, confirmations)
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

// accept makes a case the next step if it fails often enough.
func (s *search) accept(c Case, cycles, failures int) (bool, error) {
	if s.rejected[c.String()] >= cycles {
		return false, nil
	}
	t, err := s.try(c, cycles, failures)
	if t.mustHit = s.mustHit; t.Failed < failures || t.isTooSmall() {
		s.rejected[c.String()] = cycles
		return false, err
	}
	s.steps = append(s.steps, t)
	return true, err
}
