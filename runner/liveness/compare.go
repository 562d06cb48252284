package liveness

import (
	"context"
	"fmt"

	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
	"chaosctl/runner/load"
)

const (
	// errorProbability bounds the chance that one comparison blames the faults for a rate that has not changed. A campaign compares only
	// suspect samples, at most a few in each cycle. Even a thousand of them stay below 1 %.
	errorProbability = 1e-5
	// controlFactor makes a control larger than its sample. The size is fixed beforehand, as the test requires.
	controlFactor = 2
)

// compareRates sends the samples of some refusals to the cluster without faults.
func compareRates(ctx context.Context, config Config, refusals []history.Refusal) {
	var c *check
	for i := range refusals {
		r := &refusals[i]
		if !r.NeedsRate() || r.Cause != "" {
			continue
		}
		if c == nil {
			m := Start(ctx, config)
			c = m.newCheck(ctx, load.AfterLoad, m.newPeriod(config.Serving))
		}
		for _, step := range c.checklist().Steps {
			if node, isOwed := c.debtorLike(step, r.Node); isOwed && step.IsSampled && step.Operation == r.Operation && r.Cause == "" {
				c.compareRate(ctx, task{step, node}, r)
			}
		}
	}
}

func (c *check) compareRate(ctx context.Context, t task, r *history.Refusal) {
	s := newSample(c, t, usualResults{})
	s.wait.Sample.Client = r.Sample.Client
	size := controlFactor * r.Sample.After.Sent
	s.measure(ctx, size)
	if s.rate.Sent < size || ctx.Err() != nil {
		return
	}
	r.Control = s.rate
	r.Evidence = fmt.Sprintf("%v requests failed after the limit, and %v on a cluster without faults", r.Sample.After, r.Control)
	r.Cause = history.RefusedByLoad
	if isWorse(r.Sample.After, r.Control) {
		r.Cause = history.RefusedByFault
	}
}

// CompareWithEarlier judges a sample by the requests before the faults. If a control follows, it only blames the faults, or leaves the
// cause open. The errors of all users then say nothing about those of one.
func CompareWithEarlier(r *history.Refusal, hasControl bool) {
	before := r.Sample.Before
	r.Evidence = fmt.Sprintf("%v requests failed after the limit, and %v before the faults", r.Sample.After, before)
	isComparable := r.Sample.Client == nil || before.Failed == 0 || !hasControl
	switch {
	case isComparable && isWorse(r.Sample.After, before):
		r.Cause = history.RefusedByFault
	case hasControl:
	case before.Failed > 0:
		r.Cause = history.RefusedByLoad
	default:
		r.Cause = history.RefusedUnknown
	}
}

func isWorse(after, usual history.Rate) bool {
	isHigher := after.Failed*usual.Sent > usual.Failed*after.Sent
	return isHigher && stats.FisherExact(after.Failed, after.Sent, usual.Failed, usual.Sent) < errorProbability
}

// addControl keeps later samples from suspecting the results that a cluster without faults has had too.
func (u Usual) addControl(r history.Refusal) {
	if r.Sample == nil || r.Cause != history.RefusedByLoad {
		return
	}
	usual := u[r.Operation]
	if r.Status != 0 {
		usual.addRefusal(r.Status, r.Words)
	} else {
		usual.Rate = r.Control
	}
	u[r.Operation] = usual
}
