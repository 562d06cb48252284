package minimize

import (
	"errors"
	"fmt"

	"chaosctl/runner/reproducer"
)

// Limits of the cycles of a comparison. A rarer failure gets none, because passes would prove nothing.
const (
	minCompared = 3
	maxCompared = 20
)

// comparison is a case that lacks one thing.
type comparison struct {
	reproducer.Case
	with, without string // follow the word "with"
}

// needs runs milder cases in the time that is left. It says only what they have shown.
func (s *search) needs(best Trial) (found []string, _ error) {
	cycles := max(minCompared, best.CyclesToFail(1))
	if best.Clients == 1 {
		found = append(found, "with a single client")
	}
	if cycles > maxCompared {
		return found, nil
	}
	for _, c := range s.comparisons(best.Case) {
		t, err := s.Try(c.Case, Limits{Cycles: cycles, Failures: 1, Until: end, IsComparison: true})
		switch {
		case t.Failed > 0:
			found = append(found, fmt.Sprintf("with %s, and also with %s", c.with, c.without))
		case t.Cycles >= cycles && t.Missed < t.Cycles:
			found = append(found, fmt.Sprintf("with %s, not with %s (0 of %d cycles)", c.with, c.without, t.Cycles))
		}
		if errors.Is(err, ErrEnded) {
			break
		}
		if err != nil {
			return found, err
		}
	}
	return found, nil
}

func (s *search) comparisons(c reproducer.Case) (all []comparison) {
	if killed := WithoutPowerCuts(c, s.Kinds); killed.Key() != c.Key() && c.CrashPoints == 0 {
		all = append(all, comparison{killed, "a power cut", "a kill"})
	} else if stopped := c.Replacing(asKind(s.Kinds, c.Nodes, kill, stop)); stopped.Key() != c.Key() && c.CrashPoints == 0 {
		all = append(all, comparison{stopped, "a kill", "a clean stop"})
	}
	if c.Clients > 1 {
		alone := c
		alone.Clients = 1
		all = append(all, comparison{alone, fmt.Sprintf("%d clients", c.Clients), "1"})
	}
	return all
}
