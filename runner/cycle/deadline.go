package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// A shard that makes no progress for too long is killed by its parent. Events and finished operations count as progress. Probes and
// liveness checks do not, because they go on for as long as a stage hangs.
//
// To kill a healthy shard would be far worse than to find a hang late, so these limits exceed the longest wait several times.
const (
	// localPatience and remotePatience cover the limits that a user cannot change. The longest one is the start of a pod.
	localPatience  = 3 * time.Minute
	remotePatience = 15 * time.Minute
	// patienceFactor is the number of times that a stage may wait for each of the user's limits without any progress.
	patienceFactor = 5
	// interruptGrace is how long the stages may go on after the end of their context. That ends each wait but the healing of a fault.
	interruptGrace = 4 * fault.HealTimeout
)

// Patience returns how long a shard in a lab may go without progress before its first cycle.
func Patience(place lab.Kind) time.Duration {
	if isLocal(place) {
		return localPatience
	}
	return remotePatience
}

func isLocal(place lab.Kind) bool { return place.IsDisposable() && place.Machines == 0 }

// patience returns how long the cycle may go without progress.
func (p *plan) patience() time.Duration {
	var longestRound time.Duration
	for round := range p.Schedule.Rounds {
		longestRound = max(longestRound, p.Schedule.Length(round))
	}
	s := p.Settings
	limits := s.SettleTimeout + s.MaxRecovery + s.QuorumTimeout + s.ReadyTimeout
	limits += p.System.Defaults.RequestTimeout + p.System.ReadTimeout + p.System.OtherTimeouts
	limits += maxFaultFactor*longestRound + p.Schedule.Watch + p.Schedule.RecordingTime()
	if s.Rate > 0 {
		limits += time.Duration(float64(time.Second) / s.Rate)
	}
	patience := Patience(p.Place) + patienceFactor*limits
	if slices.ContainsFunc(p.Schedule.Faults(), func(f fault.Fault) bool { return f.Spec.Steps }) {
		patience += stepsTimeout
	}
	return patience.Round(time.Second)
}

// expectPromptEnd shortens the patience once ctx has ended, until end is called. Steps on other hosts run to their end, so they keep it.
func (p *plan) expectPromptEnd(ctx context.Context) (end func()) {
	if !isLocal(p.Place) {
		return func() {}
	}
	requestTime := p.System.Defaults.RequestTimeout // an adapter may ignore the context
	return p.Heartbeat.Interruptible(ctx.Done(), max(interruptGrace, requestTime+fault.HealTimeout))
}
