package fault

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"chaosctl/internal/input/faultexpr"
)

// ErrNodeExited reports that a node ended before or during a fault, and not because of it.
var ErrNodeExited = errors.New("the node's process ended on its own")

// NoTargetError reports that a fault found nothing to hit at this moment. The fault can be
// injected again.
type NoTargetError struct {
	Fault  string
	Reason string
}

func (n *NoTargetError) Error() string {
	return fmt.Sprintf("fault %s had no target: %s", n.Fault, n.Reason)
}

// UnhealedError reports that a fault may still be active.
type UnhealedError struct {
	Fault  string
	Nodes  []int  // the nodes that may still be affected
	Remedy string // how to heal by hand, with process ids of the host; may be empty
	Err    error  // why healing is not confirmed
	Cause  error  // why the injection failed; nil if only Heal failed
}

func (u *UnhealedError) Error() string {
	text := fmt.Sprintf("fault %s may still be active on nodes %v: %v", u.Fault, u.Nodes, u.Err)
	if u.Cause != nil {
		text += fmt.Sprintf(" (the injection failed before: %v)", u.Cause)
	}
	if u.Remedy != "" {
		text += "; " + u.Remedy
	}
	return text
}

func (u *UnhealedError) Unwrap() []error {
	if u.Cause == nil {
		return []error{u.Err}
	}
	return []error{u.Err, u.Cause}
}

// UnsupportedError reports that this host cannot inject a fault.
type UnsupportedError struct {
	Fault  string
	Reason string // what is missing
	Remedy string // what helps; may be empty
}

func (u *UnsupportedError) Error() string {
	text := fmt.Sprintf("cannot inject fault %s: %s", u.Fault, u.Reason)
	if u.Remedy != "" {
		text += "; " + u.Remedy
	}
	return text
}

// SyntaxError reports where the text of a fault is malformed.
type SyntaxError struct {
	Text   string
	Offset int    // in bytes, from 0
	Want   string // what is expected there
}

func (s *SyntaxError) Error() string {
	hint := "write name or name(key=value,key=value)"
	switch before, after := s.Text[:min(s.Offset, len(s.Text))], s.Text[min(s.Offset, len(s.Text)):]; {
	case strings.HasPrefix(after, ",") && !strings.Contains(before, "(") || strings.HasSuffix(before, ")") && strings.HasPrefix(after, ","):
		hint = `repeat --fault for several faults, or join them with "and" or "then"`
	case regexp.MustCompile(`=\s*[0-9.]+\s+$`).MatchString(before) && regexp.MustCompile(`^(ms|s|m|h)\b`).MatchString(after):
		hint = "write a duration without a space, as in 2s"
	case regexp.MustCompile(`=\s*[0-9.]+\s+$`).MatchString(before) && regexp.MustCompile(`^[A-Za-z%/]+\s*[,)]`).MatchString(after):
		hint = "write the unit without a space, as in 64kbit or 64MiB"
	case regexp.MustCompile(`=[^=,]*\d,\s*\d[^=,]*$`).MatchString(before):
		hint = "a comma begins the next parameter: join ports or nodes with +, as in 80+443, and write a fraction as 1.5"
	}
	return fmt.Sprintf("fault %q: expected %s at offset %d: %s", s.Text, s.Want, s.Offset, hint)
}

// UnknownFaultError reports the name of a fault that does not exist.
type UnknownFaultError struct {
	Name    string
	Nearest []string // similar names, the most similar first; may be empty
	Known   []string // every accepted name, sorted
}

func (u *UnknownFaultError) Error() string {
	if len(u.Nearest) > 0 {
		return fmt.Sprintf("unknown fault %q: did you mean %s?", u.Name, strings.Join(u.Nearest, " or "))
	}
	return fmt.Sprintf("unknown fault %q: the faults are %s", u.Name, strings.Join(u.Known, ", "))
}

// ParameterError reports an invalid parameter of a fault.
type ParameterError struct {
	Fault     string
	Parameter string
	Value     string
	Problem   string
	Range     string   // accepted values; empty if there is no such parameter
	Accepted  []string // the parameters of the fault
}

func (e *ParameterError) Error() string {
	subject := "fault " + e.Fault
	if e.Fault == "with" {
		subject = "settings of a schedule"
	}
	if e.Range != "" {
		return fmt.Sprintf("%s: %s=%s %s: give %s", subject, e.Parameter, faultexpr.Quote(e.Value), e.Problem, e.Range)
	}
	accepted := "no parameters"
	if len(e.Accepted) > 0 {
		accepted = strings.Join(e.Accepted, ", ")
	}
	return fmt.Sprintf("%s: parameter %q %s: it takes %s", subject, e.Parameter, e.Problem, accepted)
}

// ScheduleError reports faults that cannot be combined.
type ScheduleError struct{ Schedule, Problem string }

func (e *ScheduleError) Error() string { return fmt.Sprintf("schedule %q: %s", e.Schedule, e.Problem) }
