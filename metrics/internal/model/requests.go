package model

import (
	"cmp"
	"maps"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
)

// Task is an operation with all its attempts, in the order of time.
type Task []*history.Operation

// Key returns that of its attempts.
func (t Task) Key() string { return t[0].Key }

// overlaps reports whether one of its attempts was in flight during an interval.
func (t Task) overlaps(i Interval) bool {
	return slices.ContainsFunc(t, func(op *history.Operation) bool { return op.Overlaps(i.From, i.Until) })
}

// FailedTasks returns the operations because of which an invariant was broken at any time. It reports false unless it knows them all.
func FailedTasks(m *Model, v history.Invariant) (_ []Task, areKnown bool) {
	v.Evaluations = slices.DeleteFunc(slices.Clone(v.Evaluations), func(e history.Evaluation) bool { return e.IsBroken() && m.Waives(v, e) })
	broken, _ := v.Violation()
	if broken == nil {
		return nil, false
	}
	isFailed := map[string]bool{}
	most := 0
	for i := range v.Evaluations {
		e := &v.Evaluations[i]
		if e != broken && (v.Eventually || !e.IsBroken()) {
			continue
		}
		named := cmp.Or(e.Missing, e.Offenders)
		if named == nil || named.Unanswered == named.Count {
			return nil, false
		}
		most = max(most, named.Count)
		for _, key := range named.Keys {
			isFailed[key] = true
		}
	}
	tasks := m.Tasks(slices.Sorted(maps.Keys(isFailed)))
	return tasks, len(isFailed) >= most
}

