// Package reproducer describes how to make a failure happen again. It derives a case from a failed cycle, and reads and writes the
// file that holds one.
package reproducer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/cycle"
	"chaosctl/runner/repeat"
	"chaosctl/runner/schedule"
)

// Case is a schedule with the settings that decide the size of its cycles. Cases share their slices, so change a Clone.
type Case struct {
	Nodes, Quorum   int
	Writes, Clients int
	Burst           int
	Workload        string
	Watch, Load     time.Duration
	CrashPoints     time.Duration
	Record          time.Duration
	IncludeStart    bool
	Errors          bool
	Allowance, Work time.Duration
	Rounds          []schedule.Round // none is empty, and each has a start for every fault

	// Before are the cycles that the cluster needs first. Their own Nodes, Quorum and Before are ignored.
	Before []Case
}

// NewCase returns the case of a schedule in a campaign with some settings.
func NewCase(s schedule.Schedule, campaign cycle.Settings) Case {
	own := campaign.With(s.Options)
	return Case{
		Nodes: own.Nodes, Quorum: own.Quorum,
		Writes: own.Writes, Clients: min(own.Concurrency, own.Writes), Workload: own.Workload,
		Watch: s.Watch, Load: s.Load, Allowance: s.Allowance, Work: s.Work, Burst: s.Burst, Rounds: s.Rounds,
		CrashPoints: s.CrashPoints, Record: s.Record, IncludeStart: s.IncludeStart, Errors: s.Errors,
	}.Clone()
}

// Clone returns a case whose faults and starts can be changed.
func (c Case) Clone() Case { return c.Keeping(func(int) bool { return true }) }

// Keeping returns a clone with the faults at some positions.
func (c Case) Keeping(keep func(position int) bool) Case {
	var rounds []schedule.Round
	position := 0
	for _, r := range c.Rounds {
		kept := schedule.Round{AtOnce: r.AtOnce && len(rounds) > 0}
		for i, f := range r.Faults {
			if keep(position) {
				kept.Faults = append(kept.Faults, f)
				kept.Starts = append(kept.Starts, slices.Clone(r.Start(i)))
			}
			position++
		}
		if len(kept.Faults) > 0 {
			rounds = append(rounds, kept)
		}
	}
	c.Rounds = rounds
	return c
}

// Replacing returns a clone in which a function has replaced each fault.
func (c Case) Replacing(replace func(position int, f fault.Fault) fault.Fault) Case {
	c = c.Clone()
	position := 0
	for _, r := range c.Rounds {
		for i, f := range r.Faults {
			r.Faults[i] = replace(position, f)
			position++
		}
	}
	return c
}

// Schedule returns the schedule without the settings that flags can express.
func (c Case) Schedule() schedule.Schedule {
	s := schedule.Schedule{Rounds: c.Rounds, Options: schedule.Options{
		Watch: c.Watch, Load: c.Load, Allowance: c.Allowance, Work: c.Work, Burst: c.Burst,
		CrashPoints: c.CrashPoints, Record: c.Record, IncludeStart: c.IncludeStart, Errors: c.Errors,
	}}
	if len(s.Rounds) == 0 {
		s.Rounds = []schedule.Round{{}}
	}
	return s
}

// Faults returns all faults in order.
func (c Case) Faults() []fault.Fault { return c.Schedule().Faults() }

func (c Case) String() string {
	text := fmt.Sprintf("schedule=%q nodes=%d writes=%d clients=%d", c.Schedule().Brief(), c.Nodes, c.Writes, c.Clients)
	if len(c.Before) > 0 {
		faults := 0
		for _, earlier := range c.Before {
			faults += len(earlier.Faults())
		}
		last := c.Before[len(c.Before)-1].Schedule().Brief()
		text += fmt.Sprintf(" cycles_before=%d faults_before=%d last_before=%q", len(c.Before), faults, last)
	}
	return text
}

// Key is equal for cases that run the same cycles.
func (c Case) Key() string { return strings.Join(c.Texts(cycle.Settings{}), "\n") }

// Settings returns those of a campaign with the size of the case.
func (c Case) Settings(s cycle.Settings) cycle.Settings {
	s.Nodes = c.Nodes
	s.Quorum = c.Quorum
	s.Writes = c.Writes
	s.Concurrency = c.Clients
	s.Workload = c.Workload
	return s
}

// Texts returns the schedules of one cluster, for a campaign with some settings. That of the case itself comes last.
func (c Case) Texts(campaign cycle.Settings) []string {
	var texts []string
	for _, one := range append(slices.Clone(c.Before), c) {
		s := one.Schedule()
		s.Nodes = unless(c.Nodes, campaign.Nodes)
		s.Quorum = unless(c.Quorum, campaign.With(s.Options).Quorum)
		s.Clients = unless(one.Clients, campaign.Concurrency)
		s.Workload = unless(one.Workload, campaign.Workload)
		if !s.IsTimed() || one.Writes > campaign.Writes { // in a timed schedule, the option would be an upper limit
			s.Writes = unless(one.Writes, campaign.Writes)
		}
		texts = append(texts, s.Brief())
	}
	return texts
}

// unless returns a value, or zero if it is the default.
func unless[T comparable](value, byDefault T) (zero T) {
	if value == byDefault {
		return zero
	}
	return value
}

// Task returns a task with the schedules of the case, for a campaign with some faults and settings.
func (c Case) Task(kinds []fault.Kind, campaign cycle.Settings) (repeat.Task, error) {
	var firstErr error
	complete := func(text string) string {
		parsed, err := schedule.Parse(kinds, text)
		firstErr = cmp.Or(firstErr, err)
		return parsed.String()
	}
	last := len(c.Before)
	ownText := func(one Case) string { return complete(one.Texts(campaign)[last]) }
	task := repeat.Task{Before: each.Map(c.Texts(campaign)[:last], complete), Schedule: ownText(c)}
	for _, group := range c.substitutes() {
		task.Substitutes = append(task.Substitutes, each.Map(group, ownText))
	}
	return task, firstErr
}

// stepper is an injector that aims at one step of a program, which a fix may remove.
type stepper interface {
	// OtherSteps returns the parameters that aim at the other steps on the same file, grouped by their kind.
	OtherSteps() [][]map[string]string
}

// substitutes returns the cases in which one fault, with its repetitions, aims at another step.
func (c Case) substitutes() [][]Case {
	var groups [][]Case
	seen := map[string]bool{}
	for _, aimed := range c.Faults() {
		s, hasSteps := aimed.Injector.(stepper)
		if !hasSteps || seen[aimed.Brief()] {
			continue
		}
		seen[aimed.Brief()] = true
		aimAt := func(step map[string]string) Case {
			return c.Replacing(func(_ int, f fault.Fault) fault.Fault {
				if f.Brief() == aimed.Brief() {
					return f.WithDrawn(step)
				}
				return f
			})
		}
		for _, steps := range s.OtherSteps() {
			groups = append(groups, each.Map(steps, aimAt))
		}
	}
	if group := c.atOtherRequests(); group != nil {
		groups = append(groups, group)
	}
	return groups
}

// WithParams returns a fault with other values of some parameters. It returns the fault itself if that refuses them. It ignores
// the names that the kind does not have, because a plug-in may report any choice as drawn.
func WithParams(f fault.Fault, params map[string]string) fault.Fault {
	changed, err := f.WithDrawn(params).With(nil)
	if err != nil {
		return f
	}
	return changed
}
