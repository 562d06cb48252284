package runner

import (
	"fmt"
	"time"

	"chaosctl/internal/sys/buildinfo"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

func (r *run) summary() metrics.Summary {
	facts := metrics.CampaignInfo{
		ID:         r.plan.ID,
		Service:    metrics.Service{Name: r.plan.Service.Name, Version: r.plan.Version},
		StartedAt:  r.started,
		EndedAt:    time.Now(),
		Planned:    r.plan.planned(),
		Faults:     r.plan.faultNames(),
		FaultSpecs: r.plan.faultSpecs(),
		Config:     r.plan.Campaign,
		Weakness:   r.plan.Service.Weakness,
		SeededLoss: r.seededLoss,
		Known:      r.plan.Known,
	}
	facts.Gates, _ = r.plan.gates() // NewPlan accepted them
	switch {
	case r.endedBy(event.EnoughEvidence):
		facts.Planned = r.finished
	case r.stopReason != nil:
		facts.Stopped = r.stopReason.Message
	default:
		facts.Stopped = r.source.incompleteness()
	}
	if r.test != nil {
		facts.Decision = r.test.Result().Summary
	}
	if r.plan.For > 0 { // no number of cycles was planned
		facts.Planned, facts.Faults, facts.FaultSpecs = r.finished, nil, nil
	}
	if r.plan.Search != nil && r.plan.Search.Replayed == nil {
		facts.Offered = r.plan.Faults
		facts.Without = r.plan.Search.Without
		facts.Waived = r.plan.Search.Waived
	}
	if s, repeats := r.source.(repeatingSource); repeats {
		s.describe(&facts)
	}
	summary := r.records.Summary(facts)
	summary.WrittenBy = buildinfo.Writer()
	summary.Lab = r.plan.Place.Name
	summary.Notes = append(summary.Notes, untestedIn(r.plan)...)
	return summary
}

// IsolatedChecker names the checker that needs lab.Lab.Isolate.
const IsolatedChecker = "crash_durability"

// untestedIn returns notes about what only a sandbox can test.
func untestedIn(p *Plan) []string {
	if !p.Place.SharesHost {
		return nil
	}
	note := fmt.Sprintf("not tested in the %s lab: faults of the network, power cuts", p.Place.Name)
	if p.Nodes > 1 {
		note += ", and " + IsolatedChecker + ", which reads a restarted node in isolation"
	}
	return []string{note}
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
