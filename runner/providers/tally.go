package providers

import (
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// view is a way to divide the calls of a route into pieces of work: by their operations, or by the equality of their requests. The
// second one is for requests without a key. It finds the duplicate of a worker that sends {"order": 17} twice.
type view struct {
	route       string
	kind        history.RepeatKind
	isByRequest bool
}

// group has the pieces of work that should create equally many objects.
type group struct {
	view
	operation string // its name; empty in the view by request
}

// owner identifies a piece of work. One operation has several if its calls mention different keys, or undo different objects.
type owner struct {
	group
	key, subject string
}

// work has the calls of one owner.
type work struct {
	owner
	attempts []history.Operation // none in the view by request
	objects  []*call             // those that have created something; at least one
	lastCall *call
}

func (w *work) lastObject() *call { return w.objects[len(w.objects)-1] }

func (w *work) began() time.Duration {
	if len(w.attempts) > 0 {
		return w.attempts[0].Invoked
	}
	return w.objects[0].sent
}

// amount counts objects, and those of them that have not been undone.
type amount struct{ created, kept int }

// tally divides all calls so far into pieces of work. Those that no fault has met say how many objects are usual.
type tally struct {
	o        *Observer
	faults   []history.FaultWindow
	attempts map[string][]history.Operation // by key
	// hasLateCalls has the routes that are also called outside of operations. Another operation may be in flight by chance then.
	hasLateCalls map[string]bool
	isUndone     map[object]bool
	vagueUndos   []*call // they name no object

	works []*work // in the order of time
	usual map[group]amount
}

func newTally(o *Observer, operations []history.Operation, faults []history.FaultWindow) *tally {
	t := &tally{
		o: o, faults: faults, attempts: map[string][]history.Operation{},
		hasLateCalls: map[string]bool{}, isUndone: map[object]bool{}, usual: map[group]amount{},
	}
	for _, op := range operations {
		t.attempts[op.Key] = append(t.attempts[op.Key], op)
	}
	for _, c := range o.calls {
		t.hasLateCalls[c.route] = t.hasLateCalls[c.route] || c.isLate
		for _, id := range c.undoes {
			t.isUndone[object{c.provider, id}] = true
		}
		if c.isUndo && len(c.undoes) == 0 {
			t.vagueUndos = append(t.vagueUndos, c)
		}
	}
	t.divide()
	for _, w := range t.works {
		if !t.isMet(w) {
			most, own := t.usual[w.group], t.amountOf(w, false)
			t.usual[w.group] = amount{max(most.created, own.created), max(most.kept, own.kept)}
		}
	}
	return t
}

func (t *tally) divide() {
	byOwner := map[owner]*work{}
	for _, c := range t.o.calls {
		for _, id := range t.ownersOf(c) {
			if byOwner[id] == nil && c.isNew {
				byOwner[id] = &work{owner: id, attempts: t.attempts[id.key]}
				t.works = append(t.works, byOwner[id])
			}
			if w := byOwner[id]; w != nil {
				w.lastCall = c
			}
			if c.isNew {
				byOwner[id].objects = append(byOwner[id].objects, c)
			}
		}
	}
}

// ownersOf returns at most one owner in each view.
func (t *tally) ownersOf(c *call) (all []owner) {
	v := view{route: c.route, kind: c.kind}
	if key := t.operationOf(c, v); key != "" {
		subject := strings.Join(slices.Concat(c.keys, c.undoes), " ")
		all = append(all, owner{group{v, t.attempts[key][0].ID}, key, subject})
	}
	v.isByRequest = true
	if len(c.keys) == 0 && c.kind == history.RepeatedObject && !t.o.HasOtherClients && !t.o.isShared[v] {
		all = append(all, owner{group: group{view: v}, subject: c.fingerprint})
	}
	return all
}

// operationOf returns the key of the operation that has caused a call, or "". A call with several keys belongs to the newest one: the
// others stand for its user or its cart.
func (t *tally) operationOf(c *call, v view) (key string) {
	for _, other := range c.keys {
		if len(t.attempts[other]) > 0 && (key == "" || t.attempts[other][0].Invoked > t.attempts[key][0].Invoked) {
			key = other
		}
	}
	isPrompt := !t.hasLateCalls[c.route] && !t.o.HasOtherClients
	switch {
	case slices.Contains(c.inFlight, key), !isPrompt && !t.o.isShared[v]:
		return key
	case isPrompt && len(c.inFlight) == 1:
		return c.inFlight[0]
	}
	return ""
}

// markShared takes the start of the controls. Suppose that an old order, which no fault has met, then gets another charge. So a timer or
// an operation such as a renewal charges old orders, and neither their keys nor equal requests prove a duplicate.
func (t *tally) markShared(since time.Duration) {
	for _, w := range t.works {
		first := w.objects[0]
		wasMet := first.isInterrupted || t.hasFault(w.began(), first.sent) // a fault may begin between a request and its response
		if first.sent < since && w.lastObject().sent > since && !wasMet {
			t.o.isShared[w.view] = true
		}
	}
}

func (t *tally) isMet(w *work) bool { return t.hasFault(w.began(), w.lastObject().sent) }

func (t *tally) hasFault(from, until time.Duration) bool {
	return slices.ContainsFunc(t.faults, func(f history.FaultWindow) bool { return f.Meets(from, until) })
}

// amountOf takes a doubt in favour of the service. An undo that names neither an object nor a key may belong to any earlier work. So it
// counts for a suspect, and does not lower the usual amount.
func (t *tally) amountOf(w *work, isSuspect bool) amount {
	first := w.objects[0]
	if first.isUndo {
		return amount{len(w.objects), len(w.objects)}
	}
	undone := each.Count(w.objects, func(c *call) bool { return t.isUndone[object{c.provider, c.id}] })
	undone += each.Count(t.vagueUndos, func(c *call) bool {
		mayBeOwn := slices.Contains(c.keys, w.key) || len(c.keys) == 0 && isSuspect
		return mayBeOwn && c.mayTakeBack(first)
	})
	return amount{len(w.objects), max(0, len(w.objects)-undone)}
}

// attemptsOf counts those that may have created the objects. Without an operation, each recent retry may be one of them.
func (t *tally) attemptsOf(w *work) int {
	last := w.lastObject().sent
	if !w.isByRequest {
		return max(1, each.Count(w.attempts, func(op history.Operation) bool { return op.Invoked <= last }))
	}
	n := 1
	for _, attempts := range t.attempts {
		n += each.Count(attempts[1:], func(op history.Operation) bool { return op.Overlaps(w.began()-t.o.Patience, last) })
	}
	return n
}

// hasSurplus takes one object as usual until an undisturbed operation has shown the number.
func (t *tally) hasSurplus(w *work) bool {
	usual := t.usual[w.group]
	areRequestsAlike := w.isByRequest && usual.created > 1
	if len(w.objects) <= max(1, usual.created) || areRequestsAlike || t.o.isUnusual[w.group] || !t.isMet(w) {
		return false
	}
	own, attempts := t.amountOf(w, true), t.attemptsOf(w)
	return own.created > attempts*max(1, usual.created) && own.kept > attempts*usual.kept
}

// suspects returns the work with a surplus of objects. That of a known operation comes first.
func (t *tally) suspects() []*work {
	all := each.Filter(t.works, func(w *work) bool { return w.kind == history.RepeatedObject && t.hasSurplus(w) })
	ofOperations := each.Filter(all, func(w *work) bool { return !w.isByRequest })
	return each.AppendNew(ofOperations, all...)
}

// listed returns the first surplus of each group that cannot fail a cycle.
func (t *tally) listed() (all []history.Repeat) {
	isListed := map[group]bool{}
	for _, w := range t.works {
		if w.kind != history.RepeatedObject && !isListed[w.group] && t.usual[w.group].created > 0 && t.hasSurplus(w) {
			isListed[w.group] = true
			all = append(all, t.describe(w))
		}
	}
	return all
}

func (t *tally) describe(w *work) history.Repeat {
	return history.Repeat{
		Kind: w.kind, Route: w.route, Provider: w.objects[0].provider, Operation: w.operation, Key: w.key,
		Found: len(w.objects), Usual: t.attemptsOf(w) * t.usual[w.group].created, First: w.objects[0].sent, Decided: t.decided(w),
	}
}

// decided returns history.Repeat.Decided. The faults between a lost response and a worker's retry are not to blame.
func (t *tally) decided(w *work) time.Duration {
	for _, c := range slices.Backward(w.objects[:len(w.objects)-1]) {
		i := slices.IndexFunc(t.faults, func(f history.FaultWindow) bool { return f.Meets(c.sent, w.lastObject().sent) })
		if c.isInterrupted && i >= 0 {
			return max(c.sent, t.faults[i].InjectStarted)
		}
	}
	return w.lastObject().sent
}

// compared returns history.Providers.Compared.
func (t *tally) compared() int {
	firstCalls := map[*call]bool{} // one may be in both views
	for _, w := range t.works {
		if w.kind == history.RepeatedObject && t.isMet(w) {
			firstCalls[w.objects[0]] = true
		}
	}
	return len(firstCalls)
}

// awaitsRepeat reports whether a worker has recently missed the response with a new object, and has not sent that request again.
// Under constant load, a worker in a serving role shows only in that no client has got the error.
func (t *tally) awaitsRepeat(now time.Duration) bool {
	hasFailed := func(key string) bool { return t.attempts[key][0].Outcome != history.OK }
	return slices.ContainsFunc(t.works, func(w *work) bool {
		c := w.lastCall
		isOpen := c.isNew && c.isInterrupted && now-c.sent < t.o.Patience
		isOfWorker := t.hasLateCalls[w.route] || !slices.ContainsFunc(c.inFlight, hasFailed)
		return w.kind == history.RepeatedObject && isOpen && isOfWorker
	})
}
