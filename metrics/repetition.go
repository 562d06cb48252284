package metrics

import (
	"fmt"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/failure"
)

// Purpose says why a cycle repeats a failure. It is empty for the cycles of a search and of named faults.
type Purpose string

// The values of Purpose.
const (
	ForReplay     Purpose = "replay"
	ForRegression Purpose = "regression"
	ForTrial      Purpose = "trial" // of minimize
)

// Recurrence says whether a failure happened again.
type Recurrence string

// The values of Recurrence.
const (
	SameFailure  Recurrence = "same_failure"
	OtherFailure Recurrence = "other_failure"
	Fixed        Recurrence = "fixed"     // so many cycles passed that luck is unlikely
	Unchanged    Recurrence = "unchanged" // as many passed, but the service seems to be the one that has failed
	Unproven     Recurrence = "unproven"  // no cycle failed, which may be luck
	Stale        Recurrence = "stale"     // the faults have no effect any more
	NotRun       Recurrence = "not_run"
)

// Repetition is the result of repeating a failed cycle, in a replay or as a regression test.
type Repetition struct {
	Reproducer string     `json:"reproducer,omitempty"` // the name of its file
	Signature  Signature  `json:"signature"`
	Outcome    Recurrence `json:"outcome"`
	Reason     string     `json:"reason"`  // for people
	Failed     int        `json:"failed"`  // cycles with that signature
	Passed     int        `json:"passed"`  // cycles in which every fault had an effect
	Ignored    int        `json:"ignored"` // cycles that prove nothing
	Needed     int        `json:"needed"`  // passes that make luck unlikely

	// Varied counts the passes with another load or timing. They are not among Passed.
	Varied int `json:"varied,omitempty"`
	// ExcludedRate is the lowest fraction of failing cycles that Passed rules out, with a confidence of 95 %.
	ExcludedRate float64 `json:"excluded_rate,omitempty"`

	// Inconclusive means that a regression test should have run and proves nothing, so that its campaign cannot pass.
	Inconclusive bool `json:"inconclusive,omitempty"`
}

// requireRegressions makes a campaign inconclusive if one of its regression tests is. A failure or an early end says more.
func requireRegressions(s *Summary) {
	missing := each.Filter(s.Regressions, func(r Repetition) bool { return r.Inconclusive })
	if len(missing) == 0 || s.Verdict == Fail || s.Stopped != "" {
		return
	}
	s.Verdict = Merge(s.Verdict, Inconclusive)
	s.Reasons = append(s.Reasons, fmt.Sprintf("%d of %d regression tests did not run or proved nothing, such as %s: %s",
		len(missing), len(s.Regressions), missing[0].Reproducer, missing[0].Reason))
}

// addRepetitions completes a summary. A replay only asks whether one failure is fixed, so the answer is its verdict.
func addRepetitions(s *Summary, facts CampaignInfo, hasDiskFaults bool) {
	s.Replay = facts.Replay
	s.Regressions = facts.Regressions
	s.Program = facts.Program
	requireRegressions(s)
	for i, f := range s.Failures {
		for _, stored := range facts.Reproduced {
			if stored.Known != f.Known || !stored.ID().Is(f.ID(), failure.Overlapping) {
				continue
			}
			s.Failures[i].Reproducer = stored.Reproducer
			s.Failures[i].Needs = stored.Needs
			if stored.Scope == f.Scope { // a failure without a request overlaps those at each request
				break
			}
		}
	}
	if s.Replay == nil {
		return
	}
	s.Search = nil
	if s.Verdict == Fail {
		return
	}
	if doubt := s.LossControl.doubtAboutFix(hasDiskFaults); doubt != "" && s.Replay.Outcome == Fixed {
		s.Replay = new(*s.Replay)
		s.Replay.Outcome = Unproven
		s.Replay.Reason = "no cycle failed, but " + doubt
	}
	s.Notes = nil // they are about guarantees that a whole campaign should test
	s.NotesByKind = nil
	if s.Replay.Outcome == Fixed || s.Replay.Outcome == Unchanged {
		s.Verdict = Pass
		s.Reasons = []string{}
		return
	}
	s.Verdict = Merge(s.Verdict, Inconclusive)
	s.Reasons = []string{s.Replay.Reason}
	if s.Stopped != "" {
		s.Reasons = append(s.Reasons, "the replay ended early: "+s.Stopped)
	}
}
