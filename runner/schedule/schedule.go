// Package schedule combines the faults of one cycle.
package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/each"
)

// Schedule lists the faults of one cycle. Its text is a fault, or several joined by words:
//
//	partition(for=2s) and latency           both at the same time
//	partition then kill                     the second one after the nodes agree again
//	partition then at once kill             the second one as soon as the first one is healed
//	partition then kill with(writes=2000)   with other settings than those of the campaign
//	partition and after 1s kill(down=2s)    the second one after a delay, or on an event: see Start
//	none                                    the control: the workload and its checkers without a fault
type Schedule struct {
	Name   string // the names of the faults, joined by "+"
	Text   string // as the user wrote it
	Rounds []Round
	Options
}

// Round is a part of a schedule. Its faults are active at the same time.
type Round struct {
	Faults []fault.Fault
	Starts []Start // by position; may be shorter
	AtOnce bool    // it begins as soon as the faults of the round before are healed, while nodes still catch up
}

// Written returns the faults with only those parameters that Text states.
func (s Schedule) Written() []faultexpr.Fault { return faultexpr.Split(s.Text).Faults() }

// Parse parses a schedule of faults of the kinds. Its errors are those of fault.Parse and *fault.ScheduleError.
func Parse(kinds []fault.Kind, text string) (Schedule, error) {
	s := Schedule{Text: text, Rounds: []Round{{}}}
	var errs []error
	parts := faultexpr.Split(text)
	for i, part := range parts {
		isLast := i == len(parts)-1
		if part.Connector == faultexpr.With {
			options, err := parseOptions(part.Text)
			if _, isUnknown := errors.AsType[*fault.UnknownFaultError](err); isUnknown {
				err = s.problem(`"with" takes settings, as in with(writes=200): join faults with "and"`)
			}
			s.Options, errs = options, append(errs, err)
			if !isLast {
				errs = append(errs, s.problem("settings must come last"))
			}
			break
		}
		if part.Connector == faultexpr.Then || part.Connector == faultexpr.ThenAtOnce {
			s.Rounds = append(s.Rounds, Round{AtOnce: part.Connector == faultexpr.ThenAtOnce})
		}
		isLastFault := isLast || parts[i+1].Connector == faultexpr.With
		if !part.IsControl() {
			errs = append(errs, s.add(kinds, part))
		} else if i > 0 || !isLastFault {
			errs = append(errs, s.problem(faultexpr.Control+" stands for no fault, and cannot be combined with others"))
		}
	}
	if err := errors.Join(append(errs, s.checkConflicts(anySize), s.checkEvents())...); err != nil {
		return Schedule{}, err
	}
	names := each.Map(s.Faults(), func(f fault.Fault) string { return f.Name })
	if s.IsTimed() { // it may have hundreds of faults, and the name is a part of file names
		names = firstDistinct(names)
	}
	s.Name = cmp.Or(strings.Join(names, "+"), faultexpr.Control)
	return s, nil
}

// maxName bounds the name of a timed schedule, in bytes.
const maxName = 100

func firstDistinct(names []string) (distinct []string) {
	for _, name := range names {
		if !slices.Contains(distinct, name) && len(strings.Join(distinct, "+"))+len(name) < maxName {
			distinct = append(distinct, name)
		}
	}
	return distinct
}

// add adds a fault to the last round.
func (s *Schedule) add(kinds []fault.Kind, part faultexpr.Part) error {
	start, err := parseStart(part)
	if err != nil {
		return s.problem(err.Error())
	}
	f, err := fault.Parse(kinds, part.Text)
	if unknown, ok := errors.AsType[*fault.UnknownFaultError](err); ok && unknown.Name == attach.DeletePod {
		return s.problem(unknown.Name + " needs a description with attach.kubernetes: use kill or stop for other nodes")
	}
	if err == nil {
		last := &s.Rounds[len(s.Rounds)-1]
		last.Faults, last.Starts = append(last.Faults, f), append(last.Starts, start)
	}
	return err
}

