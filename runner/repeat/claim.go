package repeat

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

// Claim records the guarantees, operations and limits of a service at a failure. A fix must keep them all.
type Claim struct {
	// Guarantees has the broken one, and those without which the faults would excuse the failure.
	Guarantees  []string      `json:"guarantees,omitempty"   yaml:"guarantees,omitempty"`
	Operations  []string      `json:"operations,omitempty"   yaml:"operations,omitempty"`
	Copies      int           `json:"copies,omitempty"       yaml:"copies,omitempty"`       // of a loss
	MaxRecovery time.Duration `json:"max_recovery,omitempty" yaml:"max_recovery,omitempty"` // of an outage
	// RestartAfterDiskError is set if an outage has happened although the service had that permission.
	RestartAfterDiskError bool `json:"restart_after_disk_error,omitempty" yaml:"restart_after_disk_error,omitempty"`
}

// Guarantees that excuse the effects of faults if a service lacks them.
const (
	durable = "durable"
	synced  = "synced"
)

// ClaimOf returns the claim that a failure has broken, in a cycle with some copies and a recovery limit.
func ClaimOf(r metrics.Record, s metrics.Symptom, copies int, maxRecovery time.Duration) Claim {
	var c Claim
	for name, exercise := range r.Guarantees {
		isBroken := slices.ContainsFunc(r.Findings, func(f metrics.Finding) bool { return f.Checker == s.Checker && f.Guarantee == name })
		var excuses bool
		switch name {
		case durable:
			excuses = isLoss(s.Scope) || exercise == metrics.Exercised
		case synced:
			excuses = hasPowerCut(r)
		case "rejoins-after-data-loss":
			excuses = exercise == metrics.Exercised
		}
		if isBroken || excuses {
			c.Guarantees = append(c.Guarantees, name)
		}
	}
	slices.Sort(c.Guarantees)
	if isLoss(s.Scope) && copies > 1 {
		c.Copies = copies
	}
	if s.Checker == metrics.RecoveryTimeCheck {
		c.MaxRecovery = maxRecovery
	}
	served := livenessOf(r).Served
	switch own := slices.IndexFunc(served, func(name string) bool { return failure.Operation(name) == s.Operation }); {
	case s.Checker == metrics.RecoveryTimeCheck && own >= 0:
		c.Operations = []string{served[own]}
	case r.Family == history.Applications: // any of them may be the cause
		c.Operations = served
	}
	return c
}

// Weakening says how the settings of a replay promise less, or returns "".
func (c Claim) Weakening(copies int, maxRecovery time.Duration) string {
	switch {
	case copies < c.Copies:
		return fmt.Sprintf("the system guarantees less: it guaranteed %d copies, and now %d", c.Copies, copies)
	case c.MaxRecovery > 0 && (maxRecovery == 0 || maxRecovery > c.MaxRecovery):
		return fmt.Sprintf("the system guarantees less: it guaranteed to recover within %v", c.MaxRecovery)
	}
	return ""
}

// unmetPromise says why a passed cycle has not tested what the failure broke, or returns "".
func (t Task) unmetPromise(r metrics.Record, checker metrics.Finding) string {
	for _, name := range t.Claim.Guarantees {
		if r.Guarantees[name] == "" {
			return "the system guarantees less: it no longer guarantees " + name
		}
	}
	if t.Claim.MaxRecovery > 0 && !t.Claim.RestartAfterDiskError && slices.ContainsFunc(r.Excuses, awaitsRestart) {
		return "the system guarantees less: it now may refuse requests after a disk error"
	}
	isAboutData := isLoss(t.Scope) || checker.Guarantee == durable || checker.Guarantee == checker.Checker
	if t.Claim.Guarantees == nil && isAboutData && hasPowerCut(r) && r.Guarantees[synced] == "" { // the reproducer states no guarantees
		return "the system guarantees less: it does not guarantee " + synced
	}
	// Other guarantees can break in a cycle without their event, such as durable without a crash.
	needsEvent := checker.Guarantee == checker.Checker
	if exercise := r.Guarantees[checker.Guarantee]; exercise == metrics.Missed || exercise == metrics.Untested && needsEvent {
		return "it did not exercise " + checker.Guarantee
	}
	if isLoss(t.Scope) && hasKilledData(r) && r.Guarantees[durable] == metrics.Untested {
		return "it did not exercise " + durable
	}
	return ""
}

// unserved says which operation a passed cycle has not served, or returns "".
func (t Task) unserved(r metrics.Record) string {
	l := livenessOf(r)
	for _, name := range t.Claim.Operations {
		if !slices.Contains(l.Served, name) {
			return fmt.Sprintf("it did not serve the operation %q", name)
		}
	}
	if t.Checker != metrics.RecoveryTimeCheck {
		return ""
	}
	for _, u := range l.Declined {
		isSoldOut := slices.ContainsFunc(l.Refusals, func(other history.Refusal) bool {
			return other.Operation == u.Operation && other.Cause == history.RefusedByLoad
		})
		mayHaveFailed := len(l.Declined) == len(l.Served) || t.Scope.Operation == "" && !u.Listed
		if failure.Operation(u.Operation) == t.Scope.Operation || mayHaveFailed && !isSoldOut {
			return fmt.Sprintf("it only refused the operation %q after the faults: %s", u.Operation, u.Error)
		}
	}
	return ""
}

func awaitsRestart(e metrics.Excuse) bool { return e.AwaitsRestart }

func livenessOf(r metrics.Record) metrics.Liveness {
	if r.Liveness == nil {
		return metrics.Liveness{}
	}
	return *r.Liveness
}

func isLoss(s metrics.Scope) bool { return s.Disk != "" }

func hasPowerCut(r metrics.Record) bool {
	return slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool { return w.Facts[history.DisksCut] > 0 })
}

func hasKilledData(r metrics.Record) bool {
	return slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool {
		return w.Effective && w.Killed && slices.ContainsFunc(w.Nodes, func(node int) bool { return r.Roles.Of(node).HoldsData })
	})
}
