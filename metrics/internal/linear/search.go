package linear

import (
	"context"
	"encoding/binary"
	"slices"

	"chaosctl/internal/stdlib/each"
)

// state is the result of an order of the operations so far. States share their slices.
type state struct {
	value      int32
	isUnneeded bool    // the last change has explained nothing yet, so a write must not replace it
	isObsolete bool    // a better state was found
	pending    []int32 // open operations that have not taken effect, ascending
	lastWrite  int     // pending writes called by this time may have been overwritten unseen
	used       []use   // ascending by id
	uses       int
}

type use struct {
	*pool
	count int
}

func (s *state) find(p *pool) (position, count int) {
	position, isUsed := slices.BinarySearchFunc(s.used, p.id, func(u use, id int) int { return u.id - id })
	if isUsed {
		count = s.used[position].count
	}
	return position, count
}

// level holds the states of one time.
type level struct {
	seen  map[string][]*state
	queue []*state
	bytes int
}

// Sizes with the overhead of maps, and without the elements of slices.
const levelBytes, stateBytes = 450, 200

type search struct {
	*register
	accounting    accounting
	hasGuessed    bool // the accounting discarded a state that might have led to an order
	budget, bytes int
	levels        map[int]*level
	top, reached  int // the latest time that may have a queue, and that ever had one
	dropped       int // the latest time whose queue was discarded for the budget
}

// explore returns the latest time that an order reaches from a cut. It searches breadth-first, which frees each level
// that it finishes. While a level is wide and memory is left, it searches depth-first, which finds an order sooner.
func (s *search) explore(ctx context.Context, start int, value int32) int {
	s.levels, s.bytes, s.top, s.reached, s.dropped = map[int]*level{}, 0, start, start, -1
	s.add(start-1, state{value: value, lastWrite: -1})
	for t, isFull := start, false; t <= s.top && s.reached < len(s.known) && ctx.Err() == nil; {
		isFull = s.bytes > s.budget || isFull && s.bytes > s.budget/3
		switch first, last := s.levels[t], s.levels[s.top]; {
		case first == nil:
			t++
		case last == nil || len(last.queue) == 0:
			s.top--
		case len(first.queue) == 0 || isFull:
			if s.bytes -= first.bytes; len(first.queue) > 0 {
				s.dropped = t
			}
			delete(s.levels, t)
		case s.bytes < s.budget*2/3 && first.bytes > s.budget>>8:
			next := last.queue[len(last.queue)-1]
			last.queue = last.queue[:len(last.queue)-1]
			s.expand(s.top, next)
		default:
			next := first.queue[0]
			first.queue = first.queue[1:]
			s.expand(t, next)
		}
	}
	return s.reached
}

// expand adds the states in which one more operation has taken effect, the most promising one last.
func (s *search) expand(t int, from *state) {
	if from.isObsolete {
		return
	}
	effects := each.Map(from.pending, func(p int32) effect { return s.known[p].effect })
	// Of operations with equal effects, the one that returns first goes first.
	isNext := func(e effect, earlier []effect) bool {
		isLegal := e.kind != Mismatch && (from.value == e.expected || from.value == anyValue)
		if e.kind == Write {
			isLegal = !from.isUnneeded
		}
		return isLegal && !slices.Contains(earlier, e)
	}
	pools := s.poolsFor(effects, func(p *pool) bool {
		_, count := from.find(p)
		return t <= p.lastNeed && count < len(p.calls) && p.calls[count] <= t
	})
	for _, p := range slices.Backward(pools) {
		if isNext(p.effect, effects[:len(from.pending)]) && s.bytes <= 2*s.budget {
			s.add(t, s.spend(t, s.apply(t, *from, p.effect, -1), p))
		}
		effects = append(effects, p.effect)
	}
	for i, p := range slices.Backward(from.pending) {
		e := effects[i]
		needs := func(f effect) bool { return f.kind == Mismatch || f.expected == e.value || e.value == anyValue }
		if (i == 0 || e.kind != Write || slices.ContainsFunc(effects, needs)) && isNext(e, effects[:i]) && s.bytes <= 2*s.budget {
			s.add(t, s.apply(t, *from, e, p))
		}
	}
	if next := *from; effects[0].kind == Write && s.known[t].call <= from.lastWrite && !from.isUnneeded {
		next.pending = slices.Clone(next.pending[1:])
		s.add(t, next)
	}
	if s.bytes > 2*s.budget { // thousands of operations are open, and some were left out
		s.top, s.dropped = -1, s.reached
	}
}

