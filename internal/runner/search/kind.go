package search

import (
	"cmp"
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
)

// kind is a kind of fault that suits the system.
type kind struct {
	fault.Kind
	offers []schedule.Schedule // of one fault each
	triggerCount
}

func newKind(declared fault.Kind, c Config) *kind {
	k := &kind{Kind: declared}
	for _, offer := range c.Offers {
		if faults := offer.Faults(); len(faults) > 0 && faults[0].Spec.Name == k.Spec.Name {
			weight := len(slices.DeleteFunc(Offers(declared), func(text string) bool { return text != offer.Text }))
			k.offers = append(k.offers, slices.Repeat([]schedule.Schedule{offer}, max(weight, 1))...)
		}
	}
	// The first results may take a whole cluster to arrive, so an entry of a known failure counts as one.
	if slices.ContainsFunc(c.Known, func(known metrics.KnownFailure) bool { return slices.Contains(known.Faults, k.Spec.Name) }) {
		k.triggerCount = triggerCount{cycles: 1, triggers: 1}
	}
	return k
}

// Offers returns each variant of a kind as a schedule, as often as it is to be drawn.
func Offers(k fault.Kind) []string { return withVariants(k.Spec.Name, k.Variants) }

// first returns the first variant that the campaign supports. That is usually the one with the default parameters.
func (k *kind) first() fault.Fault { return k.offers[0].Faults()[0] }

func (k *kind) suits(target fault.TargetType) bool {
	return slices.ContainsFunc(k.Tactics, func(t fault.Tactic) bool { return t.Target == target })
}

// isCommon reports whether most clusters get a kind.
func isCommon(k *kind) bool { return k.Spec.Action || k.Weight >= fault.Common }

func isIntensive(k *kind) bool { return k.Weight == fault.Intensive }

func restarts(k *kind) bool { return slices.Contains(k.Spec.Params, fault.DownParam()) }

// removesNodes reports whether a kind takes nodes out of the cluster at a chosen time.
func removesNodes(k *kind) bool { return k.suits(fault.OnAbsence) || k.suits(fault.OnSync) }

func lasts(k *kind) bool { return k.offers[0].LongestFault() > 0 }

// suiting returns the kinds for a type of target, the common ones first.
func (s *state) suiting(target fault.TargetType) []*kind {
	return slices.DeleteFunc(slices.Concat(s.common, s.deck), func(k *kind) bool { return !k.suits(target) })
}

// kindFor returns the first kind for a type of target, or nil.
func (s *state) kindFor(target fault.TargetType) *kind { return cmp.Or(s.suiting(target)...) }

// separator returns a kind that cuts nodes off from the others and lets them run, or nil.
func (s *state) separator() *kind {
	return cmp.Or(slices.DeleteFunc(s.suiting(fault.OnAbsence), func(k *kind) bool { return !k.Spec.ActsOnLinks() })...)
}

// isFrequent reports whether most clusters get a kind. Between roles, slow and broken connections cause the timeouts and retries
// that applications get wrong.
func (s *state) isFrequent(k *kind) bool {
	return isCommon(k) || s.roles != nil && k.suits(fault.OnLink)
}
