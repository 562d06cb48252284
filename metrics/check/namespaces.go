package check

import (
	"maps"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
	"chaosctl/metrics/internal/model"
)

// perNamespace turns a check of one namespace into a check of all. The most important finding wins; keys are
// prefixed with their namespace, and numbers are summed.
func perNamespace(check func(*model.Rows) metrics.Finding) func(*model.Model) metrics.Finding {
	return forAll((*model.Model).Namespaces, check)
}

// perField is perNamespace for a check that compares values. It checks each field of a row like a key of its own.
func perField(check func(*model.Rows) metrics.Finding) func(*model.Model) metrics.Finding {
	return forAll((*model.Model).Fields, check)
}

// rowsThenFields names whole rows if those fail, and else checks their fields.
func rowsThenFields(check func(*model.Rows) metrics.Finding) func(*model.Model) metrics.Finding {
	return func(m *model.Model) metrics.Finding {
		f := perNamespace(check)(m)
		if f.Verdict != metrics.Fail && m.Fields()[0] != m.Namespaces()[0] {
			if ofFields := perField(check)(m); ofFields.Verdict == metrics.Fail {
				return ofFields
			}
		}
		return f
	}
}

func forAll(
	namespaces func(*model.Model) []*model.Rows, check func(*model.Rows) metrics.Finding,
) func(*model.Model) metrics.Finding {
	return func(x *model.Model) metrics.Finding {
		if len(x.Namespaces()) == 1 {
			return check(namespaces(x)[0])
		}
		findings := make([]metrics.Finding, len(x.Namespaces()))
		for i, n := range namespaces(x) {
			findings[i] = check(n)
		}
		top := slices.MaxFunc(findings, func(a, b metrics.Finding) int { return importance(a) - importance(b) })
		merged := metrics.Finding{Verdict: top.Verdict, Gating: top.Gating, Guarantee: top.Guarantee, SeenMS: top.SeenMS}
		merged = named(merged, top.Title, top.Signature)
		var reasons []string
		for i, f := range findings {
			if importance(f) != importance(merged) {
				continue
			}
			for _, key := range f.Keys {
				merged.Keys = append(merged.Keys, x.Qualified(x.Namespaces()[i].Namespace, key))
			}
			if f.Reason != "" {
				reasons = append(reasons, x.Namespaces()[i].Namespace+": "+f.Reason)
			}
			for name, number := range f.Numbers {
				merged = withNumber(merged, name, number+merged.Numbers[name])
			}
		}
		merged.Keys = merged.Keys[:min(len(merged.Keys), metrics.MaxKeys)]
		merged.Reason = strings.Join(reasons, "; ")
		return merged
	}
}

// withoutRequiredWrites is the finding for a namespace in which no write must still exist. After a permitted loss, the last few writes
// may all belong to another namespace, which then decides.
func withoutRequiredWrites(n *model.Rows, gating bool) metrics.Finding {
	hasRequired := func(other *model.Rows) bool { return other.Namespace != n.Namespace && len(other.Required) > 0 }
	if len(n.Model.Rollbacks) > 0 && slices.ContainsFunc(n.Model.Namespaces(), hasRequired) {
		return NotTested(noRequiredWrites)
	}
	return inconclusive(gating, noRequiredWrites)
}

// importance ranks the findings of one checker in different namespaces.
func importance(f metrics.Finding) int {
	switch {
	case f.Gating && f.Verdict == metrics.Fail:
		return 5
	case f.Gating && f.Verdict == metrics.Inconclusive:
		return 4
	case f.Verdict == metrics.Fail:
		return 3
	case f.Gating:
		return 2
	case f.Verdict == metrics.Pass:
		return 1
	}
	return 0
}

func namespaceLeakChecker() Checker {
	return Checker{
		Name:       "namespace_leak",
		Definition: "No row appears in a namespace that it was not written to.",
		Title:      "Rows appear in another namespace",
		Signature:  "namespace leak",
		Family:     history.Rows,
		Check:      modeled(namespaceLeak),
		Decisive:   Decisive{Rank: 100, Event: AtReadingOfNode, AcrossNamespaces: true, Note: "written to another namespace only"},
	}
}

// namespaceLeak looks for rows whose key, or whose key and value, was written to another namespace only. It
// gates if the workload used several namespaces.
func namespaceLeak(x *model.Model) metrics.Finding {
	if len(x.Namespaces()) < 2 {
		return NotTested("all writes went to one namespace")
	}
	keys, values := writtenTo[string]{}, writtenTo[history.KeyValue]{}
	for i, n := range x.Namespaces() {
		for j := range n.Operations {
			if op := &n.Operations[j]; op.Kind == history.Write {
				keys.add(op.Key, i)
				values.add(history.KeyValue{Key: op.Key, Hash: op.Hash}, i)
			}
		}
	}
	leaked := map[string]struct{}{}
	for i, n := range x.Namespaces() {
		for _, o := range allReads(n) {
			for _, r := range o.Rows {
				if keys.onlyElsewhere(r.Key, i) || values.onlyElsewhere(history.KeyValue{Key: r.Key, Hash: r.Hash}, i) {
					leaked[x.Qualified(n.Namespace, r.Key)] = struct{}{}
				}
			}
		}
	}
	if len(leaked) > 0 {
		names := slices.SortedFunc(maps.Keys(leaked), index.CompareKeys)
		return fail(true, names, "%d rows appeared in a namespace that they were not written to", len(names))
	}
	for _, n := range x.Namespaces() {
		if f := finalReads(n).requireAll(pass(true)); f.Verdict != metrics.Pass {
			return f
		}
	}
	return withNumber(pass(true), "namespaces", len(x.Namespaces()))
}

// writtenTo maps keys or values to the namespaces that they were written to.
type writtenTo[K comparable] map[K]map[int]bool

func (w writtenTo[K]) add(item K, namespace int) {
	if w[item] == nil {
		w[item] = map[int]bool{}
	}
	w[item][namespace] = true
}

func (w writtenTo[K]) onlyElsewhere(item K, namespace int) bool {
	return len(w[item]) > 0 && !w[item][namespace]
}
