package feed

import (
	"cmp"
	"fmt"
	"slices"

	"chaosctl/metrics/history"
)

// replay follows one subscription.
type replay struct {
	Subscription
	result *Result

	delivered   []*Change
	event, mark step // the highest ones so far
}

// step is an event or a progress mark.
type step struct {
	position int64
	batch    *Batch
}

func replaySubscription(s Subscription, l *log, result *Result) *replay {
	r := &replay{Subscription: s, result: result}
	for i := range s.Batches {
		for _, e := range s.Batches[i].Events {
			next := step{e.Position, &s.Batches[i]}
			highest := &r.event
			if e.Key == "" {
				highest = &r.mark
				result.Marks++
			} else {
				r.checkEvent(e, r.sourceOf(next.batch), l)
				result.Events++
			}
			if next.position > highest.position {
				*highest = next
			}
		}
	}
	return r
}

func (r *replay) sourceOf(b *Batch) source { return source{r.Watcher, b.Operation, b.At} }

// reach returns the position up to which the subscription must have delivered every entry.
func (r *replay) reach() int64 { return max(r.After, r.event.position, r.mark.position) }

// reachOfAcked is reach for acknowledged changes.
func (r *replay) reachOfAcked() int64 {
	if r.IsDrained {
		return endOfLog
	}
	return r.reach()
}

func (r *replay) checkEvent(e history.WatchEvent, by source, l *log) {
	report := func(rule Rule, other int, problem string) {
		r.result.report(rule, by, other, "%v got %v at position %d%s", by, identityOf(e), e.Position, problem)
	}
	c := l.byIdentity[identityOf(e)]
	isRepeat := c != nil && c.deliveredBy == r
	switch {
	case c == nil || c.Invoked > by.at:
		report(NoPhantoms, by.operation, ", which no client had sent")
		return
	case c.Outcome == history.Refused:
		report(NoPhantoms, c.Operation, ", which was refused")
		return
	case c.MayRepeat && (isRepeat || e.Position <= r.After):
	case isRepeat && c.first != nil && c.first.position != e.Position:
		report(NoRepeats, c.deliveredIn, fmt.Sprint(" a second time: it is also at position ", c.first.position))
		return
	case isRepeat:
		report(NoRepeats, c.deliveredIn, " a second time")
		return
	case e.Position <= r.After:
		report(NoRepeats, r.Batches[0].Operation, fmt.Sprint(", although it had asked for the events after ", r.After))
	case e.Position < r.event.position:
		report(Order, r.event.batch.Operation, fmt.Sprint(" after the event at ", r.event.position))
	case e.Position <= r.mark.position:
		report(Progress, r.mark.batch.Operation, fmt.Sprint(" after a progress mark at ", r.mark.position))
	}
	if !isRepeat {
		r.delivered = append(r.delivered, c)
		c.deliveredBy = r
		c.deliveredIn = by.operation
	}
	l.place(c, e.Position, by)
}

// checkGaps finds the first entry that the subscription has passed without delivering it.
func (r *replay) checkGaps(entries []*entry) {
	for _, c := range r.delivered {
		c.deliveredBy = r
	}
	first, isAtStart := slices.BinarySearchFunc(entries, r.After, func(e *entry, after int64) int { return cmp.Compare(e.position, after) })
	if isAtStart {
		first++
	}
	for _, e := range entries[first:] {
		if e.position > r.reachOfAcked() {
			return
		}
		isDue := e.position <= r.reach() || e.change.Outcome == history.OK
		if isDue && e.change.deliveredBy != r {
			r.reportGap(e.change, e.position, fmt.Sprint("has position ", e.position))
			return
		}
	}
}

// stepTo returns how the subscription has first reached a position.
func (r *replay) stepTo(position int64) (_ *Batch, description string) {
	for i, b := range r.Batches {
		for _, e := range b.Events {
			switch {
			case e.Position < position:
			case e.Key == "":
				return &r.Batches[i], fmt.Sprint("it went on with a progress mark at ", e.Position)
			default:
				return &r.Batches[i], fmt.Sprint("it went on with the event at ", e.Position)
			}
		}
	}
	return &r.Batches[len(r.Batches)-1], "it waited in vain at the end"
}

func (r *replay) reportGap(c *Change, position int64, proof string) {
	batch, instead := r.stepTo(position)
	r.result.report(NoGaps, r.sourceOf(batch), c.Operation, "watcher %d never got %v, which %s: %s", r.Watcher, c, proof, instead)
}

// checkMissing reports the first change for which no place is left, because the subscriptions together have passed all of them.
func checkMissing(missing []missingChange, replays []*replay) {
	// A span is a subscription that reaches further than all that start before it. From is the start of the unbroken range that it extends.
	type span struct {
		*replay
		from int64
	}
	var spans []span
	for _, r := range slices.SortedStableFunc(slices.Values(replays), func(a, b *replay) int { return cmp.Compare(a.After, b.After) }) {
		switch last := len(spans) - 1; {
		case last < 0 || r.After > spans[last].reachOfAcked():
			spans = append(spans, span{r, r.After})
		case r.reachOfAcked() > spans[last].reachOfAcked():
			spans = append(spans, span{r, spans[last].from})
		}
	}
	for _, c := range missing {
		i, _ := slices.BinarySearchFunc(spans, c.before, func(s span, position int64) int { return cmp.Compare(s.reachOfAcked(), position) })
		if i < len(spans) && spans[i].from <= c.after {
			spans[i].reportGap(c.Change, c.before, "was acknowledged")
			return
		}
	}
}
