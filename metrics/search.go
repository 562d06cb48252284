package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// Prefixes of the elements of Record.Reached.
const (
	LogBehaviour  = "log "
	FileBehaviour = "file "
)

// Group returns the FaultSpec under which summaries count the cycle. For a generated schedule, that is the kind of its first fault.
func (r Record) Group() string {
	if r.Generated {
		return r.Fault
	}
	return r.FaultSpec
}

// isIdle reports whether no generated fault of a cycle had an effect. Its pass does not count.
func (r Record) isIdle() bool {
	return r.Generated && r.Verdict == Pass && slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Checker == FaultEffectCheck && !f.Gating })
}

// SearchSummary says what the generated schedules of a campaign have reached.
type SearchSummary struct {
	Clusters int         `json:"clusters"`
	Kinds    []KindCount `json:"kinds"`             // all that suit the system, by name
	Without  []string    `json:"without,omitempty"` // the kinds that the user has left out
	Trusted  []string    `json:"trusted,omitempty"` // the roles whose files and functions were no targets
	// Behaviours counts distinct log templates, file operations and outcomes.
	Behaviours int      `json:"behaviours"`
	Late       int      `json:"late_behaviours"` // of those, the ones that first appeared in the last quarter of the cycles
	Files      []string `json:"file_operations"` // the first MaxKeys

	Targets *TargetSummary `json:"targets,omitempty"`

	// Only a summary that was built from records has these times. Each is the start of a cycle.
	FirstSeen   []time.Time `json:"-"` // of each behaviour, in order
	LastQuarter time.Time   `json:"-"`
}

// KindCount counts the generated faults of one kind.
type KindCount struct {
	Kind      string `json:"kind"`
	Tried     int    `json:"tried"`
	Effective int    `json:"effective"`
	Reason    string `json:"reason,omitempty"` // why one had no effect, if none had
}

// maxBehaviours bounds the memory for a service that logs random words.
const maxBehaviours = 20_000

// searchCounter summarizes generated cycles, in any order.
type searchCounter struct {
	hasSearched bool // a cycle repeats no failure
	suiteRuns   int  // cycles of the workload history.Calls
	starts      []time.Time
	clusters    int
	tested      int // cycles that are not idle
	targets     targetCounter
	evidence    evidenceCounter
	survey      *profile.Survey
	// hasRequests is set if the survey or the sweep has seen a request that a fault can hit. Either may have had no time to begin.
	hasRequests bool
	kinds       map[string]KindCount
	first       map[string]time.Time // by behaviour: the start of its first cycle
}

func (c *searchCounter) add(r Record) {
	if !r.Generated {
		return
	}
	if c.kinds == nil {
		c.kinds, c.first = map[string]KindCount{}, map[string]time.Time{}
	}
	c.hasSearched = c.hasSearched || r.Purpose == ""
	c.starts = append(c.starts, r.StartedAt)
	c.suiteRuns += countIf(r.Suite != nil)
	c.clusters += countIf(len(r.PrecededBy) == 0 && (r.Sweep == nil || r.Sweep.TryOf == 0))
	c.tested += countIf(!r.isIdle() && !r.Control)
	c.targets.add(r)
	c.evidence.add(r)
	if r.Profile != nil {
		c.survey = cmp.Or(c.survey, r.Profile.Survey)
	}
	c.hasRequests = c.hasRequests || c.survey != nil && c.survey.SweepMS > 0 || r.Sweep != nil && r.Sweep.Left > 0
	for _, w := range r.FaultWindows {
		c.addWindow(w)
	}
	behaviours := slices.Concat(r.Reached, r.Flags, slices.Collect(maps.Keys(r.Codes)))
	for _, f := range r.Findings {
		if f.Verdict == Fail {
			behaviours = append(behaviours, f.Checker)
		}
	}
	for _, b := range behaviours {
		if at, isKnown := c.first[b]; isKnown && r.StartedAt.Before(at) || !isKnown && len(c.first) < maxBehaviours {
			c.first[b] = r.StartedAt
		}
	}
}

