package runner

import (
	"context"
	"fmt"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
)

// isSearch reports whether a campaign writes its own schedules. Only then does its time limit end running cycles.
func (c Course) isSearch() bool {
	return c.Search != nil && c.Search.Replayed == nil && c.Repeat == nil
}

// withCutoff returns a context that ends with the margin of a search. A trial has a deadline of its own.
func (s Shard) withCutoff(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx) // cycles would take an exceeded deadline for a timeout of the service
	isOwn := s.Purpose == "" || s.Purpose == metrics.ForRegression
	if s.Campaign.isSearch() && isOwn && !s.Until.IsZero() {
		timer := time.AfterFunc(time.Until(s.Until)+s.margin(), cancel)
		context.AfterFunc(ctx, func() { timer.Stop() })
	}
	return ctx, cancel
}

// margin is whole for the tries without which there is no verdict. A sweep ends in time by itself, and then only reads its data back.
func (s Shard) margin() time.Duration {
	if s.SeedLoss || s.Purpose != "" || s.Sweep != nil {
		return cycle.Margin
	}
	return cycle.MarginOf(s.plan.Service.Roles, len(s.plan.Service.Operations) > 0, s.Campaign.MaxRecovery)
}

// lastStart returns the time after which neither a cycle nor a further round of the search begins. Silent faults need more time,
// and so may the control for losses.
func (s Shard) lastStart(number int) time.Time {
	if s.Generated == nil || s.Until.IsZero() {
		return s.Until
	}
	reserve := s.Reserves[number]
	if allowance := s.scheduleOf(number).Allowance; allowance > 0 && s.Campaign.isSearch() && s.Purpose == "" {
		reserve = max(reserve, cycle.Reserve(s.Campaign.MaxRecovery+allowance, s.margin()))
	}
	return s.Until.Add(-reserve)
}

// cutoff judges the cycles that the end of a search has interrupted. They get no record.
//
// On a slow host, a cycle of a correct service is often cut off, and that must not change the verdict. But a stuck service gets cut off
// too. The finished cycles tell the two apart: if none took over 12 s, then one that still waits 40 s after its last fault is suspect.
type cutoff struct {
	interrupted []metrics.Record
	longest     time.Duration // of the finished cycles
	soldOut     []string      // the operations that the service also refuses without faults
}

func (c *cutoff) addFinished(r metrics.Record) {
	c.longest = max(c.longest, lengthOf(r))
	for _, refusal := range refusalsOf(r) {
		if refusal.Cause == history.RefusedByLoad && !slices.Contains(c.soldOut, refusal.Operation) {
			c.soldOut = append(c.soldOut, refusal.Operation)
		}
	}
}

func (c *cutoff) unconfirmed() (all []metrics.Unconfirmed) {
	for _, r := range c.interrupted {
		reason, isSuspect := c.explain(r)
		all = append(all, metrics.Unconfirmed{Cycle: r.Cycle, Schedule: r.FaultSpec, Reason: reason, Suspect: isSuspect})
	}
	return all
}

func (c *cutoff) explain(r metrics.Record) (reason string, isSuspect bool) {
	if r.UnconfirmedFailure != "" {
		return "during the control for its failure: " + r.UnconfirmedFailure, true
	}
	for _, refusal := range refusalsOf(r) {
		if refusal.Cause == history.RefusedUnknown && !slices.Contains(c.soldOut, refusal.Operation) {
			return "while the service refused the operation " + refusal.Operation, true
		}
	}
	if len(r.FaultWindows) == 0 {
		return "before its first fault", false
	}
	if r.Sweep != nil && !r.Sweep.IsExtra { // Its open suspects are lost with its record.
		return "before the sweep had its verdict", true
	}
	var lastFault time.Duration
	for _, w := range r.FaultWindows {
		lastFault = max(lastFault, w.InjectStarted, w.Healed)
	}
	waited := lengthOf(r) - lastFault
	reason = fmt.Sprintf("while it waited for the service or read its data back, %v after its last fault", waited.Round(time.Second))
	return reason, waited > max(c.longest, cycle.Margin)
}

func lengthOf(r metrics.Record) time.Duration {
	return time.Duration(r.DurationMS * float64(time.Millisecond))
}

func refusalsOf(r metrics.Record) []history.Refusal {
	if r.Liveness == nil {
		return nil
	}
	return r.Liveness.Refusals
}
