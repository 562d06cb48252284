package metrics

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Exercise says whether a cycle tested a guarantee.
type Exercise string

// The values of Exercise.
const (
	Exercised Exercise = "exercised" // the cycle would have shown a violation
	Missed    Exercise = "missed"    // its faults could have tested the guarantee, and did not
	Untested  Exercise = "untested"  // its faults or its workload family cannot test it
)

// Guarantees that need more than a finding.
const (
	atLeastOnce  = "at-least-once"
	catchesUp    = "catches-up"
	failover     = "failover"
	mergesFields = "merges-fields"
)

// remedy returns the setting that helps if a campaign has missed a guarantee, or "" for one that no campaign must exercise.
func remedy(guarantee string) string {
	switch guarantee {
	case "linearizable", "read-your-writes":
		return "clients must read single keys: use --workload mixed with more --writes, and give a description the operation read"
	case catchesUp:
		return "a write must be acknowledged while a node is away: let the fault last longer, as in partition(for=5s)"
	case failover:
		return "a write must be acknowledged while a node is down: give the service more time with --max-recovery, " +
			"or repeat kill(node=primary) if a supervisor restarts nodes at once"
	case atLeastOnce, "exactly-once", "ordered":
		return "each producer must get several messages acknowledged and delivered: use more --writes"
	case durable, "converges":
		return "writes must be acknowledged and read back: use more --writes"
	}
	return ""
}

// exercises returns how a cycle tested each guarantee that its system promises.
func exercises(h *model.Model, findings []Finding) map[string]Exercise {
	promised, all := h.Expectations.Guarantees, map[string]Exercise{}
	for _, f := range findings {
		switch isPromised, isKnown := promised.Has(f.Guarantee); {
		case f.Guarantee == "", isKnown && !isPromised, all[f.Guarantee] == Exercised:
		case f.Gating && (f.Verdict == Pass || f.Verdict == Fail):
			all[f.Guarantee] = Exercised
		case promised.DetectsCorruption && h.HasLostAllCopies(), f.Guarantee == catchesUp, remedy(f.Guarantee) == "", f.Guarantee == durable && (h.Expectations.Family == history.Queues || h.Expectations.Family == history.Applications):
			all[f.Guarantee] = Untested
		case !f.Gating && (f.Guarantee == "converges" || f.Verdict == Fail): // the faults went beyond the promise
			all[f.Guarantee] = Untested
		default:
			all[f.Guarantee] = Missed
		}
	}
	if all[catchesUp] == Exercised && !hasFailed(findings, CatchesUpCheck) {
		all[catchesUp] = exercise(h.CatchUp())
	}
	if !promised.ManualFailover && all[failover] != Exercised && (promised.Durable || promised.CatchesUp) {
		if all[failover] = exercise(h.Failover()); all[failover] == Missed && hasFailed(findings, RecoveryTimeCheck) {
			all[failover] = Exercised
		}
	}
	if h.Expectations.Generated { // a search has all faults, so it must exercise all that the cluster allows
		for _, name := range []string{catchesUp, failover} {
			if all[name] == Untested && h.CanSpareLeader() {
				all[name] = Missed
			}
		}
	}
	if promised.MergesFields && h.HasRows() {
		all[mergesFields] = exercise(updatesFields(h.History), false)
	}
	return all
}

func hasFailed(findings []Finding, checker string) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Checker == checker && f.Verdict == Fail })
}

func exercise(isTested, wasPossible bool) Exercise {
	switch {
	case isTested:
		return Exercised
	case wasPossible:
		return Missed
	}
	return Untested
}

// updatesFields reports whether clients changed different fields of one row, each with an acknowledged update.
func updatesFields(h *history.History) bool {
	updated := map[string]string{} // the last field by key
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Kind != history.Write || op.Outcome != history.OK || strings.Contains(op.Hash, " ") {
			continue
		}
		for field := range history.FieldHashes(op.Hash) {
			if before := updated[op.Key]; before != "" && before != field {
				return true
			}
			updated[op.Key] = field
		}
	}
	return false
}

// GuaranteeSummary says how often a campaign tested a promised guarantee.
type GuaranteeSummary struct {
	Guarantee string `json:"guarantee"`
	Exercised int    `json:"exercised"` // cycles
	Missed    int    `json:"missed"`    // cycles that could have exercised it
}

type guaranteeCount struct {
	GuaranteeSummary
	isRequired bool // a cycle with probes has missed it. Earlier releases had none, and their campaigns keep their verdict.
}

// guaranteeCounter summarizes the exercises of records.
type guaranteeCounter map[string]*guaranteeCount

func (c *guaranteeCounter) add(r Record) {
	if *c == nil {
		*c = guaranteeCounter{}
	}
	for name, exercise := range r.Guarantees {
		if (*c)[name] == nil {
			(*c)[name] = &guaranteeCount{GuaranteeSummary: GuaranteeSummary{Guarantee: name}}
		}
		g := (*c)[name]
		g.Exercised += countIf(exercise == Exercised && !r.isIdle())
		g.Missed += countIf(exercise == Missed)
		g.isRequired = g.isRequired || exercise == Missed && r.Probes != nil
	}
}

// summarize adds the guarantees to a summary whose verdict is complete otherwise.
func (c guaranteeCounter) summarize(s *Summary) {
	isPass := s.Verdict == Pass // else there are better reasons
	for _, name := range slices.Sorted(maps.Keys(c)) {
		g := c[name]
		s.Guarantees = append(s.Guarantees, g.GuaranteeSummary)
		if g.Exercised > 0 || g.Missed == 0 || !isPass {
			continue
		}
		text := fmt.Sprintf("no cycle exercised the guarantee %s: %s", name, remedy(name))
		if s.Search != nil && (name == catchesUp || name == failover) {
			text = fmt.Sprintf("no cycle exercised the guarantee %s: give the search more time with --for", name)
		}
		if g.isRequired {
			s.Verdict, s.Reasons = Inconclusive, append(s.Reasons, text)
		}
		s.Notes = append(s.Notes, text)
	}
}

// DescribeExercised says in how many cycles each promised guarantee was exercised. It returns "" if that is unknown.
func (s Summary) DescribeExercised() string {
	var exercised, others []string
	for _, g := range s.Guarantees {
		if g.Exercised > 0 {
			exercised = append(exercised, fmt.Sprintf("%s %d", g.Guarantee, g.Exercised))
		} else {
			others = append(others, g.Guarantee)
		}
	}
	var parts []string
	if len(exercised) > 0 {
		parts = append(parts, "cycles that exercised a guarantee: "+strings.Join(exercised, ", "))
	}
	if len(others) > 0 {
		parts = append(parts, "not exercised: "+strings.Join(others, ", "))
	}
	return strings.Join(parts, "; ")
}
