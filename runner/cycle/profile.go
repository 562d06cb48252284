package cycle

import (
	"cmp"
	"context"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/profiler"
)

// profiledState is the part of a profileRecorder that outlives a cycle.
type profiledState struct {
	profiler *profiler.Profiler // nil until a cycle of the cluster records a profile
}

// profileRecorder records the profile of the service, in the cycles for which the search asks.
type profileRecorder struct {
	scope
	functions *functionRecorder

	*profiledState
	observedUntil time.Duration // 0 while that is open
	survey        profile.Survey
	recording     []byte
}

func (p *profileRecorder) isActive() bool { return p.observes(profile.StepsAndLinks) }

func (p *profileRecorder) observes(subject profile.Subject) bool {
	return p.plan.Observes == subject && p.nodes.exists() && profiler.Obstacle(p.plan.Place) == ""
}

// watchLinks begins to record the connections between nodes. Call it before the nodes start, because they open their connections then.
func (p *profileRecorder) watchLinks(ctx context.Context) {
	if !p.isActive() && !p.observes(profile.Operations) {
		return
	}
	if p.profiler == nil {
		p.profiler = profiler.New(p.plan.Place, p.nodes.all(), p.nodes.harness.Hooks)
		p.profiler.WatchRequests(ctx, p.nodes.harness.Proxy)
	}
	p.profiler.WatchLinks()
}

// watchNodes begins to record the calls and functions of the nodes. Call it after the warm-up, because no fault can reach the calls that
// only a new node makes.
//
// A short cycle observes the leader. A cycle with a long load observes a follower, which slows the clients down less.
func (p *profileRecorder) watchNodes(ctx context.Context) {
	if p.observes(profile.Functions) && !profiler.SeesOnlyRequests(p.plan.Place) {
		p.functions.begin(ctx)
	}
	if p.observes(profile.Operations) { // it watches no steps, which would slow the operations down
		p.profiler.BeginLoad()
	}
	if !p.isActive() {
		return
	}
	node := max(0, p.nodes.askLeader(ctx))
	if p.plan.Schedule.Load > 0 {
		node = (node + 1) % p.plan.Settings.Nodes
	}
	p.profiler.WatchSteps(ctx, node)
}

// mark returns the requests between the nodes so far.
func (p *profileRecorder) mark() profiler.Mark {
	if p.profiler == nil {
		return nil
	}
	return p.profiler.Mark()
}

// causedIn returns the requests of the operation that ran alone in a period.
func (p *profileRecorder) causedIn(period profiler.Period) []profile.CausedRequest {
	if p.profiler == nil {
		return nil
	}
	caused := p.profiler.Caused(period)
	for i := range caused {
		caused[i].Name = p.plan.Redactor.Pattern(caused[i].Name)
	}
	return caused
}

// limitCatchUp ends the profile soon after a restart, unless stop is called first. Later calls would belong to the load, and not to the
// node's catching up.
func (p *profileRecorder) limitCatchUp() (stop func() bool) {
	const catchUpTime = 1500 * time.Millisecond
	if !p.isActive() {
		return func() bool { return false }
	}
	p.observedUntil = cmp.Or(p.observedUntil, p.rec.elapsed()+catchUpTime)
	return time.AfterFunc(catchUpTime, p.profiler.Detach).Stop
}

// finish stops the profile, and gives it to the recorder. It must run however the cycle ends, and before the wait for agreement, which the
// profile could slow down.
func (p *profileRecorder) finish() {
	if p.plan.Observes == profile.Nothing || p.rec.profile != nil {
		return
	}
	var seen profile.Profile
	if p.profiler != nil {
		seen = p.profiler.Stop()
	}
	functions, gaps := p.functions.finish()
	seen.Functions = functions
	seen.Gaps = append(seen.Gaps, gaps...)
	if obstacle := profiler.Obstacle(p.plan.Place); obstacle != "" {
		seen.Gaps = []string{obstacle}
	}
	seen.Steps = slices.DeleteFunc(seen.Steps, func(s profile.Step) bool { return p.plan.Redactor.Finds(s.File) })
	for i := range seen.Requests {
		seen.Requests[i].Name = p.plan.Redactor.Pattern(seen.Requests[i].Name)
	}
	p.rec.withHistory(func(h *history.History) {
		seen.RestartMS = fastestRestarts(h)
		seen.WritesPerSecond = throughput(h)
		p.survey.StartMS = timeIn(h, startStage).Milliseconds()
	})
	if p.plan.isSurvey() {
		seen.Survey = &p.survey
		seen.Requests = slices.DeleteFunc(seen.Requests, p.survey.Excludes)
	}
	seen.Recording = p.recording
	p.rec.profile = &seen
}

func fastestRestarts(h *history.History) map[string]int64 {
	fastest := map[string]int64{}
	for _, r := range h.Restarts {
		role := h.Roles.Of(r.Node).Name
		took := (r.Ready - r.Started).Milliseconds()
		before, isKnown := fastest[role]
		isFastest := !isKnown || took < before
		if r.Ready != history.Never && isFastest {
			fastest[role] = took
		}
	}
	return fastest
}

func timeIn(h *history.History, stage string) (sum time.Duration) {
	for _, s := range h.Stages {
		if s.Name == stage {
			sum += s.Ended - s.Began
		}
	}
	return sum
}

func throughput(h *history.History) int {
	load := timeIn(h, history.LoadStage)
	if load == 0 {
		return 0
	}
	return int(float64(len(h.Acked())) / load.Seconds())
}

// mayHaveCaused reports whether the profile may explain the failure of a cycle. It slows down calls, so a missed limit of time counts
// only if the service has had all of that time unobserved.
func (p *profileRecorder) mayHaveCaused(r metrics.Record) bool {
	if p.observedUntil > 0 && hasTimedOut(p.rec.history.Liveness, p.observedUntil, p.plan.Settings.RecoveryLimit()) {
		return false
	}
	startedLate := slices.ContainsFunc(p.rec.history.Restarts, func(r history.Restart) bool { return r.TimedOut })
	isOther := func(s metrics.Symptom) bool {
		isLateStart := s.Checker == "crash_recovery" && startedLate
		isLate := s.Checker == metrics.RecoveryTimeCheck || isLateStart
		isDriver := slices.ContainsFunc(p.rec.history.Drivers, func(d history.Driver) bool { return d.Name == s.Checker }) // it has its own limits
		return !isLate && !isDriver
	}
	return p.isActive() && r.Verdict == metrics.Fail && !slices.ContainsFunc(r.Failures(), isOther)
}

// withoutRestarts returns the profile without the steps that only an observed start can reach.
func (p *profileRecorder) withoutRestarts() *profile.Profile {
	seen := *p.rec.profile
	seen.Steps = slices.DeleteFunc(seen.Steps, func(s profile.Step) bool { return s.Phase == profile.Start || s.Phase == profile.CatchUp })
	seen.Gaps = append(seen.Gaps, "no complete profile: an observed cycle failed, so it ran again unobserved")
	return &seen
}