// Tasks returns the operations with some keys. One of an earlier cycle has a single attempt, which has ended before this cycle began.
func (m *Model) Tasks(keys []string) []Task {
	byKey := map[string]Task{}
	for i := range m.Operations {
		op := &m.Operations[i]
		byKey[op.Key] = append(byKey[op.Key], op)
	}
	tasks := make([]Task, len(keys))
	for i, key := range keys {
		tasks[i] = byKey[key]
		if tasks[i] == nil {
			tasks[i] = Task{{Key: key, Outcome: history.OK}}
		}
		slices.SortFunc(tasks[i], func(a, b *history.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
	}
	return tasks
}

// Traffic relates the requests between the nodes of a cycle to its operations and faults.
type Traffic struct {
	m          *Model
	operations map[string]string // their names, by key
	own        map[string][]*history.Request
	taken      map[string]*history.Request // the last one with which a worker has taken each key
	kinds      []*requestKind
	units      []unit                                    // nil until Of needs them
	inFlight   map[*history.Request][]*history.Operation // the results of InFlight so far
}

// requestKind stands for the requests with one name between two roles.
type requestKind struct {
	example  *history.Request
	name     string
	causedBy []string // the operations whose keys it has carried
}

// NewTraffic indexes History.Requests.
func NewTraffic(m *Model) *Traffic {
	t := &Traffic{
		m: m, operations: map[string]string{}, own: map[string][]*history.Request{}, inFlight: map[*history.Request][]*history.Operation{},
		taken: map[string]*history.Request{},
	}
	for _, op := range m.Operations {
		t.operations[op.Key] = op.ID
	}
	byName := map[string]*requestKind{}
	for i := range m.Requests {
		r := &m.Requests[i]
		name := t.Name(r)
		if byName[name] == nil {
			byName[name] = &requestKind{example: r, name: name}
			t.kinds = append(t.kinds, byName[name])
		}
		for _, key := range r.Took {
			if !m.Roles.Of(r.From).Serves {
				t.taken[key] = r
			}
		}
		for _, key := range r.Keys {
			t.own[key] = append(t.own[key], r)
			if operation, isKnown := t.operations[key]; isKnown && !slices.Contains(byName[name].causedBy, operation) {
				byName[name].causedBy = append(byName[name].causedBy, operation)
			}
		}
	}
	return t
}

// Name is history.RequestName.
func (t *Traffic) Name(r *history.Request) string {
	return history.RequestName(t.m.Roles, r.From, r.To, r.Name)
}

// IsAimed reports whether a fault has aimed at some requests.
func IsAimed(w history.FaultWindow) bool { return len(w.Requests) > 0 }

func lifeOf(r *history.Request) Interval {
	if r.Ended == history.Never {
		return Interval{From: r.Sent, Until: history.Unbounded}
	}
	return Interval{From: r.Sent, Until: r.Ended}
}

// effectOf returns the time in which a fault can interrupt requests. It lasts until the nodes that it has ended are back.
func (t *Traffic) effectOf(w history.FaultWindow) Interval {
	effect := Interval{From: w.InjectStarted, Until: max(w.InjectStarted, w.ActiveFrom, w.Healed)}
	for _, r := range t.m.Restarts {
		if harshness.EndsNodes(w) && slices.Contains(w.Nodes, r.Node) && r.Started >= w.InjectStarted {
			effect.Until = max(effect.Until, r.Started, r.Ready)
			break
		}
	}
	return effect
}

// touches goes by roles, because a fault at one replica can make another one fail.
func (t *Traffic) touches(w history.FaultWindow, node int) bool {
	role := t.m.Roles.Of(node)
	return len(w.Nodes) == 0 || slices.ContainsFunc(w.Nodes, func(hit int) bool { return t.m.Roles.Of(hit).CanReplace(role) })
}

// Interrupted returns the requests that some faults have hit, and those that got no response or an error while they acted.
func (t *Traffic) Interrupted(faults []history.FaultWindow) (all []*history.Request) {
	effects := each.Map(faults, t.effectOf)
	for i := range t.m.Requests {
		r := &t.m.Requests[i]
		for j, w := range faults {
			if t.interrupts(w, effects[j], r) {
				all = append(all, r)
				break
			}
		}
	}
	return all
}

func (t *Traffic) interrupts(w history.FaultWindow, effect Interval, r *history.Request) bool {
	switch {
	case !lifeOf(r).meets(effect.From, effect.Until):
		return false
	case r.Outcome != "":
		return IsAimed(w)
	case r.Response == history.ResponseOK, r.Ended == history.Never && IsAimed(w):
		return false
	case r.Response == history.ResponseError && IsAimed(w): // it only follows from the hit, as in an aborted transaction
		return false
	}
	return t.touches(w, r.From) || t.touches(w, r.To)
}

// IsOwn reports whether a request mentions an operation, and is not that of an invariant which reads it back.
func (t *Traffic) IsOwn(r *history.Request, task Task) bool {
	if !slices.Contains(r.Keys, task.Key()) {
		return false
	}
	return !r.IsRead || !t.m.Roles.Of(r.From).Serves || task.overlaps(lifeOf(r))
}

// MayServe reports whether a request that mentions no operation may belong to one. A front end works for the operations in flight.
// Without any, and in a worker, the request may belong to each earlier one.
func (t *Traffic) MayServe(r *history.Request, task Task) bool {
	if slices.ContainsFunc(r.Keys, func(key string) bool { return t.operations[key] != "" }) {
		return false
	}
	if task.overlaps(lifeOf(r)) {
		return true
	}
	return task[0].Invoked <= lifeOf(r).Until && (!t.m.Roles.Of(r.From).Serves || len(t.InFlight(r)) == 0)
}

// InFlight returns the operations that were in flight when a request was sent.
func (t *Traffic) InFlight(r *history.Request) []*history.Operation {
	all, isKnown := t.inFlight[r]
	if isKnown {
		return all
	}
	for i := range t.m.Operations {
		if op := &t.m.Operations[i]; op.Overlaps(r.Sent, r.Sent) {
			all = append(all, op)
		}
	}
	t.inFlight[r] = all
	return all
}

// Met reports whether the work of an operation had not ended when a fault began, and began before the service had to be back.
func (t *Traffic) Met(task Task, w history.FaultWindow) bool {
	effect := t.effectOf(w)
	effect.Until += t.m.Expectations.MaxRecovery // a pool may still hold dead connections
	return task.overlaps(effect) || slices.ContainsFunc(t.own[task.Key()], func(r *history.Request) bool {
		return !r.IsRead && lifeOf(r).meets(effect.From, effect.Until)
	})
}

// WasInHand reports whether a worker had just taken the job of an operation when a fault began, and has stored nothing of it since.
// Its next request then finds no connection, and so never enters the log.
func (t *Traffic) WasInHand(task Task, w history.FaultWindow) bool {
	take := t.taken[task.Key()]
	effect := t.effectOf(w)
	if take == nil || !lifeOf(take).meets(effect.From-batchTime, effect.Until) {
		return false
	}
	return !slices.ContainsFunc(t.own[task.Key()], func(r *history.Request) bool {
		return r.From == take.From && !r.IsRead && r.Sent >= take.Sent && r.Response == history.ResponseOK
	})
}

// Exposed returns one example of each change that a fault may have kept from being sent, or made a caller repeat. With an operation,
// it leaves out the changes of other operations, and those that this one has completed once.
func (t *Traffic) Exposed(w history.FaultWindow, task Task) (all []*history.Request) {
	for _, k := range t.kinds {
		r := k.example
		if r.IsRead || t.m.Roles.Of(r.From).Trusted || !t.touches(w, r.From) && !t.touches(w, r.To) {
			continue
		}
		isOfOthers := task != nil && len(k.causedBy) > 0 && !slices.Contains(k.causedBy, task[0].ID)
		if !isOfOthers && (task == nil || !t.hasCompleted(task, k.name, w)) {
			all = append(all, r)
		}
	}
	return all
}

// hasCompleted reports whether an operation has sent a request once, and its caller has lived to act on the response. The proxy may
// pass a response on during a partition or a pause, although the caller gives up before that arrives.
func (t *Traffic) hasCompleted(task Task, name string, w history.FaultWindow) bool {
	sent := slices.DeleteFunc(slices.Clone(t.own[task.Key()]), func(r *history.Request) bool { return t.Name(r) != name })
	effect := t.effectOf(w)
	if len(sent) != 1 || sent[0].Response != history.ResponseOK || lifeOf(sent[0]).meets(effect.From, effect.Until) {
		return false
	}
	// A server that is down refuses connections, so an earlier attempt has not entered the log.
	isAfterDowntime := harshness.EndsNodes(w) && t.touches(w, sent[0].To) && sent[0].Sent > effect.From
	if isAfterDowntime && t.Met(task, w) {
		return false
	}
	caller := sent[0].From
	if t.m.Roles.Of(caller).Serves && !task.overlaps(Interval{From: sent[0].Ended, Until: sent[0].Ended}) { // TCP has delivered it late
		return false
	}
	mayHaveLostCaller := slices.Contains(w.Nodes, caller) && harshness.EndsNodes(w) && sent[0].Sent <= effect.Until
	return !mayHaveLostCaller || t.m.Roles.Of(caller).Serves && len(task) == 1 && task[0].Outcome == history.OK
}