func (c *searchCounter) addWindow(w history.FaultWindow) {
	k := c.kinds[kindOf(w.Fault)]
	if k.Tried, k.Effective, k.Reason = k.Tried+1, k.Effective+countIf(w.Effective), max(k.Reason, w.Reason); k.Effective > 0 {
		k.Reason = ""
	}
	c.kinds[kindOf(w.Fault)] = k
}

// isSearch is also true for a search whose regression tests have used all of its cycles.
func (c *searchCounter) isSearch(facts CampaignInfo) bool {
	return c.hasSearched || len(facts.Offered) > 0
}

func (c *searchCounter) summarize(s *Summary, facts CampaignInfo) {
	if len(c.starts) == 0 || !c.isSearch(facts) {
		return
	}
	if c.suiteRuns == len(c.starts) { // more time would not have brought the other faults
		facts.Offered = nil
		facts.Trusted = nil
	}
	s.Search = &SearchSummary{Clusters: c.clusters, Behaviours: len(c.first), Kinds: []KindCount{}, Files: []string{}, Without: facts.Without}
	s.Search.Targets = c.targets.summary()
	s.Search.Trusted = facts.Trusted
	if len(facts.Trusted) > 0 {
		s.AddNote(DetailNote, fmt.Sprintf("trusted: %s; to aim at a role's files and functions too, give it trusted: false", strings.Join(facts.Trusted, ", ")))
	}
	names := slices.Collect(maps.Keys(c.kinds))
	for _, text := range facts.Offered {
		names = append(names, kindOf(text))
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		k := c.kinds[name]
		k.Kind = name
		s.Search.Kinds = append(s.Search.Kinds, k)
	}
	slices.SortFunc(c.starts, time.Time.Compare)
	s.Search.FirstSeen, s.Search.LastQuarter = slices.SortedFunc(maps.Values(c.first), time.Time.Compare), c.starts[len(c.starts)*3/4]
	for _, b := range slices.Sorted(maps.Keys(c.first)) {
		s.Search.Late += countIf(!c.first[b].Before(s.Search.LastQuarter))
		if operation, isFile := strings.CutPrefix(b, FileBehaviour); isFile && len(s.Search.Files) < MaxKeys {
			s.Search.Files = append(s.Search.Files, operation)
		}
	}
	c.applySurvey(s, facts.EndedAt.Sub(facts.StartedAt))
	if c.tested == 0 && s.Verdict == Pass {
		s.Verdict, s.Reasons = Inconclusive, append(s.Reasons, "no generated fault had an effect")
	}
}

// Describe returns sentences for people. It returns none if the campaign was no search.
func (s *SearchSummary) Describe() []string {
	if s == nil {
		return nil
	}
	var reached, useless, untried []string
	total := 0
	for _, k := range slices.SortedStableFunc(slices.Values(s.Kinds), func(a, b KindCount) int { return cmp.Compare(b.Effective, a.Effective) }) {
		switch total += k.Effective; {
		case k.Effective > 0:
			reached = append(reached, fmt.Sprintf("%s %d", k.Kind, k.Effective))
		case k.Tried > 0:
			useless = append(useless, k.Kind)
		default:
			untried = append(untried, k.Kind)
		}
	}
	var lines []string
	list := func(title string, names []string) {
		if len(names) > 0 {
			lines = append(lines, title+": "+strings.Join(names, ", "))
		}
	}
	list(fmt.Sprintf("%d injections had an effect, on %d clusters", total, s.Clusters), reached)
	if s.Targets != nil {
		if s.Targets.Seen > 0 {
			lines = append(lines, s.Targets.String())
		}
		lines = append(lines, s.Targets.Gaps...)
		if untried := s.Targets.DescribeUntried(); untried != "" {
			lines = append(lines, untried)
		}
	}
	list("reached file operations", s.Files)
	list("not reached, for lack of an effect", useless)
	list("not reached, for lack of time", untried)
	list("left out with --without", s.Without)
	if s.Late == 0 {
		return append(lines, fmt.Sprintf("no new behaviour appeared in the last quarter, after %d log templates, file operations and outcomes", s.Behaviours))
	}
	return append(lines, fmt.Sprintf("new behaviour was still appearing: %d of %d log templates, file operations and outcomes came in the last quarter", s.Late, s.Behaviours))
}
