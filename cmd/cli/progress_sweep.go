package cli

import (
	"fmt"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/event"
)

// sweepProgress follows the rounds in which a search gives one operation a fault. The zero value is ready to use.
type sweepProgress struct {
	planned int
	begun   map[[2]string]bool // by operation and fault, because a round may be repeated
	last    *event.Event       // nil once its cycle has ended
}

func (s *sweepProgress) advance(e event.Event) {
	if s.begun == nil {
		s.begun = map[[2]string]bool{}
	}
	s.begun[[2]string{e.Message, e.FaultWindow.Fault}] = true
	s.last = &e
	s.planned = max(s.planned, e.Planned)
}

func (s *sweepProgress) add(r metrics.Record) {
	if s.last != nil && s.last.Cycle == r.Cycle {
		s.last = nil
	}
}

func (s *sweepProgress) isRunning() bool { return s.last != nil && s.planned > 0 }

// String returns a text such as "swept 34 %  order: lost response at INSERT INTO orders".
func (s *sweepProgress) String() string {
	f := faultexpr.Read(s.last.FaultWindow.Fault)
	text := fmt.Sprintf("swept %d %%  %s: %s", min(100, 100*len(s.begun)/s.planned), s.last.Message, reports.PlainFault(f.Kind))
	if f.Has("request") {
		text += " at " + f.Param("request")
	}
	return text
}
