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

// experience is what the generator has heard about one kind.
type experience struct {
	cycles   int  // in which it had an effect
	triggers int  // of those, the ones in which it may have caused a known failure
	isDealt  bool // a cluster has got it, so that a known failure has its chance to appear
}

// Suspect tells a new generator which kinds the entries of known failures name. Their first results may take a whole cluster to arrive.
func (g *Generator) Suspect(names []string) {
	for _, k := range slices.Concat(g.common, g.deck) {
		if slices.Contains(names, k.Spec.Name) {
			k.cycles = 1
			k.triggers = 1
		}
	}
}

// Observe takes a finished cycle into account. It has an entry for each kind with an effect, which is true for one that may have
// caused a known failure. That never changes the number of a cluster's schedules, on which a resumed campaign relies.
func (g *Generator) Observe(triggers map[string]bool) {
	for _, k := range slices.Concat(g.common, g.deck) {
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
func (e experience) share() float64 {
	if !e.isDealt {
		return 1
	}
	return max(leastShare, 1-knownCost*float64(e.triggers)/float64(e.cycles+1))
}

// avoiding returns the generator and the kinds of a cluster, mostly without those that trigger known failures.
func (g *Generator) avoiding(number int, kinds []*kind) (*Generator, []*kind) {
	random := rand.New(rand.NewPCG(g.seed, uint64(number+1)<<16+math.MaxUint16-1))
	avoided := map[*kind]bool{}
	for _, k := range slices.Concat(g.common, g.deck) {
		avoided[k] = random.Float64() >= k.share()
		k.isDealt = k.isDealt || slices.Contains(kinds, k)
	}
	isAvoided := func(k *kind) bool { return avoided[k] }
	kept := slices.DeleteFunc(slices.Clone(kinds), isAvoided)
	if !slices.ContainsFunc(kept, func(k *kind) bool { return !k.Spec.Action }) {
		return g, kinds
	}
	narrowed := *g
	narrowed.common = slices.DeleteFunc(slices.Clone(g.common), isAvoided)
	return &narrowed, kept
}
