package cycle

import (
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

// maxAttempts is how often a cycle is tried until its fault affects enough requests.
const maxAttempts = 6

// maxStarvedRepeats is how often a cycle runs again because the host has starved it.
const maxStarvedRepeats = 2

// maxFaultFactor limits how much longer a fault lasts in a later attempt.
const maxFaultFactor = 4

// wantContained is the number of writes during the fault that a fast system should reach.
const wantContained = 8

// needsAttempt reports whether another attempt may show more than the one with this record.
func needsAttempt(p *plan, r metrics.Record) bool {
	if metrics.OnlyLacksCoverage(r.Findings) || metrics.MissedAllWrites(r.Findings) || choseIdleLinks(r) {
		return true
	}
	if r.Verdict != metrics.Pass {
		return false
	}
	return hasLowCoverage(p, r) || p.wasRepeated()
}

// hasLowCoverage reports whether a cycle had fewer writes during its fault than a fast
// system reaches. A pass counts, but another attempt may show more.
func hasLowCoverage(p *plan, r metrics.Record) bool {
	isCounted := p.hasOperations() && !p.Schedule.IsTimed() && p.Schedule.Coverage().Contained && r.FaultCoverage != nil
	return isCounted && r.FaultCoverage.Contained < min(wantContained, p.Settings.Concurrency)
}

// choseIdleLinks reports whether a cycle is inconclusive because a fault has drawn links that the service does not use.
func choseIdleLinks(r metrics.Record) bool {
	return r.Verdict == metrics.Inconclusive &&
		slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool { return w.Facts[fault.IdleChoice] > 0 }) &&
		slices.ContainsFunc(r.Findings, func(f metrics.Finding) bool {
			return f.Checker == metrics.FaultEffectCheck && f.Gating && f.Verdict == metrics.Inconclusive
		})
}

// WriteTimeout is how long a client waits for a response: longer than the longest fault can delay it.
func WriteTimeout(s Settings, planned schedule.Schedule) time.Duration {
	return s.QuorumTimeout + faultDuration(planned.LongestFault(), 0, maxFaultFactor) + 5*time.Second
}

// faultDuration is how long a fault lasts in an attempt. Later attempts last longer, because a slow system may not finish a write during a
// short fault (docs/adr/0005).
//
// They also last for two request timeouts more than planned. A client's first request may have begun before the fault, and then time out.
// Only its second request both begins and ends during the fault.
func faultDuration(planned, requestTimeout time.Duration, attempt int) time.Duration {
	duration := planned * time.Duration(min(attempt, maxFaultFactor))
	if planned > 0 && requestTimeout > 0 && attempt > 1 {
		duration = max(duration, planned+2*requestTimeout)
	}
	return duration
}
