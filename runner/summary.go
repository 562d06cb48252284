package runner

import (
	"cmp"
	"fmt"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/buildinfo"
	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/runner/event"
)

// results are the cycles of a campaign that have a record.
type results struct {
	plan    *Plan
	started time.Time

	hasFailed        map[cycleID]bool // for each cycle: whether it has a failure that is not known
	regressionCycles int
	records          metrics.SummaryBuilder
	cutoff           cutoff
	fit              *profile.Fit               // of the first cycle that has one
	test             *metrics.SequentialTestRun // nil without --stop-when
}

// reset forgets all records.
func (r *results) reset() {
	r.hasFailed = map[cycleID]bool{}
	r.regressionCycles = 0
	r.records = metrics.SummaryBuilder{}
	r.test = r.plan.sequentialTest()
}

// add returns a reason if the campaign has enough evidence.
func (r *results) add(record metrics.Record) *event.StopReason {
	r.hasFailed[idOf(record)] = isNewFailure(record)
	r.records.Add(record)
	r.cutoff.addFinished(record)
	r.fit = cmp.Or(r.fit, record.Fit)
	if record.Purpose == metrics.ForRegression {
		r.regressionCycles++
	}
	if r.test == nil {
		return nil
	}
	if result := r.test.Add(record); result.Decision != metrics.Continue {
		return &event.StopReason{Code: event.EnoughEvidence, Message: result.Summary}
	}
	return nil
}

func isNewFailure(r metrics.Record) bool {
	return r.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(r)
}

func (r *results) summary(b *batch, s source) metrics.Summary {
	p := r.plan
	facts := factsOf(p, r.started)
	facts.Planned += r.regressionCycles
	if b.stopReason != nil {
		facts.Stopped = b.stopReason.Message
	}
	if b.endedBy(event.EnoughEvidence) {
		facts.Stopped = ""
		facts.Planned = len(r.hasFailed)
	}
	if r.test != nil {
		facts.Decision = r.test.Result().Summary
	}
	if p.For > 0 { // no number of cycles was planned
		facts.Planned = len(r.hasFailed)
	}
	facts.Unconfirmed = r.cutoff.unconfirmed()
	s.report(&facts)
	return summarize(p, &r.records, facts)
}

// Summarize returns the summary of cycles that ran outside of a campaign, such as those of a trial.
func Summarize(p *Plan, started time.Time, records []metrics.Record) metrics.Summary {
	var builder metrics.SummaryBuilder
	for _, r := range records {
		builder.Add(r)
	}
	facts := factsOf(p, started)
	facts.Planned = len(records)
	return summarize(p, &builder, facts)
}

func factsOf(p *Plan, started time.Time) metrics.CampaignInfo {
	facts := metrics.CampaignInfo{
		ID:        p.ID,
		Service:   metrics.Service{Name: p.Service.Name, Version: p.Version},
		StartedAt: started,
		EndedAt:   time.Now(),
		Planned:   p.planned(),
		Config:    p.Public(),
		Weakness:  p.Service.Weakness,
		Known:     p.Known,
	}
	facts.Gates, _ = p.gates() // NewPlan accepted them
	if p.For == 0 {
		facts.Faults = p.faultNames()
		facts.FaultSpecs = p.faultSpecs()
	}
	return facts
}

func summarize(p *Plan, records *metrics.SummaryBuilder, facts metrics.CampaignInfo) metrics.Summary {
	summary := records.Summary(facts)
	summary.WrittenBy = buildinfo.Writer()
	summary.Lab = p.Place.Name
	if p.Place.SharesHost {
		summary.AddNote(metrics.LabNote, untestedIn(p))
	}
	return summary
}

// IsolatedChecker names the checker that needs lab.Lab.Isolate.
const IsolatedChecker = "crash_durability"

// untestedIn returns a note about what only a sandbox can test.
func untestedIn(p *Plan) string {
	note := fmt.Sprintf("not tested in the %s lab: faults of the network", p.Place.Name)
	if p.Place.Can(lab.Connections) {
		note += " other than those at the requests between roles"
	}
	if p.Nodes > 1 {
		note += ", and " + IsolatedChecker + ", which reads a restarted node in isolation"
	}
	return note
}

// sequentialTest returns the test that can end the campaign early, or nil.
func (c Campaign) sequentialTest() *metrics.SequentialTestRun {
	test, err := metrics.ParseSequentialTest(c.StopWhen)
	if err != nil {
		return nil // there is none, since NewPlan accepted the campaign
	}
	test.First = c.First
	return test.Start()
}
