package check

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/feed"
	"chaosctl/metrics/internal/model"
)

func watchCheckers() []Checker {
	checker := func(rule feed.Rule, name string, signature metrics.Signature, title, definition string) Checker {
		return Checker{
			Name: name, Definition: definition, Guarantee: "watch", Family: history.Watches,
			Title: title, Signature: signature,
			Check:    func(c *Cycle) metrics.Finding { return Shared(c, analyzeWatches).finding(rule) },
			Decisive: Decisive{Rank: 241 + int(rule)},
		}
	}
	return []Checker{
		checker(feed.NoPhantoms, "watch_phantoms", "phantom event", "A watch delivers a change that was refused or never sent",
			"Each event is a change that a client has sent, and that was not refused."),
		checker(feed.NoRepeats, "watch_repeats", "repeated event", "A watch repeats events",
			"A watcher gets no change twice, and none from before its start."),
		checker(feed.Agreement, "watch_agreement", "conflicting events", "Watchers disagree about the positions of changes",
			"All watchers and acknowledgements have the same change at the same position."),
		checker(feed.Order, "watch_order", "reordered events", "A watch delivers events out of order",
			"Events arrive in the order of their positions, which follow the order of the changes."),
		checker(feed.Progress, "watch_progress", "early progress mark", "A progress mark overtakes events",
			"A progress mark overtakes no event."),
		checker(feed.NoGaps, "watch_gaps", "missed event", "A watch skips events",
			"A watcher misses no change, unless it is told that its position is too old."),
	}
}

// watchAnalysis is shared by the checkers of watches.
type watchAnalysis struct {
	feed.Result
	model     *model.Model
	excuses   *model.Coordination
	until     time.Duration // a permitted loss of data ends the part that is judged
	mayRepeat bool
	starved   model.Interval // a final wait in which the service had too little CPU time
	err       error
}

func analyzeWatches(h *history.History) *watchAnalysis {
	a := &watchAnalysis{model: model.New(h)}
	a.excuses = model.NewCoordination(a.model)
	a.until = a.excuses.RemembersUntil(0)
	var input feed.History
	input.Subscriptions, a.err = a.readSubscriptions()
	if len(input.Subscriptions) > 0 {
		input.Start = input.Subscriptions[0].After
	}
	input.Changes = a.readChanges()
	a.Result = feed.Check(input)
	return a
}

func (a *watchAnalysis) readChanges() []feed.Change {
	changes := make([]feed.Change, 0, len(a.model.Operations))
	for i := range a.model.Operations {
		op := &a.model.Operations[i]
		if op.Kind == history.Read {
			continue
		}
		c := feed.Change{
			Operation: op.Index, Invoked: op.Invoked, Returned: op.Returned, Outcome: op.Outcome,
			Event:     history.WatchEvent{Position: op.Version, Key: op.Key, Value: op.Data, Deleted: op.Kind == history.Delete},
			MayRepeat: a.mayRepeat || a.excuses.MayApplyTwice(op),
		}
		mayHaveMetItsCopy := op.NotFound && a.excuses.MayApplyTwice(op)
		if op.Returned >= a.until || mayHaveMetItsCopy {
			c.Outcome = history.Unknown
		}
		changes = append(changes, c)
	}
	return changes
}

func (a *watchAnalysis) readSubscriptions() (all []feed.Subscription, _ error) {
	current := map[int]int{} // by watcher: the index in all
	for i := range a.model.Operations {
		op := &a.model.Operations[i]
		if op.Kind != history.Read || op.Outcome != history.OK || op.Returned >= a.until {
			continue
		}
		batch := history.WatchBatch{Events: make([]history.WatchEvent, 0, strings.Count(op.Data, "{"))} // growing would double the memory
		if err := json.Unmarshal([]byte(op.Data), &batch); err != nil {
			return nil, fmt.Errorf("operation %d: %.80q is no batch of events: %w", op.Index, op.Data, err)
		}
		if batch.StartsAfter != nil {
			current[batch.Watcher] = len(all)
			all = append(all, feed.Subscription{Watcher: batch.Watcher, After: *batch.StartsAfter})
			a.mayRepeat = a.mayRepeat || batch.MayRepeat
		}
		index, hasStarted := current[batch.Watcher]
		if !hasStarted {
			return nil, fmt.Errorf("operation %d: watcher %d has no start", op.Index, batch.Watcher)
		}
		s := &all[index]
		s.Batches = append(s.Batches, feed.Batch{Operation: op.Index, At: op.Returned, Events: batch.Events})
		waited := model.Interval{From: op.Invoked, Until: op.Returned}
		switch {
		case op.ID != history.FinalRead || a.excuses.Owed(op.Node, waited) != waited:
		case waited.Length() >= a.model.Expectations.MaxRecovery && a.model.IsStarved(waited):
			a.starved = waited
		default:
			s.IsDrained = true
		}
	}
	return all, nil
}

func (a *watchAnalysis) finding(rule feed.Rule) metrics.Finding {
	v, isBroken := a.Violations[rule]
	switch {
	case a.err != nil:
		return failure("%v", a.err)
	case isBroken:
		return failSeenAt(v.At, v.Operations, v.Reason)
	case a.Events == 0 && rule == feed.NoGaps && a.until == history.Unbounded:
		return Inconclusive("no watcher got an event%s", a.lastError())
	case a.Events == 0:
		return NotTested("no watcher got an event that is checked")
	case rule == feed.NoGaps && a.starved.Length() > 0:
		return starved(a.model, a.starved, Inconclusive("a watcher did not get the last changes"))
	case rule == feed.NoRepeats && a.mayRepeat:
		return NotTested("the feed guarantees only at-least-once delivery")
	case rule == feed.Progress && a.Marks == 0:
		return NotTested("no watcher got a progress mark")
	}
	return withNumber(Pass(), "events", a.Events)
}

// lastError returns why the liveness check could not watch, as the end of a reason. It may be empty.
func (a *watchAnalysis) lastError() (suffix string) {
	for _, liveness := range a.model.Liveness {
		for _, u := range liveness.Unserved {
			suffix = ": " + clip.Line(u.Error, maxError)
		}
	}
	return suffix
}
