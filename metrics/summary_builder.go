package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// CampaignInfo describes a campaign besides its records.
type CampaignInfo struct {
	ID         string
	Service    Service
	Ref        string        // version of the system under test, if known
	StartedAt  time.Time     // of the first part, if the campaign was resumed
	EndedAt    time.Time     //
	Duration   time.Duration // running time of all parts; 0 means from StartedAt to EndedAt
	Planned    int           // cycles
	Faults     []string      // names, as given by the user
	FaultSpecs []string      // the same with all parameters; empty if unknown
	Stopped    string        // why the campaign ended early; empty if it did not
	Config     any
	Decision   string      // of the sequential test; empty without one
	SeededLoss *SeededLoss // nil if no loss was seeded
	Gates      []Gate
	Weakness   string   // a guarantee that the system does not claim; empty if there is none
	Offered    []string // the faults that a search draws from
}

// duration returns 0 if it is unknown.
func (c CampaignInfo) duration() time.Duration {
	if c.Duration > 0 || c.StartedAt.IsZero() || c.EndedAt.Before(c.StartedAt) {
		return max(c.Duration, 0)
	}
	return c.EndedAt.Sub(c.StartedAt)
}

// Summarize summarizes the records of a campaign.
func Summarize(facts CampaignInfo, records []Record) Summary {
	var b SummaryBuilder
	for _, r := range records {
		b.Add(r)
	}
	return b.Summary(facts)
}

// SummaryBuilder summarizes records one by one and does not keep them. It needs a few bytes per cycle. The zero
// value is ready to use.
type SummaryBuilder struct {
	faults     []*faultBuilder // in the order of their first records
	guarantees guaranteeCounter
	served     operationCoverage
	excuses    excuseCounter
	search     searchCounter
	assertions assertionSet
	failures   failureCounter
	repeats    repeatCounter
}

// Add adds the record of a cycle.
func (b *SummaryBuilder) Add(r Record) {
	i := slices.IndexFunc(b.faults, func(f *faultBuilder) bool { return f.summary.Fault == r.Fault && f.summary.FaultSpec == r.Group() })
	if i < 0 {
		i = len(b.faults)
		b.faults = append(b.faults, newFaultBuilder(r.Fault, r.Group()))
	}
	b.faults[i].add(r)
	b.guarantees.add(r)
	b.served.add(r)
	b.excuses.add(r)
	b.search.add(r)
	b.failures.add(r)
	b.repeats.add(r)
	b.assertions.add(r.Assertions)
}

// Summary returns the summary of all records so far. The verdict of a fault is the worst of its cycles, and that
// of the campaign the worst of its faults. A missing or duplicate record makes a pass inconclusive.
func (b *SummaryBuilder) Summary(facts CampaignInfo) Summary {
	s := Summary{
		CampaignID:     facts.ID,
		Service:        facts.Service,
		AIMemoryGitRef: facts.Ref,
		CompletedAt:    facts.EndedAt.UTC(),
		Schema:         Schema,
		StartedAt:      facts.StartedAt.UTC(),
		DurationS:      Milliseconds(facts.duration()) / 1000,
		Stopped:        facts.Stopped,
		Planned:        facts.Planned,
		Reasons:        []string{},
		Faults:         []FaultSummary{},
		SeededLoss:     facts.SeededLoss,
		Config:         facts.Config,
		Decision:       facts.Decision,
		Gates:          []GateResult{},
		Weakness:       facts.Weakness,
	}
	var verdicts []Verdict
	if facts.Stopped != "" {
		verdicts = append(verdicts, Inconclusive)
		s.Reasons = append(s.Reasons, "the campaign ended early: "+facts.Stopped)
	}
	if facts.SeededLoss != nil && !facts.SeededLoss.Reported {
		verdicts = append(verdicts, Inconclusive)
		s.Reasons = append(s.Reasons, "the checkers did not report a seeded loss: "+facts.SeededLoss.Reason)
	}
	var losses lossCounter
	var times timeSamples
	records := 0
	toleratesUncovered := b.hasFewUncovered()
	for _, f := range b.inOrder(facts) {
		summary, reasons := f.build(facts.Decision, toleratesUncovered)
		records += summary.TotalCycles
		losses.merge(&f.losses)
		times.merge(&f.times)
		s.Faults = append(s.Faults, summary)
		s.Reasons = append(s.Reasons, reasons...)
		verdicts = append(verdicts, summary.Verdict)
	}
	for _, gate := range facts.Gates {
		result := gate.evaluate(b.faults)
		verdicts = append(verdicts, result.Verdict)
		s.Gates = append(s.Gates, result)
		if result.Verdict != Pass {
			s.Reasons = append(s.Reasons, fmt.Sprintf("gate %s: %s", result.Gate, result.Reason))
		}
	}
	if records < facts.Planned {
		verdicts = append(verdicts, Inconclusive)
	}
	s.BrokenGuarantees = brokenGuarantees(s.Faults)
	s.Times, s.LongestOutage, s.Failures = times.summarize(), times.longestOutage, b.failures.sorted()
	s.Assertions = b.assertions.sorted()
	s.LossClaim = losses.claim(facts.Decision)
	s.Verdict = Merge(verdicts...)
	b.search.summarize(&s, facts.Offered)
	b.served.summarize(&s)
	b.guarantees.summarize(&s)
	b.excuses.summarize(&s)
	b.repeats.summarize(&s)
	s.OverallPass = s.Verdict == Pass
	if len(s.Reasons) == 0 && !s.OverallPass {
		s.Reasons = append(s.Reasons, missingRecords(records, facts.Planned))
	}
	return s
}

