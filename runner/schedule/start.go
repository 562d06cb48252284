package schedule

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
)

// Start lists what a fault waits for, one after the other, from the beginning of its round.
type Start []Wait

// Wait is a delay or an event.
type Wait struct {
	Delay     time.Duration
	Event     Event
	Pattern   *regexp.Regexp // of OnLog
	Operation string         // of OnOperation
}

// Event is something that a node or a client does.
type Event string

// The events.
const (
	OnLeader  Event = "leader"  // it becomes the leader
	OnRestart Event = "restart" // its process starts again
	OnIdle    Event = "idle"    // the burst of the round has been sent; see Options.Burst
	OnLog     Event = "log"     // it writes a line that matches

	// OnOperation makes all clients but one rest. That one repeats an operation until the faults of the round have ended.
	OnOperation Event = "operation"
)

// AnyOperation stands for a change that the workload draws.
const AnyOperation = "*"

const (
	maxDelay   = 10 * time.Minute
	maxPattern = 1000 // bytes
)

func parseStart(part faultexpr.Part) (Start, error) {
	var start Start
	for _, written := range part.Waits {
		w, err := parseWait(written)
		if err != nil {
			return nil, err
		}
		start = append(start, w)
	}
	if len(start) > 0 && part.Text == "" {
		return nil, fmt.Errorf("a fault must follow %q", start[len(start)-1])
	}
	return start, nil
}

func parseWait(written faultexpr.Wait) (Wait, error) {
	value := written.Value
	pattern := written.Pattern
	event := Event(value)
	switch {
	case written.IsDelay:
		delay, err := time.ParseDuration(value)
		if err != nil || delay < 0 || delay > maxDelay || pattern != "" {
			return Wait{}, fmt.Errorf("after %q: give a duration from 0s to 10m, as in after 500ms kill", value)
		}
		return Wait{Delay: delay}, nil
	case (event == OnLeader || event == OnRestart || event == OnIdle) && pattern == "":
		return Wait{Event: event}, nil
	case event == OnOperation && len(pattern) > len(`""`):
		name, err := strconv.Unquote(pattern)
		if err != nil {
			return Wait{}, fmt.Errorf("on operation %s: %w", pattern, err)
		}
		return Wait{Event: event, Operation: name}, nil
	case event != OnLog || pattern == "":
		return Wait{}, fmt.Errorf(`on %q: the events are leader, restart, idle, log "PATTERN" and operation "NAME"`, value)
	case len(pattern) > maxPattern:
		return Wait{}, fmt.Errorf("on log: the pattern has more than %d bytes", maxPattern)
	}
	unquoted, err := strconv.Unquote(pattern)
	if err != nil { // it has an escape of regular expressions, such as \d
		unquoted = pattern[1 : len(pattern)-1]
	}
	compiled, err := regexp.Compile(unquoted)
	if err != nil {
		return Wait{}, fmt.Errorf("on log: %w", err)
	}
	return Wait{Event: event, Pattern: compiled}, nil
}

func (w Wait) String() string {
	switch w.Event {
	case "":
		return "after " + w.Delay.String()
	case OnLog:
		return "on log " + strconv.Quote(w.Pattern.String())
	case OnOperation:
		return "on operation " + strconv.Quote(w.Operation)
	}
	return "on " + string(w.Event)
}

// Delay returns the sum of the delays.
func (s Start) Delay() (sum time.Duration) {
	for _, w := range s {
		sum += w.Delay
	}
	return sum
}

// Start returns the start of a fault by its position. Without one, it begins at a random write.
func (r Round) Start(position int) Start {
	if position < len(r.Starts) {
		return r.Starts[position]
	}
	return nil
}

// HasStarts reports whether a fault waits for a delay or an event.
func (s Schedule) HasStarts() bool {
	return slices.ContainsFunc(s.Rounds, func(r Round) bool {
		return slices.ContainsFunc(r.Starts, func(start Start) bool { return len(start) > 0 })
	})
}

// Operation returns the one that runs alone in a round, or "".
func (r Round) Operation() string {
	for _, w := range slices.Concat(r.Starts...) {
		if w.Event == OnOperation {
			return w.Operation
		}
	}
	return ""
}

func (s Schedule) checkEvents() error {
	for _, r := range s.Rounds {
		waits := slices.Concat(r.Starts...)
		isOtherOperation := func(w Wait) bool { return w.Event == OnOperation && w.Operation != r.Operation() }
		switch {
		case s.Burst == 0 && slices.Contains(waits, Wait{Event: OnIdle}):
			return s.problem("on idle waits for the end of a burst: add one, as in with(burst=500)")
		case s.Burst == 0 && r.Operation() != "":
			return s.problem("on operation needs clients that can rest: add with(burst=1)")
		case slices.ContainsFunc(waits, isOtherOperation):
			return s.problem(`only one operation runs in a round: join its faults with "then"`)
		}
	}
	return nil
}

// IsTimed reports whether the clients run until the end of each round, and not for a number of operations.
func (s Schedule) IsTimed() bool {
	return s.Load > 0 || s.Burst > 0 || s.HasStarts() || slices.ContainsFunc(s.Faults(), func(f fault.Fault) bool { return f.Down > 0 })
}

// Length returns how long a round takes if no fault has to wait for an event or a node.
func (s Schedule) Length(round int) time.Duration {
	length, r := s.Load, s.Rounds[round]
	for i, f := range r.Faults {
		length = max(length, r.Start(i).Delay()+f.Duration+f.Down)
	}
	return length
}
