// Package problem groups the failures of a campaign for display. One bug often has several failures: it shows at a kill and at a power
// cut, and breaks several invariants.
package problem

import (
	"cmp"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/harshness"
)

// Problem is a group of failures that one fix is likely to end.
type Problem struct {
	Title    string                 // may have control characters; it lacks the Interruption
	Faults   []string               // as in metrics.Attribution.Names
	IsShown  bool                   // as in metrics.Attribution
	Failures []metrics.Failure      // the first is the example
	Entries  []metrics.KnownFailure // that accept it

	Interruption *metrics.Interruption // of the example; may be nil
	Role         string                // as in metrics.Scope
}

// List returns the problems that fail a campaign, with the mildest fault first.
//
// It first folds each failure under the same one at a milder fault. Then it joins what the same faults have broken in one cycle. If a kill
// loses notes, and a power cut loses notes, orders and users, that gives two problems: the notes, and the orders with the users.
func List(s metrics.Summary) []Problem {
	var groups [][]metrics.Failure
	for _, f := range s.Failures {
		if f.Verdict == metrics.Fail && !f.Known {
			groups = append(groups, []metrics.Failure{Smallest(f)})
		}
	}
	slices.SortStableFunc(groups, func(a, b []metrics.Failure) int { return compareCauses(a[0].Cause, b[0].Cause) })
	groups = joinWider(merge(groups, isRepeatedBy))
	groups = merge(groups, areBrokenTogether)
	groups = merge(groups, shareHint)
	var problems []Problem
	for _, group := range groups {
		cause := group[0].Cause
		if cause.Names == nil { // a stored diagnosis may lack them
			cause.Names = cause.Faults
		}
		problems = append(problems, Problem{
			Title: titleOf(group), Faults: cause.Names, IsShown: cause.Shown, Failures: group, Entries: entriesOf(group),
			Interruption: group[0].Interruption, Role: group[0].Role,
		})
	}
	return problems
}

// Smallest returns a failure with the evidence of its trial, if it has one, so that the evidence has the faults that the heading names.
func Smallest(f metrics.Failure) metrics.Failure {
	if f.Trial == nil {
		return f
	}
	f.Reason = cmp.Or(f.Trial.Reason, f.Reason)
	f.Following = f.Trial.Following
	f.Loss = f.Trial.Loss
	f.Stall = f.Trial.Stall
	f.PowerCut = f.Trial.PowerCut
	f.Keys = nil
	f.Key = ""
	return f
}

// String returns the line of a problem in all reports. It may have control characters.
func (p Problem) String() string {
	if p.Interruption != nil {
		return p.Title + " " + p.Interruption.String()
	}
	if faults := p.DescribeFaults(); faults != "" {
		return p.Title + ", " + faults
	}
	return p.Title
}

// DescribeFaults returns a text such as "after kill". It names no cause that has not been shown.
func (p Problem) DescribeFaults() string {
	const most = 3
	switch {
	case p.Interruption != nil:
		return ""
	case p.IsShown && p.Role != "":
		return "after " + strings.Join(p.Faults, " + ") + " of " + p.Role
	case len(p.Faults) == 0 && p.IsShown:
		return "without any fault"
	case len(p.Faults) == 0:
		return ""
	case p.IsShown:
		return "after " + strings.Join(p.Faults, " + ")
	case len(p.Faults) == 1:
		return "after " + p.Faults[0] + " on a reused cluster"
	case len(p.Faults) > most:
		return "in a chain of faults, cause unknown"
	}
	return "in a chain of " + strings.Join(p.Faults, ", ")
}

// OtherRequests returns the guilty requests besides that of the example.
func (p Problem) OtherRequests() (requests []string) {
	for _, f := range p.Failures[1:] {
		if f.Request != "" && f.Request != p.Failures[0].Request {
			requests = each.AppendNew(requests, string(f.Request))
		}
	}
	return requests
}

func compareCauses(a, b metrics.Attribution) int {
	return cmp.Or(cmp.Compare(a.Harshness, b.Harshness), cmp.Compare(len(a.Faults), len(b.Faults)))
}

// merge appends each group to the first earlier one to whose example its own belongs.
func merge(groups [][]metrics.Failure, belong func(earlier, later metrics.Failure) bool) (merged [][]metrics.Failure) {
	for _, group := range groups {
		if i := slices.IndexFunc(merged, func(earlier []metrics.Failure) bool { return belong(earlier[0], group[0]) }); i >= 0 {
			merged[i] = append(merged[i], group...)
		} else {
			merged = append(merged, group)
		}
	}
	return merged
}

// isRepeatedBy reports whether a failure would also appear at the faults of a harsher one.
func isRepeatedBy(mild, harsh metrics.Failure) bool {
	if isSameCrash(mild, harsh) {
		return true
	}
	relation := mild.ID().Compare(harsh.ID())
	needsNoFault := mild.Cause.Shown && len(mild.Cause.Faults) == 0
	switch {
	case mild.Signature == "" || relation.Has(failure.OtherSignature):
		return false
	case mild.Checker == metrics.DuplicatesCheck:
		return true
	case needsNoFault && harsh.Request != "" && !relation.Has(failure.OtherOperation):
		return true
	case mild.Request != "" || harsh.Request != "": // one handler of errors usually covers a write and its commit
		return mild.Request == harsh.Request || mild.Request.Commits(harsh.Request) || harsh.Request.Commits(mild.Request)
	case relation.Has(failure.OtherRole):
		return false
	case harsh.Role != "" && needsNoFault:
		return true
	case mild.Operation != harsh.Operation:
		return slices.Equal(mild.Cause.Faults, harsh.Cause.Faults) || !harsh.Cause.Shown || !mild.Cause.Shown
	case relation.Has(failure.OtherWrites):
		return slices.Equal(mild.Cause.Faults, harsh.Cause.Faults) || !harsh.Cause.Shown
	case harsh.Cause.Disk == failure.FaultyDisk && len(harsh.Cause.Faults) == 1 && happensAtKill(mild):
		return true // a node may exit at a disk error, and no trial has compared that with a kill
	case harsh.Cause.Mildest:
		return harsh.Cause.Disk == mild.Cause.Disk
	}
	return !harsh.Cause.Shown || mild.Cause.Harshness > int(harshness.Running)
}

