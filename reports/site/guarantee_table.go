package site

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
)

// These names give every failed cycle a cell. Those of faults and guarantees have no spaces.
const (
	noFault     = "no fault"
	otherChecks = "other checks"
)

// guaranteeCounter counts cycles by kind of fault and guarantee. The zero value is ready to use.
type guaranteeCounter struct {
	kinds map[string]*kindCount
	names map[string]bool // of guarantees; true if one was broken
}

type kindCount struct {
	cycles       int // in which the kind had an effect
	unrecorded   int // of those: their records do not say what they exercised
	isTried      bool
	held, broken map[string]int // by guarantee
}

func (c *guaranteeCounter) kind(name string) *kindCount {
	if c.kinds == nil {
		c.kinds, c.names = map[string]*kindCount{}, map[string]bool{}
	}
	if c.kinds[name] == nil {
		c.kinds[strings.Clone(name)] = &kindCount{held: map[string]int{}, broken: map[string]int{}}
	}
	return c.kinds[name]
}

func (c *guaranteeCounter) add(r metrics.Record) {
	kinds, broken := c.effectiveKinds(r), brokenIn(r)
	isJudged := r.Verdict == metrics.Pass || r.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(r)
	for _, kind := range kinds {
		k := c.kind(kind)
		if k.cycles++; r.Guarantees == nil {
			k.unrecorded++
		}
		for name := range broken {
			k.broken[name]++
			c.names[name] = true
		}
		for name, exercise := range r.Guarantees {
			if isJudged && exercise == metrics.Exercised && !broken[name] && !isInDoubt(name, r) {
				k.held[name]++
			}
		}
		if r.Verdict == metrics.Pass {
			k.held[otherChecks]++
		}
	}
	for name := range r.Guarantees {
		c.names[name] = c.names[name] || broken[name]
	}
}

// effectiveKinds returns the rows for which a cycle counts, and adds those of its other faults.
func (c *guaranteeCounter) effectiveKinds(r metrics.Record) (kinds []string) {
	for _, w := range r.FaultWindows {
		kind := faultexpr.Read(w.Fault).Kind
		if c.kind(kind).isTried = true; w.Effective && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	switch {
	case len(kinds) > 1 && len(r.Symptoms) > 0:
		return blamedKinds(r)
	case len(kinds) > 0:
	case r.Schema == "" && len(r.FaultWindows) == 0: // the earlier harness recorded no effects
		return []string{r.Fault}
	case r.Control || r.Verdict == metrics.Fail:
		return []string{noFault}
	case len(r.FaultWindows) == 0:
		c.kind(r.Fault)
	}
	return kinds
}

// severalFaults is the row for the failed chains whose cause no trial has shown.
const severalFaults = "several faults"

func blamedKinds(r metrics.Record) (kinds []string) {
	for _, s := range r.Failures() {
		switch {
		case !s.Cause.Shown:
			return []string{severalFaults}
		case len(s.Cause.Faults) == 0:
			kinds = append(kinds, noFault)
		}
		kinds = append(kinds, s.Cause.Faults...)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

func brokenIn(r metrics.Record) map[string]bool {
	if r.Verdict != metrics.Fail {
		return nil
	}
	broken := each.Set(r.BrokenGuarantees())
	for _, f := range r.Findings {
		if checker, _ := check.Find(nil, f.Checker); f.Gating && f.Verdict == metrics.Fail && cmp.Or(f.Guarantee, checker.Guarantee) == "" {
			broken[otherChecks] = true
		}
	}
	return broken
}

// isInDoubt reports whether a failed cycle leaves a guarantee undecided. Those without a checker of their own depend on other checks.
func isInDoubt(guarantee string, r metrics.Record) bool {
	if r.Verdict == metrics.Pass {
		return false
	}
	hasPassed := false
	for _, f := range r.Findings {
		if f.Gating && (f.Guarantee == guarantee || guarantee == "failover" && f.Checker == metrics.RecoveryTimeCheck) {
			if hasPassed = f.Verdict == metrics.Pass; !hasPassed {
				break
			}
		}
	}
	return !hasPassed
}

// guaranteeTable has a row for each kind of fault that had an effect, and a column for each guarantee or invariant.
type guaranteeTable struct {
	Columns []string // the broken ones first, so that a phone shows them
	Rows    []guaranteeRow

	Ineffective, Untried []string // kinds
}

type guaranteeRow struct {
	Kind       string
	Cycles     int
	Unrecorded int
	Cells      []guaranteeCell
}

// guaranteeCell counts cycles.
type guaranteeCell struct{ Broken, Exercised int }

// table adds the kinds that a search could have drawn. The search may be nil.
func (c *guaranteeCounter) table(search *metrics.SearchSummary) guaranteeTable {
	for _, k := range cmp.Or(search, &metrics.SearchSummary{}).Kinds {
		c.kind(k.Kind)
	}
	var t guaranteeTable
	for _, isBroken := range []bool{true, false} {
		for _, name := range slices.Sorted(maps.Keys(c.names)) {
			if c.names[name] == isBroken {
				t.Columns = append(t.Columns, name)
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(c.kinds)) {
		switch k := c.kinds[kind]; {
		case k.cycles > 0:
			row := guaranteeRow{Kind: kind, Cycles: k.cycles, Unrecorded: k.unrecorded}
			for _, name := range t.Columns {
				row.Cells = append(row.Cells, guaranteeCell{k.broken[name], k.broken[name] + k.held[name]})
			}
			t.Rows = append(t.Rows, row)
		case k.isTried:
			t.Ineffective = append(t.Ineffective, kind)
		default:
			t.Untried = append(t.Untried, kind)
		}
	}
	return t
}
