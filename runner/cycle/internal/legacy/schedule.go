// Package legacy converts the types of released packages into those of internal/runner.
package legacy

import (
	"cmp"
	"context"
	"strings"

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/schedule"
)

// Schedule converts a schedule, which may be built by hand. Its Text is the parsed one, unless the schedule was changed since.
func Schedule(s faults.Schedule) schedule.Schedule {
	converted := schedule.Schedule{Options: schedule.Options(s.Options)}
	var names []string
	for _, r := range s.Rounds {
		round := schedule.Round{AtOnce: r.AtOnce}
		for _, f := range r.Faults {
			one := Fault(f)
			round.Faults, names = append(round.Faults, one), append(names, one.Name)
		}
		converted.Rounds = append(converted.Rounds, round)
	}
	converted.Name, converted.Text = cmp.Or(s.Name, strings.Join(names, "+")), converted.String()
	text, _ := s.MarshalText() // it cannot fail
	if parsed, err := faults.ParseSchedule(string(text)); err == nil && parsed.String() == converted.Text {
		converted.Text = string(text)
	}
	return converted
}

// Fault converts a fault, whose injector may be written by hand.
func Fault(f faults.Fault) fault.Fault {
	var converted fault.Fault
	switch injector := f.Injector.(type) {
	case nil: // Inject reports it
	case interface{ Builtin() fault.Fault }:
		converted = injector.Builtin()
	default:
		converted = fault.Fault{Spec: injector.Spec(), Text: injector.String(), Duration: injector.Duration(), Injector: handWritten{injector}}
	}
	converted.Name = cmp.Or(f.Name, converted.Spec.Name)
	return converted
}

// handWritten is a fault.Injector with all optional methods that a faults.Injector may have.
type handWritten struct{ faults.Injector }

// Prepare implements fault.Preparer.
func (h handWritten) Prepare(ctx context.Context, s fault.Setup) (fault.Injector, error) {
	prepared, err := faults.Fault{Injector: h.Injector}.Prepare(ctx, s)
	return prepared.Injector, err
}

// CheckNodes implements fault.NodeChecker.
func (h handWritten) CheckNodes(nodes int) error {
	if c, ok := h.Injector.(fault.NodeChecker); ok {
		return c.CheckNodes(nodes)
	}
	return nil
}

// DisksLost implements fault.DiskLoser.
func (h handWritten) DisksLost(quorum int) int {
	if l, ok := h.Injector.(fault.DiskLoser); ok {
		return l.DisksLost(quorum)
	}
	return 0
}
