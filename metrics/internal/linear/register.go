package linear

import (
	"cmp"
	"slices"
	"sort"

	"chaosctl/internal/stdlib/each"
)

// Values are numbered from 2.
const (
	unreadValue = 0 // all values that no operation reads or expects, since they behave alike
	anyValue    = 1 // written by Forget
)

// effect is the meaning of an operation. A Read expects its value.
type effect struct {
	kind            Kind
	expected, value int32
}

// operation has a known outcome.
type operation struct {
	effect
	call, index int
}

// pool holds the operations of unknown outcome with one effect. They are interchangeable, so a state only counts them.
type pool struct {
	effect
	id       int
	calls    []int // ascending
	lastNeed int   // the last time at which the effect can explain a response
}

// register is a history prepared for the search. Time t is the instant before known[t] returns.
type register struct {
	initial int32
	known   []operation
	called  [][]int32 // by time: indexes of known
	pools   []*pool   // by first call
	poolsOf map[int32][]*pool

	neededUntil  []int // by value: from this time on, only open reads expect it
	lastMismatch int   // the time after the last Mismatch
}

func newRegister[V comparable](initial V, operations []Operation[V]) *register {
	numbers, order := map[V]int32{}, make([]int, len(operations))
	for i, op := range operations {
		if order[i] = i; op.Kind == Read {
			op.Expected = op.Value
		}
		if op.Kind < Write && numbers[op.Expected] == unreadValue {
			numbers[op.Expected] = int32(len(numbers) + 2)
		}
	}
	slices.SortFunc(order, func(i, j int) int {
		return cmp.Or(cmp.Compare(operations[i].Return, operations[j].Return), cmp.Compare(operations[i].Call, operations[j].Call))
	})
	n := sort.Search(len(order), func(t int) bool { return operations[order[t]].Return == Unbounded })
	r := &register{initial: numbers[initial], known: make([]operation, n), called: make([][]int32, n), poolsOf: map[int32][]*pool{}}
	r.neededUntil = make([]int, len(numbers)+2)
	r.neededUntil[anyValue] = n
	pools := map[effect]*pool{}
	for t, i := range order {
		op := operations[i]
		e := effect{op.Kind, numbers[op.Expected], numbers[op.Value]}
		call := sort.Search(min(t, n), func(u int) bool { return operations[order[u]].Return >= op.Call })
		switch op.Kind {
		case Read:
			e.expected, r.neededUntil[e.value] = e.value, max(r.neededUntil[e.value], call)
		case Mismatch:
			r.lastMismatch = t + 1
		case Swap:
			r.neededUntil[e.expected] = t + 1
		case Write:
			e.expected = anyValue
		case Forget:
			e = effect{Write, anyValue, anyValue}
		}
		if t < n {
			r.known[t], r.called[call] = operation{e, call, i}, append(r.called[call], int32(t))
		} else if e.kind >= Swap {
			if pools[e] == nil {
				pools[e] = &pool{effect: e, id: len(pools)}
				r.pools, r.poolsOf[e.value] = append(r.pools, pools[e]), append(r.poolsOf[e.value], pools[e])
			}
			pools[e].calls = append(pools[e].calls, call)
		}
	}
	r.findLastNeeds()
	return r
}

func (r *register) findLastNeeds() {
	for t, op := range slices.Backward(r.known) {
		for _, p := range r.poolsFor([]effect{op.effect}, func(p *pool) bool { return p.lastNeed < t }) {
			p.lastNeed = t
		}
		if op.kind == Mismatch { // it needs all pools
			return
		}
	}
}

// poolsFor returns the usable pools that can make one of the effects legal, directly or through each other.
func (r *register) poolsFor(effects []effect, isUsable func(*pool) bool) (found []*pool) {
	values := []int32{anyValue}
	want := func(e effect) {
		values = each.AppendNew(values, e.expected)
	}
	for _, e := range effects {
		if want(e); e.kind == Mismatch {
			return slices.DeleteFunc(slices.Clone(r.pools), func(p *pool) bool { return !isUsable(p) })
		}
	}
	for i := 0; i < len(values); i++ {
		for _, p := range r.poolsOf[values[i]] {
			if isUsable(p) {
				found = append(found, p)
				want(p.effect)
			}
		}
	}
	return found
}

// nextCut returns the first time after t at which no earlier operation of known outcome is open.
func (r *register) nextCut(t int) int {
	cut, firstCall := len(r.known), len(r.known)
	for u := cut - 1; u > t; u-- {
		if firstCall = min(firstCall, r.known[u].call); firstCall == u {
			cut = u
		}
	}
	return cut
}
