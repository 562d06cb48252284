package metrics

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/metrics/profile"
)

// TargetSummary counts the places where a search has meant to break the service.
type TargetSummary struct {
	Seen    int      `json:"seen"`
	Tried   int      `json:"tried"`          // by a fault that had an effect
	Untried []string `json:"untried"`        // the names of the others, sorted
	Gaps    []string `json:"gaps,omitempty"` // what the search could not observe, and why

	// Each pair of a request between roles and an outcome is one of the targets.
	Requests      int `json:"requests,omitempty"`
	RequestsTried int `json:"requests_tried,omitempty"` // with at least one outcome
	Outcomes      int `json:"outcomes,omitempty"`
	OutcomesTried int `json:"outcomes_tried,omitempty"`
}

// targetCounter summarizes the targets of records, in any order.
type targetCounter struct {
	isTried map[string]bool // it has an entry for each target
	gaps    []string
}

func (c *targetCounter) add(r Record) {
	if c.isTried == nil {
		c.isTried = map[string]bool{}
	}
	for _, name := range slices.Concat(r.Targets.Seen, r.Targets.Tried) {
		c.isTried[name] = c.isTried[name] || slices.Contains(r.Targets.Tried, name)
	}
	if r.Profile != nil && len(c.gaps) < MaxKeys {
		c.gaps = slices.Compact(slices.Sorted(slices.Values(append(c.gaps, r.Profile.Gaps...))))
	}
}

// summary returns nil for the campaigns of releases without targets.
func (c *targetCounter) summary() *TargetSummary {
	if len(c.isTried)+len(c.gaps) == 0 {
		return nil
	}
	s := &TargetSummary{Seen: len(c.isTried), Untried: []string{}, Gaps: c.gaps}
	for _, name := range slices.Sorted(maps.Keys(c.isTried)) {
		if !c.isTried[name] {
			s.Untried = append(s.Untried, name)
		}
	}
	s.Tried = s.Seen - len(s.Untried)
	c.countRequests(s)
	return s
}

func (c *targetCounter) countRequests(s *TargetSummary) {
	seen := map[string]bool{}
	tried := map[string]bool{}
	for name, isTried := range c.isTried {
		end := strings.LastIndex(name, ": ")
		if end < 0 || !strings.HasPrefix(name, profile.RequestPrefix) {
			continue
		}
		seen[name[:end]] = true
		s.Outcomes++
		if isTried {
			tried[name[:end]] = true
			s.OutcomesTried++
		}
	}
	s.Requests = len(seen)
	s.RequestsTried = len(tried)
}

// hasSkipped reports whether a search had a cycle for a guarantee, and ended without it.
func (s *SearchSummary) hasSkipped(guarantee string) bool {
	return s != nil && s.Targets != nil && slices.Contains(s.Targets.Untried, profile.PromisePrefix+guarantee)
}

// String says how many targets were tried. It returns "" if there were none.
func (s *TargetSummary) String() string {
	if s == nil || s.Seen == 0 {
		return ""
	}
	text := fmt.Sprintf("%d targets seen, %d tried", s.Seen, s.Tried)
	if s.Requests > 0 {
		text += fmt.Sprintf("; %d of %d requests, with %d of %d outcomes", s.RequestsTried, s.Requests, s.OutcomesTried, s.Outcomes)
	}
	return text
}
