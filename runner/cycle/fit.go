package cycle

import (
	"cmp"
	"context"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// surveys reports whether the cycle measures the service, for a search or for itself.
func (p *plan) surveys() bool { return p.isSurvey() || p.needsFit() }

// isSurvey is false for the sweep, which only records the same requests.
func (p *plan) isSurvey() bool { return p.Observes == profile.Operations && p.Sweep == nil }

// needsFit reports whether the cycle must find out by itself whether its load and its limits suit the service.
func (p *plan) needsFit() bool {
	return p.Fit == nil && p.Fitting != profile.Fitting{} && !p.isSurvey()
}

// fittedSettings returns the settings of the try with the fit of the series.
func (in *Inputs) fittedSettings() Settings {
	if in.Fit == nil {
		return in.Settings
	}
	o := in.Schedule.Fitted(*in.Fit)
	o.Allowance = in.Fit.Allowance // the settings have that of the schedule
	return in.Settings.With(o)
}

// findFit surveys the service before the load, in a campaign that has no cycle for that. A fast service keeps the settings, so its cycle
// goes on and needs no further cluster.
//
// Suppose instead that the start has taken 6 s. The service then gets 12 s to recover, but the settings of an attempt cannot change. So
// the attempt ends before its first fault, and runs again with the fit.
func (c *cycle) findFit(ctx context.Context) {
	if c.plan.hasOperations() && c.plan.Settings.Rate == 0 {
		c.chain.survey.measure(ctx, func(name string) history.Operation { return c.load.clients.SendOne(ctx, name) })
		c.load.recordOperations()
	}
	if ctx.Err() != nil {
		return
	}
	survey := &c.profile.survey
	c.rec.withHistory(func(h *history.History) { survey.StartMS = timeIn(h, startStage).Milliseconds() })
	c.fit = new(survey.Fit(c.plan.Fitting, c.plan.Settings.MaxRecovery))
	c.audit.backlog.fixed = 0
	c.audit.backlog.perChange = cmp.Or(c.plan.Schedule.Work, c.fit.Work)
	fitted := c.plan.Inputs
	fitted.Fit = c.fit
	if fitted.fittedSettings() != c.plan.Settings {
		c.needsOtherSettings = true
		c.progress.next = len(c.plan.Schedule.Rounds)
	}
}

// needsFittedSettings is false after a failure. The survey has then found a bug without any fault, and a rerun could hide it.
func (f *finishedRun) needsFittedSettings(context.Context) bool {
	record := f.result.Record
	return f.cycle.needsOtherSettings && record.Verdict != metrics.Fail && !record.Interrupted && f.result.StopReason == nil
}

func (f *finishedRun) rerunWithFit(ctx context.Context) (Result, followUp) {
	result, next := f.rerun(ctx)
	result.Record.Notes = append(result.Record.Notes, f.cycle.profile.survey.DescribeFit())
	return result, next
}
