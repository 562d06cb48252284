// Package search writes the schedules of a campaign that names no fault. Each cluster gets a subset of the faults (swarm testing:
// Groce et al., 2012), because a bug often needs one fault many times, and is hidden by another.
package search

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics/history"
)

// Settings are stored with a campaign.
type Settings struct {
	Workloads []string `json:"workloads,omitempty"` // to draw from, the most general one first; none for that of the campaign
	Resizes   bool     `json:"resizes,omitempty"`   // some clusters may have LargeCluster nodes
	Heavy     bool     `json:"heavy,omitempty"`     // some cycles may have more clients, and no pauses
	Elastic   bool     `json:"elastic,omitempty"`   // more clusters run while processors are idle
	Gentle    bool     `json:"gentle,omitempty"`    // each cycle has one fault, on one node
	Replayed  []string `json:"replayed,omitempty"`  // the schedules of one cluster, in place of new ones

	// TestsPromises adds the cycles of Generator.Expect. Campaigns of earlier releases resume without them.
	TestsPromises bool `json:"tests_promises,omitempty"`

	Without []string `json:"without,omitempty"` // the kinds that the user has left out
	Waived  []string `json:"waived,omitempty"`  // the promises that the search need not test without them
}

const (
	// LargeCluster is the smallest size with two different majorities.
	LargeCluster = 5
	// MaxCycles is the length of the longest-lived clusters.
	MaxCycles = 24
	// UnmeasuredClusters is the number of clusters that do not wait for the failover time.
	UnmeasuredClusters = 2

	dealtKinds = 5 // per cluster, besides the common ones
	groupSize  = 3 // clusters among which the common kinds are dealt
)

// isCommon reports whether a kind is among those behind most known bugs. Most clusters get it.
func isCommon(k *kind) bool {
	return k.Spec.Action || slices.Contains([]string{"kill", "crash_at", "power_cut", "partition", "pause"}, k.Spec.Name)
}

// isDeep reports whether a kind draws from hundreds of places in the program, so that it needs more tries than others.
func isDeep(k *kind) bool { return k.Spec.Name == "crash_at" }

// Offers returns each variant of a kind as a schedule, as often as it is to be drawn.
func Offers(k fault.Kind) []string {
	if len(k.Variants) == 0 {
		return []string{k.Spec.Name}
	}
	var texts []string
	for _, variant := range k.Variants {
		texts = append(texts, withParams(k.Spec.Name, variant))
	}
	return texts
}

// withParams adds parameters to the text of a fault.
func withParams(text, params string) string {
	switch open, hasParams := strings.CutSuffix(text, ")"); {
	case params == "":
		return text
	case hasParams:
		return open + "," + params + ")"
	}
	return text + "(" + params + ")"
}

// kind is a kind of fault that suits the system.
type kind struct {
	fault.Kind
	offers []schedule.Schedule // of one fault each
	experience
}

// Generator writes schedules. They depend only on its arguments, and on the known failures that it hears of.
type Generator struct {
	settings      Settings
	seed          uint64
	nodes, quorum int
	all           []fault.Kind
	common, deck  []*kind
	roles         history.Roles // nil if all nodes are alike
	promises      promises
}

// New returns a generator that draws from some offers, of which there must be at least one.
func New(s Settings, seed uint64, nodes, quorum int, kinds []fault.Kind, offers []schedule.Schedule) *Generator {
	g := &Generator{settings: s, seed: seed, nodes: nodes, quorum: quorum, all: kinds}
	for _, one := range kinds {
		k := &kind{Kind: one}
		for _, offer := range offers {
			if faults := offer.Faults(); len(faults) > 0 && faults[0].Spec.Name == one.Spec.Name {
				weight := len(slices.DeleteFunc(Offers(one), func(text string) bool { return text != offer.Text }))
				k.offers = append(k.offers, slices.Repeat([]schedule.Schedule{offer}, max(weight, 1))...)
			}
		}
		switch {
		case len(k.offers) == 0:
		case isCommon(k):
			g.common = append(g.common, k)
		default:
			g.deck = append(g.deck, k)
		}
	}
	shuffle(rand.New(rand.NewPCG(seed, 0)), g.deck)
	return g
}

// Cluster returns the schedules of a cluster, by its number from 0. Their durations lie around the failover time of the service, which
// is 0 while it is unknown. The first cluster only measures it. The second one does not use it, so that both can start at once.
func (g *Generator) Cluster(number int, failover time.Duration) []string {
	kill := g.find("kill")
	switch {
	case kill == nil:
		return g.swarm(number, failover)
	case number == 0:
		return []string{(&draft{Generator: g, Rand: rand.New(rand.NewPCG(g.seed, 1)), size: g.nodes}).write(kill, true)}
	case number < UnmeasuredClusters:
		failover = 0
	}
	return g.swarm(number-1, failover)
}

