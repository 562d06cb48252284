package sweep

import (
	"context"
	"slices"
)

// delaysKill reports whether a plan is a kill that must wait for the verdict on an earlier try. The restart could repair that, or end the
// work that the process still owes it. The repeat of a kill waits only for other faults, and so ages beside its suspect.
func (s *stage) delaysKill(ctx context.Context, p *plan) bool {
	return EndsCaller(p.Fault) && slices.ContainsFunc(s.unjudged, func(t *try) bool {
		if p.original != nil && EndsCaller(t.plan.Fault) {
			return false
		}
		differences := s.examine(ctx, t, true)
		return s.fails(differences) && s.needsProof(t, differences)
	})
}

// restartCaller follows the kill of some tries, and reports whether the stage goes on. Each try that still differs gets the whole recovery
// limit again, because the timers of the node begin anew.
func (s *stage) restartCaller(ctx context.Context, tries []*try) bool {
	if _, isCrash := s.FindExit(); isCrash {
		return !s.handleExit(ctx)
	}
	if !s.Restart(ctx) {
		s.result.HasEnded = true
		return false
	}
	s.collect(ctx, nil)
	for _, t := range tries {
		t.ended = s.Elapsed()
	}
	for _, t := range s.unjudged {
		if !slices.Contains(tries, t) && s.fails(s.examine(ctx, t, true)) {
			t.verdict.notBefore = s.Elapsed() + s.Limit
		}
	}
	return true
}
