package search

import (
	"math"
	"math/rand/v2"
	"slices"
)

const (
	dealtKinds = 5 // per cluster, besides the common ones
	groupSize  = 3 // clusters among which the common kinds are dealt
)

// swarm returns random schedules of a subset of the kinds (swarm testing: Groce et al., 2012), because a bug often needs one fault many
// times, and is hidden by another. The first ones are few and small, so that a shallow bug gets a simple schedule.
func (s *state) swarm(number int) []string {
	random := rand.New(rand.NewPCG(s.seed, uint64(number+1)<<16))
	kinds := s.subset(random, number)
	nodes := s.nodes
	if s.settings.Resizes && number%6 == 3 {
		nodes = LargeCluster
	}
	for _, k := range kinds {
		nodes = max(nodes, k.offers[0].Nodes)
	}
	if split := s.separator(); nodes > s.nodes && split != nil && !slices.Contains(kinds, split) { // a cluster gets more nodes to allow more kinds of partition
		kinds = slices.Insert(kinds, 0, split)
	}
	faults, turns := s.agenda(kinds), map[*kind]int{}
	texts := make([]string, len(faults)+1)
	if isDealt := number*dealtKinds >= len(s.deck); (isDealt && number > 1 || number%3 == 2) && !s.settings.Gentle {
		texts = make([]string, max(len(texts), pick(random, MaxCycles/3, MaxCycles/2, MaxCycles)))
	}
	narrowed, kinds := s.avoiding(number, kinds) // the other kinds take over the cycles of the avoided ones
	faults = s.agenda(kinds)
	for i := range texts {
		focus := faults[i%len(faults)]
		remover := slices.IndexFunc(kinds, removesNodes)
		isAbsence := i == len(texts)-1 && remover >= 0 // it comes last, because its many rows would slow down later cycles
		if isAbsence {
			focus = kinds[remover]
		}
		d := &draft{
			state: narrowed, Rand: rand.New(rand.NewPCG(s.seed, uint64(number+1)<<16+uint64(i+1))),
			kinds: kinds, size: nodes, unit: unitOf(s.speed.failover()), scale: min(1, float64(1+number+i)/6),
			turn: turns[focus], isAbsence: isAbsence, restartsPeers: number%2 == 0,
		}
		texts[i] = d.write(focus, i == 0 && number%4 == 3)
		turns[focus]++
	}
	return texts
}

// subset deals the rare kinds in turn, so that each gets its cluster soon. Each group of clusters has every common kind, and,
// unless that is intensive, a cluster without it. With independent draws, a kind that always fails could hide all other bugs.
func (s *state) subset(random *rand.Rand, number int) (kinds []*kind) {
	group := rand.New(rand.NewPCG(s.seed, uint64(number/groupSize)<<16+math.MaxUint16))
	for _, k := range s.common {
		clusters := pick(group, 1, 2, 2, 2)
		if isIntensive(k) {
			clusters = pick(group, 2, groupSize)
		}
		if group.Perm(groupSize)[number%groupSize] < clusters {
			kinds = append(kinds, k)
		}
	}
	shuffle(random, kinds)
	for i := range min(dealtKinds, len(s.deck)) {
		kinds = append(kinds, s.deck[(number*dealtKinds+i)%len(s.deck)])
	}
	if !slices.ContainsFunc(kinds, func(k *kind) bool { return !k.Spec.Action }) {
		return slices.Clone(s.common)
	}
	return kinds
}

// agenda returns the first kind of each cycle of a cluster. A long-lived cluster repeats the list.
func (s *state) agenda(kinds []*kind) (faults []*kind) {
	for _, k := range kinds {
		switch {
		case s.losesDisks(k): // a cycle has only one such fault, so the leader and a follower each need their own
			faults = append(faults, k, k)
		case !k.Spec.Action:
			faults = append(faults, k)
		}
	}
	if len(faults) == 0 {
		return kinds
	}
	if intensive := slices.IndexFunc(faults, isIntensive); intensive >= 0 { // about every third cycle
		for k, i := faults[intensive], 3; i <= len(faults); i += 4 {
			faults = slices.Insert(faults, i, k)
		}
	}
	return faults
}

func (s *state) losesDisks(k *kind) bool { return k.offers[0].Faults()[0].DisksLost(s.quorum) > 0 }

func shuffle[T any](r *rand.Rand, list []T) {
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }
