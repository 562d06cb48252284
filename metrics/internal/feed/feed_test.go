package feed

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

// Generated positions are multiples of spacing, so that a log has room for all changes between two of them.
const (
	maxChanges = 4
	spacing    = maxChanges + 1
	slots      = maxChanges + 1
)

// generate returns the history of a correct service, with up to two random mistakes.
func generate(r *rand.Rand) (h History, isCorrect bool) {
	var entries []history.WatchEvent
	for i := range 1 + r.IntN(maxChanges) {
		at := time.Duration(20 + 10*i)
		c := Change{
			Operation: i, Event: history.WatchEvent{Key: "k", Value: fmt.Sprint(i)},
			Invoked: at - time.Duration(r.IntN(15)), Returned: at + time.Duration(r.IntN(15)),
			Outcome: []history.Outcome{history.OK, history.OK, history.OK, history.Unknown, history.Refused}[r.IntN(5)],
		}
		if c.Outcome == history.OK || c.Outcome == history.Unknown && r.IntN(2) == 0 {
			e := c.Event
			e.Position = int64(spacing * (i + 1))
			entries = append(entries, e)
			if c.Outcome == history.OK && r.IntN(3) == 0 {
				c.Event = e
			}
		}
		h.Changes = append(h.Changes, c)
	}
	for watcher := range 1 + r.IntN(3) {
		s := Subscription{Watcher: watcher, After: int64(spacing * r.IntN(3)), IsDrained: r.IntN(3) == 0}
		b := Batch{At: 100}
		for _, e := range entries {
			if !s.IsDrained && r.IntN(5) == 0 {
				break
			}
			if e.Position > s.After {
				b.Events = append(b.Events, e)
			}
			if r.IntN(4) == 0 {
				b.Events = append(b.Events, history.WatchEvent{Position: e.Position})
			}
		}
		s.Batches = []Batch{b}
		h.Subscriptions = append(h.Subscriptions, s)
	}
	mistakes := r.IntN(3)
	for range mistakes {
		spoil(r, &h)
	}
	return h, mistakes == 0
}

func spoil(r *rand.Rand, h *History) {
	b := &h.Subscriptions[r.IntN(len(h.Subscriptions))].Batches[0]
	c := &h.Changes[r.IntN(len(h.Changes))]
	position := int64(spacing * (1 + r.IntN(slots)))
	i := r.IntN(len(b.Events) + 1)
	switch kind := r.IntN(8); {
	case kind == 0:
		b.Events = slices.Insert(b.Events, i, history.WatchEvent{Position: position})
	case kind == 1:
		b.Events = slices.Insert(b.Events, i, history.WatchEvent{Position: position, Key: "k", Value: fmt.Sprint(r.IntN(maxChanges))})
	case kind == 2:
		b.At = time.Duration(r.IntN(60))
	case kind == 3 || i == len(b.Events):
		c.Outcome = history.OK
	case kind == 4:
		b.Events[i].Position = position
	case kind == 5:
		b.Events[0], b.Events[i] = b.Events[i], b.Events[0]
	default:
		b.Events = slices.Delete(b.Events, i, i+1)
	}
}

// existsLog tries each position for each further change. Position 0 leaves a change out.
func existsLog(h History, positions []int64) bool {
	if len(positions) == len(h.Changes) {
		return !slices.ContainsFunc(h.Subscriptions, func(s Subscription) bool { return !follows(s, h.Changes, positions) })
	}
	for position := range int64(spacing * (slots + 1)) {
		if mayHave(h, positions, position) && existsLog(h, append(positions, position)) {
			return true
		}
	}
	return false
}

func mayHave(h History, earlier []int64, position int64) bool {
	c := h.Changes[len(earlier)]
	for _, s := range h.Subscriptions { // this only saves time
		if slices.ContainsFunc(s.Batches[0].Events, func(e history.WatchEvent) bool { return e.Value == c.Event.Value && e.Position != position }) {
			return false
		}
	}
	if position == 0 {
		return c.Outcome != history.OK
	}
	precedes := func(a, b Change) bool { return a.Outcome == history.OK && a.Returned < b.Invoked }
	for i, other := range earlier {
		if other != 0 && (other == position || precedes(h.Changes[i], c) && other > position || precedes(c, h.Changes[i]) && position > other) {
			return false
		}
	}
	return c.Outcome != history.Refused && (c.Event.Position == 0 || c.Event.Position == position)
}

// follows reports whether a correct watch of a log could have delivered a subscription.
func follows(s Subscription, changes []Change, positions []int64) bool {
	var due []Change
	for i, c := range changes {
		c.Event.Position = positions[i]
		if positions[i] > s.After {
			due = append(due, c)
		}
	}
	slices.SortFunc(due, func(a, b Change) int { return int(a.Event.Position - b.Event.Position) })
	for _, e := range s.Batches[0].Events {
		switch {
		case e.Key == "" && (len(due) == 0 || due[0].Event.Position > e.Position):
		case len(due) > 0 && due[0].Event == e && due[0].Invoked <= s.Batches[0].At:
			due = due[1:]
		default:
			return false
		}
	}
	return !s.IsDrained || !slices.ContainsFunc(due, func(c Change) bool { return c.Outcome == history.OK })
}

func TestAgreesWithBruteForce(t *testing.T) {
	t.Parallel()
	brokenAlone := map[Rule]int{}
	for seed := range uint64(10_000) {
		h, isCorrect := generate(rand.New(rand.NewPCG(seed, 0)))
		violations := Check(h).Violations
		if isValid := existsLog(h, nil); isValid != (len(violations) == 0) || isCorrect && !isValid {
			t.Fatalf("seed %d: valid by brute force: %v; violations: %v\n%+v", seed, isValid, violations, h)
		}
		for rule := range violations {
			if len(violations) == 1 {
				brokenAlone[rule]++
			}
		}
	}
	for rule := range NoGaps + 1 {
		if brokenAlone[rule] == 0 {
			t.Errorf("no history needs rule %d", rule)
		}
	}
}
