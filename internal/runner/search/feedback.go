package search

import (
	"math"
	"math/rand/v2"
	"slices"
)

const (
	// knownCost is the number of cycles that a known failure wastes: it waits for time limits, and the next cycle needs a new cluster.
	knownCost = 3
	// leastShare of the clusters keep a kind that always triggers a known failure, because another bug may need it too.
	leastShare = 0.15
)

// triggerCount says how often a kind has led to a known failure.
type triggerCount struct {
	cycles   int  // in which it had an effect
	triggers int  // of those, the ones in which it may have caused a known failure
	isDealt  bool // a cluster has got it, so that a known failure has its chance to appear
}

// addTriggers counts the kinds that had an effect in a cycle. The value is true for one that may have caused a known failure.
func (s *state) addTriggers(triggers map[string]bool) {
	for _, k := range slices.Concat(s.common, s.deck) {
		isTrigger, hadEffect := triggers[k.Spec.Name]
		if hadEffect {
			k.cycles++
		}
		if isTrigger {
			k.triggers++
			k.isDealt = true
		}
	}
}

// share returns the fraction of its clusters that keep a kind.
func (e triggerCount) share() float64 {
	if !e.isDealt {
		return 1
	}
	return max(leastShare, 1-knownCost*float64(e.triggers)/float64(e.cycles+1))
}

// avoiding returns the state and the kinds of a cluster, mostly without those that trigger known failures.
func (s *state) avoiding(number int, kinds []*kind) (*state, []*kind) {
	random := rand.New(rand.NewPCG(s.seed, uint64(number+1)<<16+math.MaxUint16-1))
	avoided := map[*kind]bool{}
	for _, k := range slices.Concat(s.common, s.deck) {
		avoided[k] = random.Float64() >= k.share()
		k.isDealt = k.isDealt || slices.Contains(kinds, k)
	}
	isAvoided := func(k *kind) bool { return avoided[k] }
	kept := slices.DeleteFunc(slices.Clone(kinds), isAvoided)
	if !slices.ContainsFunc(kept, func(k *kind) bool { return !k.Spec.Action }) {
		return s, kinds
	}
	narrowed := *s
	narrowed.common = slices.DeleteFunc(slices.Clone(s.common), isAvoided)
	return &narrowed, kept
}
