package metrics

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Stall describes acknowledged work that was never done, or not in time. Its data may well exist.
type Stall struct {
	Roles []string `json:"roles,omitempty"` // that went quiet: those that neither serve nor hold data
	AtMS  float64  `json:"at_ms"`           // when the first undone operation was acknowledged
	Text  string   `json:"text"`
}

// stallOf returns nil unless the operations that an invariant misses are undone work. No crash can have taken an operation that began
// after the last one. So a service has gone quiet if it misses all of those.
func stallOf(m *model.Model, v history.Invariant, loss model.Loss) *Stall {
	quietFrom := time.Duration(0)
	for _, op := range loss.Kept {
		quietFrom = max(quietFrom, op.Invoked)
	}
	undone := slices.DeleteFunc(slices.Clone(loss.Lost), func(op *history.Operation) bool { return op.Invoked < quietFrom })
	workers := workerRoles(m.Roles)
	calmFrom := lastCrashOrFault(m, loss.Seen)
	isLasting := quietFrom <= calmFrom || len(undone) >= keptRun
	if isLasting && len(undone) > 0 && undone[len(undone)-1].Invoked > calmFrom {
		return &Stall{Roles: workers, AtMS: Milliseconds(undone[0].Returned), Text: fmt.Sprintf(
			"%s went quiet at %.3f: none of the %d operations %s since then was done",
			nameWorkers(workers), undone[0].Returned.Seconds(), len(undone), v.Each)}
	}
	if len(workers) == 0 || lastCrash(m, loss.Seen) > loss.Lost[0].Invoked || diskAfter(faultsDuring(m, 0, loss.Seen)...) == failure.FaultyDisk {
		return nil
	}
	return &Stall{AtMS: Milliseconds(loss.Lost[0].Returned), Text: fmt.Sprintf(
		"never done, or done wrongly: %s; no node with data has ended since", describeSpan(loss.Lost, loss.Kept))}
}

// lateWork returns nil unless the service is still doing the operations that an invariant misses. Their number has then fallen during
// the wait, and they include the newest one, which no crash can have taken.
func lateWork(m *model.Model, v history.Invariant, loss model.Loss) *Stall {
	broken, _ := v.Violation()
	earlier := model.MissingHalfway(m, v, *broken)
	last := loss.Lost[len(loss.Lost)-1]
	isOvertaken := slices.ContainsFunc(loss.Kept, func(op *history.Operation) bool { return op.Invoked > last.Returned })
	if earlier <= broken.Missing.Count || isOvertaken || last.Invoked < lastCrash(m, loss.Seen) {
		return nil
	}
	return &Stall{AtMS: Milliseconds(loss.Lost[0].Returned), Text: fmt.Sprintf(
		"late: %d operations %s are not done yet, down from %d halfway through the wait", broken.Missing.Count, v.Each, earlier)}
}

// lastCrash returns when a node with data last ended before a time, or 0.
func lastCrash(m *model.Model, before time.Duration) (last time.Duration) {
	for _, e := range m.Exits {
		if e.At < before && m.Roles.Of(e.Node).HoldsData {
			last = max(last, e.At)
		}
	}
	return last
}

// lastCrashOrFault is lastCrash, but also counts the faults.
func lastCrashOrFault(m *model.Model, before time.Duration) time.Duration {
	last := lastCrash(m, before)
	for _, w := range faultsDuring(m, 0, before) {
		last = max(last, w.InjectStarted, w.ActiveFrom, w.HealStarted)
	}
	return last
}

func workerRoles(roles history.Roles) (names []string) {
	for _, role := range roles {
		if !role.Serves && !role.HoldsData && !role.External {
			names = append(names, role.Name)
		}
	}
	return names
}

func nameWorkers(roles []string) string { return cmp.Or(strings.Join(roles, " or "), "the service") }

// describeStall dates a stall by the first wait that it has outlasted. The faults after that did not cause it.
func describeStall(m *model.Model, s *Symptom, v history.Invariant, stall *Stall) {
	s.Stall = stall
	if len(stall.Roles) > 0 {
		s.Title += ": " + nameWorkers(stall.Roles) + " went quiet"
	}
	if i := slices.IndexFunc(v.Evaluations, func(e history.Evaluation) bool { return e.IsBroken() && e.Waited > 0 }); i >= 0 {
		s.SeenMS = Milliseconds(v.Evaluations[i].Ended)
		s.Suspects = findSuspects(m, *s, nil)
	}
}

// pendingState matches a value by which a response says that its work is stored, and not yet done.
var pendingState = regexp.MustCompile(`(?i)(?:^|:\s*")(pending|queued|waiting|scheduled|running|processing|in[ _-]progress)(?:"|$)`)

// describePending turns a loss into undone work if the service still knows the operation. Its scope stays, which known entries name.
func describePending(s *Symptom, v history.Invariant, loss model.Loss) {
	broken, _ := v.Violation()
	if state := pendingState.FindStringSubmatch(broken.Detail); state != nil && s.Disk == failure.IntactDisk {
		s.Stall = &Stall{AtMS: s.Loss.AtMS, Text: fmt.Sprintf("never done: %s; the first is still %s", describeSpan(loss.Lost, loss.Kept), state[1])}
		s.Loss = nil
	}
}
