package search

import (
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/runner/schedule"
)

// kind is a kind of fault that suits the system.
type kind struct {
	fault.Kind
	offers []schedule.Schedule // of one fault each
}

func newKind(declared fault.Kind, c Config) *kind {
	k := &kind{Kind: declared}
	for _, offer := range c.Offers {
		if faults := offer.Faults(); len(faults) > 0 && faults[0].Spec.Name == k.Spec.Name {
			if looksInside(faults[0]) && len(layout{c.Roles, c.Nodes}.testedNodes(faults[0])) == 0 {
				continue
			}
			weight := len(slices.DeleteFunc(Offers(declared), func(text string) bool { return text != offer.Text }))
			k.offers = append(k.offers, slices.Repeat([]schedule.Schedule{offer}, max(weight, 1))...)
		}
	}
	return k
}

// Offers returns each variant of a kind as a schedule, as often as it is to be drawn.
func Offers(k fault.Kind) []string {
	if NeedsProfile(k) {
		return nil
	}
	return withVariants(k.Spec.Name, "", k.Variants)
}

// first returns the first variant that the campaign supports. That is usually the one with the default parameters.
func (k *kind) first() fault.Fault { return k.offers[0].Faults()[0] }

// names returns the name of the kind as a list, for target.kinds.
func (k *kind) names() []string { return []string{k.Spec.Name} }

func suits(k fault.Kind, target fault.TargetType) bool {
	return slices.ContainsFunc(k.Tactics, func(t fault.Tactic) bool { return t.Target == target })
}

// isCommon reports whether a kind joins others in random overlaps.
func isCommon(k *kind) bool { return k.Spec.Action || k.Weight >= fault.Common }

func restarts(s fault.Spec) bool { return slices.Contains(s.Params, fault.DownParam()) }