// isSameCrash reports whether two crashes are at one request, whatever their messages. With an own function, they may also be at
// different requests of a link, and one of them may lack its request.
func isSameCrash(a, b metrics.Failure) bool {
	if !a.Signature.IsCrash() || a.Signature.WithAnyMessage() != b.Signature.WithAnyMessage() || a.Request == "" && b.Request == "" {
		return false
	}
	return a.Request == b.Request || a.Signature.HasFrame() && (a.Request == "" || a.Request.WholeLink().Overlaps(b.Request))
}

// joinWider joins the failures that share an entry: they happen at so many requests that their link or their operation is to blame.
func joinWider(groups [][]metrics.Failure) [][]metrics.Failure {
	entries := entriesOf(slices.Concat(groups...))
	return merge(groups, func(a, b metrics.Failure) bool {
		return a.Request != "" && slices.ContainsFunc(entries, func(k metrics.KnownFailure) bool {
			accepts := func(f metrics.Failure) bool {
				return k.Signature == f.Signature.WithAnyMessage() && k.ID().Is(f.ID(), failure.Covering)
			}
			isTraced := b.Request != "" || k.Request == failure.AnyRequest && mayBeAt(b, a.Scope)
			return k.Request != "" && isTraced && accepts(a) && accepts(b)
		})
	})
}

// mayBeAt reports whether a guilty request is a candidate of a failure that has lost no data. Suppose that an operation breaks a sum
// wherever it is interrupted. A power cut of its database then breaks that sum too, even if no trial has had the time to show it.
func mayBeAt(f metrics.Failure, guilty failure.Scope) bool {
	return f.Disk == "" && slices.ContainsFunc(f.Candidates, func(c metrics.Candidates) bool {
		return cmp.Or(c.Operation, guilty.Operation) == guilty.Operation && slices.Contains(c.Requests, string(guilty.Request))
	})
}

func happensAtKill(f metrics.Failure) bool {
	kill := []string{harshness.Kill.Ending()}
	return slices.ContainsFunc(f.Entries, func(k metrics.KnownFailure) bool { return slices.Equal(k.Faults, kill) })
}

func areBrokenTogether(a, b metrics.Failure) bool {
	isOfOneKind := isInvariant(a) && isInvariant(b) || a.Operation != "" && b.Operation != "" && a.Checker == b.Checker
	shareCycle := slices.Contains(a.Alongside, b.Signature) || slices.Contains(b.Alongside, a.Signature)
	if a.Request != "" || b.Request != "" {
		return isOfOneKind && shareCycle && a.Request == b.Request
	}
	return isOfOneKind && shareCycle && slices.Equal(a.Cause.Faults, b.Cause.Faults) && !a.ID().Compare(b.ID()).Has(failure.OtherRole)
}

// shareHint reports whether one statement would explain two failures, such as the refusals after a failed write and after a failed sync.
func shareHint(a, b metrics.Failure) bool {
	return a.Hint != "" && a.Hint == b.Hint && a.Checker == b.Checker && a.Request == b.Request
}

func isInvariant(f metrics.Failure) bool { return f.Signature == failure.OfInvariant(f.Checker) }

// titleOf returns the title of a group of failures. It does not mention the disk, which DescribeFaults does.
func titleOf(group []metrics.Failure) string {
	first := group[0]
	var invariants, operations []string
	for _, f := range group {
		if isInvariant(f) && !slices.Contains(invariants, f.Checker) {
			invariants = append(invariants, f.Checker)
		}
		if f.Operation != "" && first.Operation != "" && !slices.Contains(operations, f.Operation) {
			operations = append(operations, f.Operation)
		}
	}
	if slices.Contains(operations, failure.AllOperations) {
		operations = nil
	}
	title := cmp.Or(plainTitle(first), first.Checker+" failed")
	switch {
	case len(invariants) < 2:
	case first.Interruption != nil && first.Interruption.Operation != "":
		title = failure.Operation(first.Interruption.Operation) + failure.Breaks + strings.Join(invariants, ", ")
	default:
		title = "The invariants " + strings.Join(invariants, ", ") + " are broken"
	}
	if i := slices.IndexFunc(group, func(f metrics.Failure) bool { return f.Stall != nil && len(f.Stall.Roles) > 0 }); i >= 0 {
		title = plainTitle(group[i])
	}
	return metrics.Scope{Writes: first.Writes, Operation: strings.Join(operations, ", ")}.Heading(title)
}

func plainTitle(f metrics.Failure) string {
	if f.Interruption == nil {
		return f.Title
	}
	return strings.TrimSuffix(f.Title, " "+f.Interruption.String())
}

func entriesOf(group []metrics.Failure) (entries []metrics.KnownFailure) {
	for _, f := range group {
		entries = append(entries, f.Entries...)
	}
	return entries
}