// minCyclesPerUncovered is the number of cycles per cycle that may lack coverage. Now and then, a fault meets no write although
// many others did. Such a cycle proves nothing, but it does not devalue the others.
const minCyclesPerUncovered = 20

func (b *SummaryBuilder) hasFewUncovered() bool {
	cycles, uncovered := 0, 0
	for _, f := range b.faults {
		cycles, uncovered = cycles+f.summary.TotalCycles, uncovered+f.summary.Uncovered
	}
	return uncovered*minCyclesPerUncovered <= cycles
}

// inOrder returns the faults in the order given by the user, including those without a record.
func (b *SummaryBuilder) inOrder(facts CampaignInfo) []*faultBuilder {
	found := slices.Clone(b.faults)
	var ordered []*faultBuilder
	for i, spec := range facts.Faults {
		name, _, _ := strings.Cut(spec, "(")
		if i < len(facts.FaultSpecs) {
			spec = facts.FaultSpecs[i]
		}
		f := newFaultBuilder(name, spec)
		i := slices.IndexFunc(found, func(f *faultBuilder) bool { return f.summary.Fault == name && f.summary.FaultSpec == spec })
		if i < 0 && len(facts.FaultSpecs) == 0 {
			i = slices.IndexFunc(found, func(f *faultBuilder) bool { return f.summary.Fault == name })
		}
		if i >= 0 {
			f = found[i]
			found = slices.Delete(found, i, i+1)
		}
		f.summary.Planned = facts.Planned / len(facts.Faults)
		ordered = append(ordered, f)
	}
	return append(ordered, found...)
}

// faultBuilder summarizes the records of one fault.
type faultBuilder struct {
	summary      FaultSummary
	legacyRows   int // sum of the lesser of count_node1 and count_node2
	times        timeSamples
	losses       lossCounter
	problems     problems // of all cycles
	severe       problems // without those that only lack coverage
	worstVerdict Verdict
	worstLost    int // lost writes of the worst cycle
}

func newFaultBuilder(fault, spec string) *faultBuilder {
	return &faultBuilder{
		summary: FaultSummary{Fault: fault, FaultSpec: spec, DuplicateCycles: []int{}, Checks: []CheckSummary{}},
		losses:  lossCounter{fault: fault},
	}
}

func (b *faultBuilder) add(r Record) {
	s := &b.summary
	s.Family, s.Control = cmp.Or(s.Family, r.Family), s.Control || r.Control
	s.Roles = r.Roles
	s.TotalCycles++
	s.TotalWrites += r.Writes
	s.TotalOK += r.OK
	s.TotalQuorumNotMet += r.QuorumNotMet
	s.TotalFail += r.Fail
	s.Acked += r.Acked
	if r.Probes != nil {
		s.Probes = s.Probes.plus(*r.Probes)
	}
	for node, count := range r.WritesByNode {
		if s.WritesByNode == nil {
			s.WritesByNode = map[string]WriteCount{}
		}
		s.WritesByNode[node] = s.WritesByNode[node].plus(count)
	}
	lost := r.Lost()
	s.Lost += lost
	s.Cycles.Add(r.Verdict)
	s.ConvergenceBound = lesser(s.ConvergenceBound, r.ConvergenceBound)
	b.legacyRows += min(orZero(r.CountNode1), orZero(r.CountNode2))
	s.DurationS += r.DurationMS / 1000
	b.times.add(r)
	s.addLimits(r)
	if r.FaultCoverage != nil {
		s.MidWrite += countIf(r.FaultCoverage.MidWrite > 0)
		s.MinContained = lesser(s.MinContained, &r.FaultCoverage.Contained)
	}
	for _, f := range r.Findings {
		if !isDueToInterruption(r, f) {
			s.addFinding(r.Cycle, f)
		}
	}
	if isDuplicate := b.losses.add(r); isDuplicate && len(s.DuplicateCycles) < MaxKeys && !slices.Contains(s.DuplicateCycles, r.Cycle) {
		s.DuplicateCycles = append(s.DuplicateCycles, r.Cycle)
	}
	if r.Verdict != Pass {
		b.problems.add(r)
		if r.Checked() > 0 && OnlyLacksCoverage(r.Findings) {
			s.Uncovered++
		} else {
			b.severe.add(r)
		}
		if s.WorstCycle == 0 || r.Verdict.rank() > b.worstVerdict.rank() || r.Verdict == b.worstVerdict && lost > b.worstLost {
			s.WorstCycle, b.worstVerdict, b.worstLost = r.Cycle, r.Verdict, lost
			s.Points = pointsOfFailure(r)
		}
	}
}