// explains reports whether the operation only observes, and agrees with the value. To postpone it would gain nothing.
func (s *search) explains(value, operation int32) bool {
	op := &s.known[operation]
	return op.kind == Read && op.expected == value || op.kind == Mismatch && op.expected != value
}

// apply returns the state after an effect, which is that of a pending operation, or of a pool if the operation is -1.
func (s *search) apply(t int, next state, e effect, operation int32) state {
	next.value, next.isUnneeded = e.value, operation < 0 || e.kind == Write && int(operation) != t
	var overwritten []int32 // values of writes that go just before this one with their reads, since nothing later can need them
	for _, p := range next.pending {
		if op := &s.known[p]; e.kind == Write && op.kind == Write && max(s.neededUntil[op.value], s.lastMismatch) <= t {
			overwritten = append(overwritten, op.value)
		}
	}
	next.pending = slices.DeleteFunc(slices.Clone(next.pending), func(p int32) bool {
		isExplained := s.explains(e.value, p)
		next.isUnneeded = next.isUnneeded && !isExplained
		return isExplained || p == operation || s.known[p].kind != Swap && slices.Contains(overwritten, s.known[p].value)
	})
	if e.kind == Write {
		next.lastWrite = t
	}
	return next
}

func (s *search) spend(t int, next state, p *pool) state {
	if s.accounting != unlimited {
		i, count := next.find(p)
		next.used = slices.Concat(next.used[:i], []use{{p, count + 1}}, next.used[i+min(count, 1):])
		next.used = slices.DeleteFunc(next.used, func(u use) bool { return u.lastNeed < t })
		next.uses++
	}
	return next
}

// add queues a state at the next time at which a pending operation returns, unless one that is as good is known there.
func (s *search) add(t int, next state) {
	for len(next.pending) == 0 || int(next.pending[0]) != t {
		if t++; t == len(s.known) {
			s.reached = t
			return
		}
		for _, p := range s.called[t] {
			if !s.explains(next.value, p) {
				next.pending = append(next.pending, p)
			}
		}
		slices.Sort(next.pending)
	}
	key, lastWrite := binary.AppendUvarint(make([]byte, 0, 64), uint64(next.value)), -1
	for _, p := range next.pending {
		if op := &s.known[p]; op.kind == Write && op.call <= next.lastWrite {
			lastWrite = max(lastWrite, op.call)
		}
		key = binary.AppendUvarint(key, uint64(int(p)-t))
	}
	next.lastWrite = lastWrite // the earliest time with the same meaning, so that more states are equal
	l, bytes := s.levels[t], stateBytes+len(key)+4*cap(next.pending)+16*cap(next.used)
	if l == nil {
		l, bytes = &level{seen: map[string][]*state{}}, bytes+levelBytes
		s.levels[t] = l
	}
	rivals := l.seen[string(key)]
	if slices.ContainsFunc(rivals, func(r *state) bool { return s.dominates(t, r, &next) }) {
		return
	}
	rivals = slices.DeleteFunc(rivals, func(r *state) bool {
		r.isObsolete = s.dominates(t, &next, r)
		return r.isObsolete
	})
	l.seen[string(key)], l.queue, l.bytes = append(rivals, &next), append(l.queue, &next), l.bytes+bytes
	s.bytes, s.top, s.reached = s.bytes+bytes, max(s.top, t), max(s.reached, t)
}

// dominates reports whether a has all choices of b, given equal values and pending operations.
func (s *search) dominates(t int, a, b *state) bool {
	if a.lastWrite < b.lastWrite || a.isUnneeded && !b.isUnneeded {
		return false
	}
	usedMore := slices.ContainsFunc(a.used, func(u use) bool {
		_, count := b.find(u.pool)
		return u.count > count && t <= u.lastNeed
	})
	isGuess := usedMore && s.accounting == fewest && a.uses <= b.uses
	s.hasGuessed = s.hasGuessed || isGuess
	return !usedMore || isGuess
}
