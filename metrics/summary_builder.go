package metrics

import (
	"encoding/json"
	"slices"
	"time"

	"chaosctl/internal/input/secret"
	"chaosctl/internal/input/storedfile"
)

// CampaignInfo describes a campaign besides its records.
type CampaignInfo struct {
	ID          string
	Service     Service
	Ref         string        // version of the system under test, if known
	StartedAt   time.Time     // of the first part, if the campaign was resumed
	EndedAt     time.Time     //
	Duration    time.Duration // running time of all parts; 0 means from StartedAt to EndedAt
	Planned     int           // cycles
	Faults      []string      // names, as given by the user
	FaultSpecs  []string      // the same with all parameters; empty if unknown
	Stopped     string        // why the campaign ended early; empty if it did not
	Config      any
	Decision    string      // of the sequential test; empty without one
	SeededLoss  *SeededLoss // nil if no loss was seeded
	LossControl *SeededLoss // nil if the campaign needed none
	Gates       []Gate
	Weakness    string   // a guarantee that the system does not claim; empty if there is none
	Offered     []string // the faults that a search draws from
	Without     []string // the kinds that the user has left out of it
	Waived      []string // the guarantees that it need not test without them
	Trusted     []string // the roles whose files and functions it leaves alone
	Known       []KnownFailure

	// As in Summary:
	Program     string
	Replay      *Repetition
	Regressions []Repetition
	Unconfirmed []Unconfirmed
	Reproduced  []Failure // of the stored summary, with their reproducers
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
	responses  responseCounter
	errors     serverErrorCounter
	database   databaseCounter
	races      *RaceSummary
	search     searchCounter
	assertions assertionSet
	failures   ledger
	repeats    repeatCounter

	hasDiskFaults bool
	hasReplicas   bool
	brokenTests   string // as in history.Suite
}

// Add adds the record of a cycle.
func (b *SummaryBuilder) Add(r Record) {
	i := slices.IndexFunc(b.faults, func(f *faultBuilder) bool {
		return f.summary.Fault == r.Fault && f.summary.FaultSpec == r.Group() && f.isGenerated == r.Generated
	})
	if i < 0 {
		i = len(b.faults)
		b.faults = append(b.faults, newFaultBuilder(r.Fault, r.Group()))
		b.faults[i].isGenerated = r.Generated
	}
	b.faults[i].add(r)
	b.guarantees.add(r)
	if !HasOnlyKnownFailures(r) {
		b.served.add(r)
	}
	b.excuses.add(r)
	b.responses.add(r)
	b.errors.add(r)
	b.database.add(r)
	b.races = b.races.with(r.Races)
	b.search.add(r)
	b.failures.add(r)
	b.repeats.add(r)
	b.hasDiskFaults = b.hasDiskFaults || hasDiskFault(r)
	b.hasReplicas = b.hasReplicas || mayHaveReplicas(r)
	b.assertions.add(r.Assertions)
	if r.Suite != nil && r.Suite.Broken != "" {
		b.brokenTests = r.Suite.Broken
	}
}

// publicConfig leaves out the description and the arguments, because other users read the summary.
func publicConfig(config any) any {
	text, _ := json.Marshal(config) // without a text, nothing is split off
	if public, written := secret.SplitStored(text); len(written) > 0 {
		return public
	}
	return config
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
		Format:         storedfile.Format,
		StartedAt:      facts.StartedAt.UTC(),
		DurationS:      Milliseconds(facts.duration()) / 1000,
		Stopped:        facts.Stopped,
		Planned:        facts.Planned,
		Reasons:        []string{},
		Faults:         []FaultSummary{},
		SeededLoss:     facts.SeededLoss,
		LossControl:    facts.LossControl,
		Config:         publicConfig(facts.Config),
		Decision:       facts.Decision,
		Gates:          []GateResult{},
		Weakness:       facts.Weakness,
		HasOneCopy:     !b.hasReplicas,
	}
	var verdicts []Verdict
	if facts.Stopped != "" {
		verdicts = append(verdicts, Inconclusive)
		s.Reasons = append(s.Reasons, "the campaign ended early: "+facts.Stopped)
	}
	if b.brokenTests != "" {
		verdicts = append(verdicts, Inconclusive)
		s.Reasons = append(s.Reasons, b.brokenTests)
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
		s.addReasons(reasons...)
		s.BrokenGuarantees = withNew(s.BrokenGuarantees, f.broken...)
		verdicts = append(verdicts, summary.Verdict)
	}
	gated := b.faults
	if !b.search.isSearch(facts) { // the limits are meant for the named faults, and not for those of regression tests
		gated = slices.DeleteFunc(slices.Clone(gated), func(f *faultBuilder) bool { return f.isGenerated })
	}
	for _, gate := range facts.Gates {
		result := gate.evaluate(gated)
		verdicts = append(verdicts, result.Verdict)
		s.Gates = append(s.Gates, result)
		if result.Verdict != Pass {
			s.addReasons(Reason{Gate: result.Gate, Text: result.Reason})
		}
	}
	if records < facts.Planned {
		verdicts = append(verdicts, Inconclusive)
	}
	s.Times, s.LongestOutage, s.Failures = times.summarize(), times.longestOutage, b.failures.sorted()
	s.BrokenGuarantees = withoutUnneededSync(s.BrokenGuarantees, s.Failures)
	s.Assertions = b.assertions.sorted()
	s.LossClaim = losses.claim(facts.Decision)
	s.Verdict = Merge(verdicts...)
	b.failures.known.summarize(&s, facts.Known)
	b.search.summarize(&s, facts)
	b.served.summarize(&s)
	b.guarantees.summarize(&s, facts.Waived)
	applyLossControl(&s, b.hasDiskFaults)
	b.excuses.summarize(&s)
	b.failures.hangs.summarize(&s)
	b.repeats.summarize(&s)
	addUnconfirmed(&s, facts.Unconfirmed)
	addRepetitions(&s, facts, b.hasDiskFaults)
	b.database.summarize(&s)
	s.Races = b.races
	b.responses.summarize(&s)
	b.errors.summarize(&s)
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
	var found, generated, ordered []*faultBuilder
	planned := facts.Planned
	for _, f := range b.faults {
		if f.isGenerated && len(facts.Faults) > 0 { // regression tests, which come on top of the cycles of the named faults
			generated = append(generated, f)
			planned -= f.summary.TotalCycles
		} else {
			found = append(found, f)
		}
	}
	for i, spec := range facts.Faults {
		name := kindOf(spec)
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
		f.summary.Planned = planned / len(facts.Faults)
		ordered = append(ordered, f)
	}
	return slices.Concat(ordered, found, generated)
}