func (s Schedule) problem(text string) error {
	return &fault.ScheduleError{Schedule: s.Text, Problem: text}
}

// IsControl reports whether the schedule is "none": one round without a fault.
func (s Schedule) IsControl() bool { return len(s.Rounds) == 1 && len(s.Rounds[0].Faults) == 0 }

// String returns the schedule with every parameter, in the syntax that Parse reads.
func (s Schedule) String() string { return s.format(fault.Fault.String) }

// Brief is String without the parameters that have their defaults.
func (s Schedule) Brief() string { return s.format(fault.Fault.Brief) }

func (s Schedule) format(text func(fault.Fault) string) string {
	var b strings.Builder
	if s.IsControl() {
		b.WriteString(faultexpr.Control)
	}
	for i, r := range s.Rounds {
		switch {
		case i > 0 && r.AtOnce:
			b.WriteString(" " + faultexpr.ThenAtOnce + " ")
		case i > 0:
			b.WriteString(" " + faultexpr.Then + " ")
		}
		for j, f := range r.Faults {
			if j > 0 {
				b.WriteString(" " + faultexpr.And + " ")
			}
			for _, w := range r.Start(j) {
				b.WriteString(w.String() + " ")
			}
			b.WriteString(text(f))
		}
	}
	if options := s.Options.String(); options != "" {
		b.WriteString(" " + options)
	}
	return b.String()
}

// Faults returns all faults in order.
func (s Schedule) Faults() []fault.Fault {
	var all []fault.Fault
	for _, r := range s.Rounds {
		all = append(all, r.Faults...)
	}
	return all
}

// CheckNodes returns a *ParameterError for each fault that names nodes that a cluster of this size does not have.
func (s Schedule) CheckNodes(nodes int) error {
	err := errors.Join(each.Map(s.Faults(), func(f fault.Fault) error { return f.CheckNodes(nodes) })...)
	if err == nil && nodes > 0 && nodes < anySize {
		err = cmp.Or(s.checkCrashPoints(nodes), s.checkConflicts(nodes))
	}
	return err
}

// CheckQuorum returns a *ScheduleError if nodes lose as many disks, before they agree again, as an acknowledged write has copies.
func (s Schedule) CheckQuorum(quorum int) error {
	lost := 0
	for _, r := range s.Rounds {
		if !r.AtOnce {
			lost = 0
		}
		for _, f := range r.Faults {
			lost += f.DisksLost(quorum)
		}
		if lost >= quorum {
			return s.problem(fmt.Sprintf("it loses as many disks at once (%d) as an acknowledged write has copies (%d), or more", lost, quorum))
		}
	}
	return nil
}

// Preflight returns an *UnsupportedError for each fault that this host cannot inject.
func (s Schedule) Preflight(ctx context.Context, host lab.Host) error {
	return errors.Join(each.Map(s.Faults(), func(f fault.Fault) error { return f.Preflight(ctx, host) })...)
}

// Janitors returns the names of the programs that clean up after the faults, each once.
func (s Schedule) Janitors() []string {
	var names []string
	for _, f := range s.Faults() {
		if name := f.Spec.Needs.Janitor; name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// LongestFault returns how long the longest fault lasts.
func (s Schedule) LongestFault() time.Duration {
	longest := time.Duration(0)
	for _, f := range s.Faults() {
		longest = max(longest, f.Duration)
	}
	return longest
}

// Coverage returns which requests the faults together must affect.
func (s Schedule) Coverage() fault.Coverage {
	var c fault.Coverage
	for _, f := range s.Faults() {
		one := cmp.Or(f.Spec.Coverage, fault.Coverage{Overlap: true})
		c.MidWrite, c.Contained, c.Overlap = c.MidWrite || one.MidWrite, c.Contained || one.Contained, c.Overlap || one.Overlap
	}
	return c
}
