// Package repeat decides how often a failed cycle runs again, and what the results prove. Replays, regression tests and the trials of
// minimize all use it.
package repeat

import (
	"math"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/stats"
)

// Task is a failure to look for. Each try gets a new cluster, unless IsAtRequest is set. Schedules have all their parameters, as in records.
type Task struct {
	Name      string            `json:"name,omitempty"` // of the reproducer
	Signature metrics.Signature `json:"signature"`
	Scope     metrics.Scope     `json:"scope,omitzero"`
	Checker   string            `json:"checker,omitempty"` // a cycle that it did not judge proves nothing
	Claim     Claim             `json:"claim,omitzero"`
	// Weakening is the result of Claim.Weakening. If it is set, no cycle proves anything.
	Weakening string `json:"weakening,omitempty"`

	Before   []string `json:"before,omitempty"` // the cycles that bring a cluster into the needed state
	Schedule string   `json:"schedule"`
	// Substitutes aim at other steps of the program. They run if the schedule has no effect. Those of one group take turns.
	Substitutes [][]string `json:"substitutes,omitempty"`
	// Variations run once the schedule has MinPasses. None may fail, but the rate of the failure is unknown for them, so their passes
	// do not count against luck.
	Variations []Variation `json:"variations,omitempty"`

	Rate      Rate `json:"rate"`
	MinPasses int  `json:"min_passes,omitempty"` // even if the rate needs fewer
	MaxTries  int  `json:"max_tries,omitempty"`  // without those of variations; 0 for no limit

	// IsAtRequest marks a failure whose faults each hit a request of one operation that runs alone. Such tests share a
	// cluster.
	IsAtRequest bool `json:"at_request,omitempty"`
	// AcceptsWeakened means that the failure needs no more than the faults of a host without privileges.
	AcceptsWeakened bool `json:"accepts_weakened,omitempty"`
	// CutOn lists the disks on which the failure has happened. If it is not empty, a power cut on another one proves nothing.
	CutOn []string `json:"cut_on,omitempty"`
	// Opening is the number of stored cycles that a replay runs as its first try, with their own schedules and random choices.
	Opening int `json:"opening,omitempty"`
	// IsUnchanged means that the system is the one that has failed, so that no number of passes shows a fix.
	IsUnchanged bool `json:"unchanged,omitempty"`
	// SeemsUnchanged is IsUnchanged for a reproducer, which is also the way to test a change that chaosctl cannot see.
	SeemsUnchanged bool `json:"seems_unchanged,omitempty"`
	// IsMeasurement means that no result ends the task before MaxTries.
	IsMeasurement bool `json:"measurement,omitempty"`
	// NeedsContained means that a cycle has missed unless a request began and ended during its faults. Only a measurement counts that.
	NeedsContained bool `json:"-"`
	// Skipped is the result of a task that cannot run.
	Skipped *metrics.Repetition `json:"skipped,omitempty"`
}

// ID returns the identity of its failure.
func (t Task) ID() failure.ID { return failure.ID{Signature: t.Signature, Scope: t.Scope} }

// Variation is a schedule that may show a failure which half a fix has made rare.
type Variation struct {
	Name     string `json:"name"` // such as "under more load"
	Schedule string `json:"schedule"`
	Tries    int    `json:"tries"`
	// Before replaces that of the task, and is as long. It may be empty.
	Before []string `json:"before,omitempty"`
	// IsOfSubstitutes means that it runs after the substitutes, if those have taken the place of the schedule.
	IsOfSubstitutes bool `json:"of_substitutes,omitempty"`
}

// Rate says how often a schedule has failed.
type Rate struct {
	Failed int `json:"failed"`
	Cycles int `json:"cycles"`
}

const (
	// luck is the highest probability with which a failure that is still there may pass all cycles.
	luck = 0.01
	// confidence belongs to the lower bound of a rate.
	confidence = 0.95

	// MinReplayPasses guards a replay against a rate that is lower on this host than where it was measured.
	MinReplayPasses = 10
)

// passesForFix returns the number of passes in a row that makes luck unlikely. The rate must have a failure.
func (r Rate) passesForFix() int {
	least := stats.LowerBound(r.Failed, r.Cycles, confidence)
	passes, err := stats.CyclesNeeded(1-least, 1-luck, 0)
	if err != nil { // the failure is too rare for any campaign
		return stats.MaxPlannedCycles
	}
	return passes
}

// Hits returns how often a test at a request hits it in one cycle. That cycle is the whole proof if the failure has never passed. So it
// gets the passes of the rate, at most as many as show a bug that needs one of two workers.
func (r Rate) Hits() int {
	const least, most = 2, 7
	if r.Failed == 0 || r.Failed < r.Cycles {
		return least
	}
	return min(max(least, r.passesForFix()), most)
}

// excludedRate returns the lowest rate of failures that some passes in a row rule out. For 11 passes, that is 24 %.
func excludedRate(passes int) float64 { return 1 - math.Pow(1-confidence, 1/float64(passes)) }

// Needed returns the number of passes that show a fix.
func (t Task) Needed() int {
	if t.Rate.Failed == 0 {
		return math.MaxInt32
	}
	if t.isCertain() {
		return 1
	}
	return max(t.MinPasses, t.Rate.passesForFix())
}

// isCertain reports whether one pass is a proof: see Rate.Hits.
func (t Task) isCertain() bool { return t.IsAtRequest && t.Rate.Failed == t.Rate.Cycles }