// isDueToInterruption reports whether a finding only says that an interrupted cycle has too little evidence. The
// finding of HarnessCheck already says that the cycle was interrupted.
func isDueToInterruption(r Record, f Finding) bool {
	return r.Interrupted && f.Verdict == Inconclusive && f.Checker != HarnessCheck
}

func pointsOfFailure(r Record) (points []string) {
	for _, w := range r.FaultWindows {
		if r.Verdict == Fail && w.Point != "" && len(points) < MaxKeys {
			points = append(points, w.Point)
		}
	}
	return points
}

// addLimits keeps a few different limits. It replaces the list, which earlier summaries share.
func (s *FaultSummary) addLimits(r Record) {
	for _, w := range r.FaultWindows {
		if i, isKnown := slices.BinarySearch(s.Limits, w.Limit); w.Limit != "" && !isKnown && len(s.Limits) < MaxKeys {
			s.Limits = slices.Insert(slices.Clone(s.Limits), i, w.Limit)
		}
	}
}

func (s *FaultSummary) addFinding(cycle int, f Finding) {
	i := slices.IndexFunc(s.Checks, func(c CheckSummary) bool { return c.Checker == f.Checker })
	if i < 0 {
		i = len(s.Checks)
		s.Checks = append(s.Checks, CheckSummary{Checker: f.Checker, Verdict: Pass, GatingVerdict: Pass, ExampleKeys: []string{}, ExampleCycles: []int{}})
	}
	c := &s.Checks[i]
	c.Guarantee = cmp.Or(c.Guarantee, f.Guarantee, releasedGuarantee(f.Checker))
	if f.Gating && f.Verdict == Fail { // a failure may name another guarantee than its checker
		c.Guarantee = cmp.Or(f.Guarantee, c.Guarantee)
	}
	c.Cycles.Add(f.Verdict)
	c.Rank = max(c.Rank, f.Rank)
	if f.Gating {
		c.Gating++
		c.GatingVerdict = Merge(c.GatingVerdict, f.Verdict)
	}
	if f.Verdict == Fail {
		c.Keys += max(len(f.Keys), int(f.Numbers["keys"]))
		c.ExampleKeys = append(c.ExampleKeys, f.Keys[:min(len(f.Keys), MaxKeys-len(c.ExampleKeys))]...)
	}
	if f.Verdict.rank() > c.Verdict.rank() {
		c.Verdict, c.ExampleCycles, c.Reason = f.Verdict, []int{}, f.Reason
	}
	if f.Verdict != Pass && f.Verdict == c.Verdict && len(c.ExampleCycles) < MaxKeys {
		c.ExampleCycles = append(c.ExampleCycles, cycle)
	}
}

// build returns the summary and the reasons why it is not a pass.
func (b *faultBuilder) build(decision string, toleratesUncovered bool) (FaultSummary, []string) {
	s, cycles, problems := b.summary, b.summary.Cycles, b.problems
	if toleratesUncovered && s.Uncovered < s.TotalCycles {
		cycles.Inconclusive -= s.Uncovered
		problems = b.severe
	}
	s.Checks, s.DuplicateCycles = slices.Clone(s.Checks), slices.Clone(s.DuplicateCycles)
	s.WritesByNode = maps.Clone(s.WritesByNode)
	slices.Sort(s.DuplicateCycles)
	s.Verdict, s.DurationS = cycles.Worst(), math.Round(1000*s.DurationS)/1000
	reasons := problems.describe(s.TotalCycles)
	if s.TotalCycles < s.Planned {
		reasons = append(reasons, missingRecords(s.TotalCycles, s.Planned))
	}
	if len(s.DuplicateCycles) > 0 {
		reasons = append(reasons, "several records for "+listCycles(s.DuplicateCycles, len(s.DuplicateCycles)))
	}
	if s.Acked+s.Probes.OK == 0 && s.TotalCycles > 0 {
		reasons = append(reasons, "no write was acknowledged")
	}
	if len(reasons) > 0 {
		s.Verdict = Merge(s.Verdict, Inconclusive)
	}
	for i := range reasons {
		reasons[i] = s.Fault + ": " + reasons[i]
	}
	s.Times = b.times.summarize()
	s.LossClaim = b.losses.claim(decision)
	if s.TotalOK > 0 {
		s.LegacyBound = float64(b.legacyRows*1000/s.TotalOK) / 1000 // the earlier harness cut it to three decimals
	}
	return s, reasons
}

func orZero(count *int) int {
	if count == nil {
		return 0
	}
	return *count
}

// ConvergenceTime returns how many milliseconds the slowest node took to converge. It returns false if a node never
// did.
func (r Record) ConvergenceTime() (ms float64, converged bool) {
	for _, took := range r.ConvergeMS {
		if took == nil {
			return 0, false
		}
		ms = max(ms, *took)
	}
	return ms, len(r.ConvergeMS) > 0
}

// lesser returns the lesser of two numbers, either of which may be unknown.
func lesser[N int | float64](a, b *N) *N {
	if b == nil || a != nil && *a <= *b {
		return a
	}
	value := *b // does not keep the record alive
	return &value
}
