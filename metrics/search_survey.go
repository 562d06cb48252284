package metrics

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/profile"
)

// applySurvey notes the fitted settings, and asks for more time if no request between roles has had a fault.
func (c *searchCounter) applySurvey(s *Summary, took time.Duration) {
	survey := cmp.Or(c.survey, &profile.Survey{})
	if note := survey.DescribeFit(); note != "" {
		s.AddNote("", note)
	}
	targets := s.Search.Targets
	if !c.hasRequests || targets == nil || targets.RequestsTried > 0 || s.Verdict == Fail {
		c.evidence.apply(s, took)
		return
	}
	const margin = 2 // the next start may be slower
	needed := roundUpLimit(margin * max(took, time.Duration(survey.SweepMS)*time.Millisecond))
	s.Verdict = Merge(s.Verdict, Inconclusive)
	s.Reasons = append(s.Reasons, fmt.Sprintf("no finished cycle has hit a request between roles: the search needs --for %v or more", needed))
}

// DescribeUntried names those hangs of dependencies, silent connections and races that the search has not tried, or returns "".
func (s *TargetSummary) DescribeUntried() string {
	if s == nil {
		return ""
	}
	var untried []string
	for _, name := range s.Untried {
		switch hang, _, _ := strings.Cut(name, ": "); {
		case name == profile.Silence:
			untried = append(untried, name)
		case strings.HasPrefix(hang, profile.HangPrefix):
			untried = append(untried, "a "+hang)
		case strings.HasPrefix(name, profile.RacePrefix):
			untried = each.AppendNew(untried, "more races")
		}
	}
	if len(untried) == 0 {
		return ""
	}
	return "a longer search tries " + strings.Join(untried, ", ")
}