// swarm returns schedules of a subset of the kinds. The first ones are few and small, so that a shallow bug gets a simple schedule.
func (g *Generator) swarm(number int, failover time.Duration) []string {
	random := rand.New(rand.NewPCG(g.seed, uint64(number+1)<<16))
	kinds := g.subset(random, number)
	nodes := g.nodes
	if g.settings.Resizes && number%6 == 3 {
		nodes = LargeCluster
	}
	for _, k := range kinds {
		nodes = max(nodes, k.offers[0].Nodes)
	}
	if split := g.find("partition"); nodes > g.nodes && split != nil && !slices.Contains(kinds, split) { // a cluster gets more nodes to allow more kinds of partition
		kinds = slices.Insert(kinds, 0, split)
	}
	faults, turns := g.agenda(kinds), map[*kind]int{}
	texts := make([]string, len(faults)+1)
	if isDealt := number*dealtKinds >= len(g.deck); (isDealt && number > 1 || number%3 == 2) && !g.settings.Gentle {
		texts = make([]string, max(len(texts), pick(random, MaxCycles/3, MaxCycles/2, MaxCycles)))
	}
	narrowed, kinds := g.avoiding(number, kinds) // only now, because the number of schedules must not depend on results
	faults = g.agenda(kinds)
	for i := range texts {
		focus := faults[i%len(faults)]
		remover := slices.IndexFunc(kinds, removesNodes)
		isAbsence := i == len(texts)-1 && remover >= 0 // it comes last, because its many rows would slow down later cycles
		if isAbsence {
			focus = kinds[remover]
		}
		d := &draft{
			Generator: narrowed, Rand: rand.New(rand.NewPCG(g.seed, uint64(number+1)<<16+uint64(i+1))),
			kinds: kinds, size: nodes, unit: unitOf(failover), scale: min(1, float64(1+number+i)/6),
			turn: turns[focus], isAbsence: isAbsence, restartsPeers: number%2 == 0,
		}
		texts[i] = d.write(focus, i == 0 && number%4 == 3)
		turns[focus]++
	}
	return texts
}

// find returns a common kind, or nil if it does not suit.
func (g *Generator) find(name string) *kind {
	if i := slices.IndexFunc(g.common, func(k *kind) bool { return k.Spec.Name == name }); i >= 0 {
		return g.common[i]
	}
	return nil
}

// subset deals the rare kinds in turn, so that each gets its cluster soon. Each group of clusters has every common kind, and,
// unless that is deep, a cluster without it. With independent draws, a kind that always fails could hide all other bugs.
func (g *Generator) subset(random *rand.Rand, number int) (kinds []*kind) {
	group := rand.New(rand.NewPCG(g.seed, uint64(number/groupSize)<<16+math.MaxUint16))
	for _, k := range g.common {
		clusters := pick(group, 1, 2, 2, 2)
		if isDeep(k) {
			clusters = pick(group, 2, groupSize)
		}
		if group.Perm(groupSize)[number%groupSize] < clusters {
			kinds = append(kinds, k)
		}
	}
	shuffle(random, kinds)
	for i := range min(dealtKinds, len(g.deck)) {
		kinds = append(kinds, g.deck[(number*dealtKinds+i)%len(g.deck)])
	}
	if !slices.ContainsFunc(kinds, func(k *kind) bool { return !k.Spec.Action }) {
		return slices.Clone(g.common)
	}
	return kinds
}

// agenda returns the first kind of each cycle of a cluster. A long-lived cluster repeats the list.
func (g *Generator) agenda(kinds []*kind) (faults []*kind) {
	for _, k := range kinds {
		switch {
		case g.losesDisks(k): // a cycle has only one such fault, so the leader and a follower each need their own
			faults = append(faults, k, k)
		case !k.Spec.Action:
			faults = append(faults, k)
		}
	}
	if len(faults) == 0 {
		return kinds
	}
	if deep := slices.IndexFunc(faults, isDeep); deep >= 0 { // about every third cycle
		for k, i := faults[deep], 3; i <= len(faults); i += 4 {
			faults = slices.Insert(faults, i, k)
		}
	}
	return faults
}

func (g *Generator) losesDisks(k *kind) bool { return k.offers[0].Faults()[0].DisksLost(g.quorum) > 0 }

// unitOf rounds coarsely, so that the noise of a measurement rarely changes the schedules of a seed. The longest faults, of four
// units, outlast a failover of up to a minute.
func unitOf(failover time.Duration) time.Duration {
	switch {
	case failover > 0 && failover < 400*time.Millisecond:
		return 500 * time.Millisecond
	case failover < 2500*time.Millisecond:
		return time.Second
	case failover < 10*time.Second:
		return 4 * time.Second
	}
	return 16 * time.Second
}

func shuffle[T any](r *rand.Rand, list []T) {
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }
