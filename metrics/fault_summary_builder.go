package metrics

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"chaosctl/metrics/history"
)

// faultBuilder summarizes the records of one fault.
type faultBuilder struct {
	summary      FaultSummary
	isGenerated  bool
	legacyRows   int // sum of the lesser of count_node1 and count_node2
	times        timeSamples
	losses       lossCounter
	problems     problems // of all cycles
	severe       problems // without those that only lack coverage
	broken       []string // guarantees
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
	s.Family = cmp.Or(s.Family, r.Family)
	s.Control = s.Control || r.Control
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
	s.addLimits(r)
	if r.FaultCoverage != nil {
		s.MidWrite += countIf(r.FaultCoverage.MidWrite > 0)
		s.MinContained = lesser(s.MinContained, &r.FaultCoverage.Contained)
	}
	if isDuplicate := b.losses.add(r); isDuplicate && len(s.DuplicateCycles) < MaxKeys && !slices.Contains(s.DuplicateCycles, r.Cycle) {
		s.DuplicateCycles = append(s.DuplicateCycles, r.Cycle)
	}
	if HasOnlyKnownFailures(r) {
		s.KnownCycles++
		s.KnownLost += lost
		return
	}
	b.judge(r)
}

// judge adds the parts of a record on which verdicts and gates depend.
func (b *faultBuilder) judge(r Record) {
	s := &b.summary
	lost := r.Lost()
	b.times.add(r)
	b.broken = withNew(b.broken, r.BrokenGuarantees()...)
	for _, f := range r.Findings {
		if !isDueToInterruption(r, f) {
			s.addFinding(r.Cycle, f)
		}
	}
	if r.Verdict != Pass {
		b.problems.add(r)
		if r.Checked() > 0 && OnlyLacksCoverage(r.Findings) {
			s.Uncovered++
		} else {
			b.severe.add(r)
		}
		if s.WorstCycle == 0 || r.Verdict.rank() > b.worstVerdict.rank() || r.Verdict == b.worstVerdict && lost > b.worstLost {
			s.WorstCycle = r.Cycle
			b.worstVerdict = r.Verdict
			b.worstLost = lost
			s.Points = pointsOfFailure(r)
		}
	}
}

// isDueToInterruption reports whether a finding only says that an interrupted cycle has too little evidence. The
// finding of HarnessCheck already says that the cycle was interrupted.
func isDueToInterruption(r Record, f Finding) bool {
	return r.Interrupted && f.Verdict == Inconclusive && f.Checker != HarnessCheck
}

func pointsOfFailure(r Record) []string {
	if r.Verdict != Fail {
		return nil
	}
	return heldPoints(r.FaultWindows)
}

func heldPoints(faults []history.FaultWindow) (points []string) {
	for _, w := range faults {
		isHold := w.Point != "" && w.Facts[history.OperationsAffected] == 0 // a disk fault holds no thread at its point
		if isHold && len(points) < MaxKeys {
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
	c.Guarantee = cmp.Or(c.Guarantee, f.Guarantee)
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
		c.Verdict = f.Verdict
		c.ExampleCycles = []int{}
		c.Reason = f.Reason
	}
	if f.Verdict != Pass && f.Verdict == c.Verdict && len(c.ExampleCycles) < MaxKeys {
		c.ExampleCycles = append(c.ExampleCycles, cycle)
	}
}

// build returns the summary and the reasons why it is not a pass.
func (b *faultBuilder) build(decision string, toleratesUncovered bool) (FaultSummary, []Reason) {
	s := b.summary
	cycles := b.summary.Deciding()
	problems := b.problems
	cycles.Pass += s.KnownCycles // they are no objection; knownCounter demands a true pass of the whole campaign
	if toleratesUncovered && s.Uncovered < s.TotalCycles {
		cycles.Inconclusive -= s.Uncovered
		problems = b.severe
	}
	s.Checks = slices.Clone(s.Checks)
	s.DuplicateCycles = slices.Clone(s.DuplicateCycles)
	s.WritesByNode = maps.Clone(s.WritesByNode)
	slices.Sort(s.DuplicateCycles)
	s.Verdict = cycles.Worst()
	s.DurationS = math.Round(1000*s.DurationS) / 1000
	reasons := problems.describe(s.TotalCycles)
	if s.TotalCycles < s.Planned {
		reasons = append(reasons, Reason{Text: missingRecords(s.TotalCycles, s.Planned)})
	}
	if len(s.DuplicateCycles) > 0 {
		reasons = append(reasons, Reason{Text: "several records for " + listCycles(s.DuplicateCycles, len(s.DuplicateCycles))})
	}
	hasWrites := s.Family != history.Drivers && s.Family != history.Commands
	if s.Acked+s.Probes.OK == 0 && s.TotalCycles > s.KnownCycles && hasWrites && !b.isGenerated { // a kind of a search may have only idle cycles
		reasons = append(reasons, Reason{Text: "no write was acknowledged"})
	}
	if len(reasons) > 0 {
		s.Verdict = Merge(s.Verdict, Inconclusive)
	}
	for i := range reasons {
		reasons[i].Fault = s.Fault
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

// lesser returns the lesser of two numbers, either of which may be unknown.
func lesser[N int | float64](a, b *N) *N {
	if b == nil || a != nil && *a <= *b {
		return a
	}
	value := *b // does not keep the record alive
	return &value
}
