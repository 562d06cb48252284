package search

import (
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
)

// tactic is a fault.Tactic with those of its variants that the campaign supports.
type tactic struct {
	name     string
	kind     string
	target   fault.TargetType
	variants []fault.Fault
	bestAt   []string
}

// TacticOffers returns each variant of a tactic as a schedule.
func TacticOffers(k fault.Kind, t fault.Tactic) []string {
	return withVariants(k.Spec.Name, t.Params, t.Variants)
}

func supportedTactics(kinds []fault.Kind, supported []string) (all []*tactic) {
	for _, k := range kinds {
		for _, declared := range k.Tactics {
			t := &tactic{name: faultexpr.Join(k.Spec.Name, declared.Params), kind: k.Spec.Name, target: declared.Target, bestAt: declared.BestAt}
			for _, text := range TacticOffers(k, declared) {
				if f, err := fault.Parse(kinds, text); err == nil && slices.Contains(supported, text) {
					t.variants = append(t.variants, f)
				}
			}
			if len(t.variants) > 0 {
				all = append(all, t)
			}
		}
	}
	return all
}

// at returns the target of the tactic at a place. Each try calls write with the next variant of the tactic.
func (t *tactic) at(place string, write func(*move, fault.Fault)) target {
	first := t.variants[0]
	return target{
		name:  place + ": " + t.name,
		kinds: metrics.KindsIn(first.Brief()),
		setup: setup{isSilent: slices.ContainsFunc(t.variants, isSilent)},
		write: func(m *move) { write(m, m.variantOf(t)) },
	}
}

// nameWithout returns the name of the tactic without one parameter. The name of a target states the real value of that parameter.
func (t *tactic) nameWithout(param string) string {
	return faultexpr.Read(t.name).Without(param).String()
}

func isSilent(f fault.Fault) bool { return slices.Contains(f.Spec.Needs.Lab, lab.Silence) }

// isError reports whether the node of a tactic at a step keeps running.
func (t *tactic) isError() bool { return !restarts(t.variants[0].Spec) }

// accepts reports whether the tactic can aim at a file call. A fault without the parameter "call" suits every call.
func (t *tactic) accepts(call string) bool {
	_, err := t.variants[0].With(map[string]string{"call": call})
	return err == nil || t.variants[0].Param("call") == ""
}
