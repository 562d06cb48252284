package metrics

import (
	"cmp"
	"slices"

	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Candidates lists the requests that may have caused some of the failed operations of a symptom.
type Candidates struct {
	Requests []string `json:"requests"`
	// Own has those of them that mention these operations, and were seen to be interrupted.
	Own       []string `json:"own,omitempty"`
	Operation string   `json:"operation,omitempty"` // the name of these operations
	// IsBlind means that nothing shows a fault meeting these operations, so the fault may have done its harm without any request.
	IsBlind bool `json:"blind,omitempty"`
	// Hit is the only one of them that a fault has aimed at, apart from those of workers. It is guilty if all others are harmless.
	Hit *Interruption `json:"hit,omitempty"`
}

func (c Candidates) hasMetOperation() bool { return c.Operation != "" && !c.IsBlind }

// maxCandidates bounds the different sets of a symptom. With more, it keeps none.
const maxCandidates = 32

// tracer traces a symptom to requests.
//
// Suppose that an invariant names two orders that were charged twice. The request that charges the first has its key, and a fault has
// aimed at it and lost its response. That is enough. The second order was only in flight while the database was killed. Any of its
// changes may be the cause, so those become its Candidates, and a Narrowing decides between them. An order that no fault has met has no
// link to a request, and no entry for a request can accept the symptom then.
type tracer struct {
	*model.Traffic
	m        *model.Model
	symptom  Symptom
	faults   []history.FaultWindow // all before the symptom
	suspects []history.FaultWindow
}

// traced returns one symptom for each request that explains some of its failed operations, or else the symptom itself.
func traced(m *model.Model, s Symptom) []Symptom {
	r := Record{FaultWindows: m.FaultWindows}
	s.Role = roleOf(m, s, suspectsOf(r, s))
	if len(m.Requests) == 0 {
		return []Symptom{s}
	}
	if suspects := suspectsOf(r, s); len(suspects) > 0 && !slices.ContainsFunc(suspects, func(w history.FaultWindow) bool { return w.Races == nil }) {
		return []Symptom{tracedToRace(m, s, suspects[len(suspects)-1])}
	}
	t := tracer{Traffic: model.NewTraffic(m), m: m, symptom: s, faults: faultsBefore(r, undated(s)), suspects: suspectsOf(r, s)}
	tasks, areKnown := failedTasks(m, s)
	s.Met = t.hitsOf(tasks)
	t.symptom = s
	if awaited := t.awaited(tasks); len(awaited) > 0 {
		return t.byWaits(awaited)
	}
	if !areKnown || s.hasQuietRole() { // a stuck worker also fails the operations that no fault has met
		return []Symptom{t.byFaults()}
	}
	if all, areLinked := t.byOperations(tasks); areLinked {
		return all
	}
	// A fault may damage a later operation than the one that it has hit. So its request is blamed, and marked as unlinked, if one
	// operation ran alone and no failed one had returned before the fault. Under load, there would be too many other explanations.
	isEarlier := func(task model.Task) bool { return task[0].Returned < t.suspects[0].InjectStarted }
	if blamed := t.byFaults(); blamed.Interruption != nil && t.isOneRound() && !slices.ContainsFunc(tasks, isEarlier) {
		s = blamed
		s.IsUnlinked = true
	}
	return []Symptom{s}
}

// undated removes the time from the symptom of a user's check, which may stay broken and name the operations of later faults too.
func undated(s Symptom) Symptom {
	if s.isOfUserCheck() {
		s.SeenMS = 0
	}
	return s
}

// hitsOf returns the requests of some operations that a fault has interrupted.
func (t tracer) hitsOf(tasks []model.Task) []string {
	return t.names(slices.DeleteFunc(t.Interrupted(t.faults), func(r *history.Request) bool {
		return !slices.ContainsFunc(tasks, func(task model.Task) bool { return t.IsOwn(r, task) })
	}))
}

// isOneRound reports whether the only suspect has aimed at a request, while one operation ran alone.
func (t tracer) isOneRound() bool { return len(t.suspects) == 1 && t.suspects[0].Alone }

func failedTasks(m *model.Model, s Symptom) (_ []model.Task, areKnown bool) {
	if v, isInvariant := invariantOf(m, s); isInvariant {
		return model.FailedTasks(m, v)
	}
	if d := m.Providers.Duplicate(); s.Checker == DuplicatesCheck && d != nil && d.Key != "" {
		return m.Tasks([]string{d.Key}), true
	}
	if s.Loss == nil {
		return nil, false
	}
	var tasks []model.Task
	for i := range m.Operations {
		if slices.Contains(s.Loss.Operations, m.Operations[i].Index) {
			tasks = append(tasks, model.Task{&m.Operations[i]})
		}
	}
	return tasks, len(tasks) > 0
}

// roleOf returns the role whose processes or disks all suspects have hit, or "". A message of the service says more than that.
func roleOf(m *model.Model, s Symptom, suspects []history.FaultWindow) (role string) {
	hasSpecificMessage := s.Message != "" && !genericError.MatchString(s.Message)
	if !m.Roles.AreDifferent() || isCrash(s) || hasSpecificMessage {
		return ""
	}
	for _, w := range suspects {
		hit := rolesHitBy(w, m.Roles)
		if len(hit) != 1 {
			return ""
		}
		if role != "" && role != hit[0] {
			return ""
		}
		role = hit[0]
	}
	return role
}

// rolesHitBy returns the roles whose processes or disks a fault has hit. It returns none for a fault on links, which has two ends.
// Roles that can replace each other count as their group.
func rolesHitBy(w history.FaultWindow, roles history.Roles) (names []string) {
	if !hitsNodes(w) {
		return nil
	}
	for _, node := range w.Nodes {
		role := roles.Of(node)
		names = withNew(names, cmp.Or(role.Group, role.Name))
	}
	return names
}

func hitsNodes(w history.FaultWindow) bool {
	return harshness.EndsNodes(w) || len(w.Stopped) > 0 || w.DiskFailed || w.Starved
}

func unaimed(faults []history.FaultWindow) []history.FaultWindow {
	return slices.DeleteFunc(slices.Clone(faults), model.IsAimed)
}

// byOperations traces each failed operation to a request. It returns a symptom for each request that is certain, and one more with the
// candidates of the other operations. It reports false if an operation has no link to any request, or if there are too many sets of
// candidates.
func (t tracer) byOperations(tasks []model.Task) (all []Symptom, areLinked bool) {
	interrupted := t.Interrupted(t.faults)
	isRecent := map[*history.Request]bool{}
	for _, r := range t.Interrupted(slices.DeleteFunc(slices.Clone(t.faults), func(w history.FaultWindow) bool { return w.Cleared })) {
		isRecent[r] = true
	}
	open := t.symptom
	for _, task := range tasks {
		own := slices.DeleteFunc(slices.Clone(interrupted), func(r *history.Request) bool { return !t.IsOwn(r, task) })
		keyless := slices.DeleteFunc(slices.Clone(interrupted), func(r *history.Request) bool { return !t.MayServe(r, task) })
		linked := preferring(keyless, isRecent)
		if len(own) > 0 {
			// The operation's own request may be harmless. So recent hits at a worker that may serve the operation are suspects too.
			rivals := slices.DeleteFunc(keyless, func(r *history.Request) bool {
				return r.Outcome == "" || !isRecent[r] || t.m.Roles.Of(r.From).Serves
			})
			linked = slices.Concat(preferring(own, isRecent), rivals)
		}
		exposed, isBlind := t.exposed(task)
		names := t.names(slices.Concat(linked, exposed))
		hit := slices.IndexFunc(linked, func(r *history.Request) bool { return r.Outcome != "" })
		mayBeOfOtherTask := func() bool { return len(own) == 0 && !t.isSurelyOf(linked[hit], task) }
		switch {
		case len(names) == 0:
			return nil, false
		case len(names) > 1 || hit < 0 || mayBeOfOtherTask():
			c := Candidates{Requests: names, Own: t.names(own), Operation: t.operationOf(task), IsBlind: isBlind && len(own) == 0}
			if len(c.Own) == 1 && len(exposed) == 0 && own[0].Outcome != "" {
				c.Hit = new(t.interruption(own[0], task))
			}
			open.Candidates = withCandidates(open.Candidates, c)
		default:
			all = withTraced(all, t.symptom.interruptedBy(t.interruption(linked[hit], task)))
		}
	}
	if len(open.Candidates) > 0 {
		all = append(all, open)
	}
	return all, len(open.Candidates) <= maxCandidates
}

// isSurelyOf reports whether a request without a key belongs to an operation, because that was in flight or ran alone. The end of a
// caller with data may also have taken older operations.
func (t tracer) isSurelyOf(hit *history.Request, task model.Task) bool {
	w := t.faultAt(hit)
	caller := t.m.Roles.Of(hit.From)
	mayHoldOperations := caller.HoldsData || caller.Serves
	mayLoseOlder := harshness.EndsNodes(w) && mayHoldOperations
	isOnlyOneAffected := w.Alone && !mayLoseOlder
	return slices.Contains(t.InFlight(hit), task[len(task)-1]) || isOnlyOneAffected
}

// preferring returns the recent requests among some, or all if there is none. A worker's request may belong to any earlier operation, so
// the rounds that a chain has cleared would all be candidates otherwise.
func preferring(linked []*history.Request, isRecent map[*history.Request]bool) []*history.Request {
	if recent := slices.DeleteFunc(slices.Clone(linked), func(r *history.Request) bool { return !isRecent[r] }); len(recent) > 0 {
		return recent
	}
	return linked
}

// exposed returns the requests of an operation that may have been disturbed by faults that aim at no request, such as a kill. If the
// operation had its response before such a fault, only the requests of workers count. isBlind reports that none of these faults has
// met the operation.
func (t tracer) exposed(task model.Task) (all []*history.Request, isBlind bool) {
	hasMet := false
	for _, w := range unaimed(t.faults) {
		changes := t.Exposed(w, task)
		if t.Met(task, w) {
			hasMet = true
		} else {
			hasMet = hasMet || t.WasInHand(task, w)
			changes = slices.DeleteFunc(changes, func(r *history.Request) bool {
				return t.m.Roles.Of(r.From).Serves || task[0].Invoked > w.InjectStarted
			})
		}
		all = append(all, changes...)
	}
	return all, !hasMet
}

// byFaults traces a symptom whose failed operations are unknown. That needs all suspects to have aimed at the same request. Wrong data
// may come from any other operation or from the end of a caller, so under load or after a kill, it is left to trials. The
// comparison of rows knows its own try.
func (t tracer) byFaults() Symptom {
	s := t.symptom
	interrupted := t.Interrupted(t.suspects)
	hits := slices.DeleteFunc(slices.Clone(interrupted), func(r *history.Request) bool { return r.Outcome == "" })
	others := unaimed(t.suspects)
	isOfService := isCrash(s) || s.Checker == RecoveryTimeCheck || s.hasQuietRole()
	isSoloWithoutRestart := t.isOneRound() && !harshness.EndsNodes(t.suspects[0])
	isExact := isOfService || isSoloWithoutRestart || t.isOneRound() && s.Checker == AllOrNothingCheck
	if len(others) == 0 && len(t.names(hits)) == 1 && isExact {
		last := hits[len(hits)-1]
		hit := t.interruption(last, t.taskOf(last))
		// A crash may also come from a request that has shared the connection of the hit.
		pending := slices.DeleteFunc(interrupted, func(r *history.Request) bool {
			return r.Outcome == "" && last.Ended != history.Never && r.Sent > last.Ended
		})
		if names := t.names(pending); isCrash(s) && len(names) > 1 && !t.isOneRound() {
			s.Candidates = []Candidates{{Requests: names, Hit: &hit}}
			return s
		}
		return s.interruptedBy(hit)
	}
	for _, w := range others {
		interrupted = append(interrupted, t.Exposed(w, nil)...)
	}
	if len(interrupted) > 0 {
		s.Candidates = []Candidates{{Requests: t.names(interrupted), IsBlind: !s.Signature.HasFrame()}}
	}
	return s
}

// taskOf returns the operation that has caused a request, or nil.
func (t tracer) taskOf(r *history.Request) model.Task {
	keys := r.Keys
	if inFlight := t.InFlight(r); len(keys) == 0 && len(inFlight) == 1 && t.m.Roles.Of(r.From).Serves {
		keys = []string{inFlight[0].Key}
	}
	if len(keys) != 1 {
		return nil
	}
	return t.m.Tasks(keys)[0]
}

func (t tracer) names(requests []*history.Request) (names []string) {
	for _, r := range requests {
		names = withNew(names, t.Name(r))
	}
	slices.Sort(names)
	return names
}

// operationOf returns "" unless operations have names.
func (t tracer) operationOf(task model.Task) string {
	if task == nil || t.m.Expectations.Family != history.Applications {
		return ""
	}
	return task[0].ID
}

// withTraced adds a symptom, unless there is one for its request and operation.
func withTraced(all []Symptom, s Symptom) []Symptom {
	if slices.ContainsFunc(all, func(other Symptom) bool { return other.Scope == s.Scope }) {
		return all
	}
	return append(all, s)
}

func withCandidates(all []Candidates, c Candidates) []Candidates {
	isSame := func(other Candidates) bool {
		hasSameRequests := slices.Equal(other.Requests, c.Requests) && slices.Equal(other.Own, c.Own)
		return hasSameRequests && other.Operation == c.Operation && other.IsBlind == c.IsBlind
	}
	if slices.ContainsFunc(all, isSame) {
		return all
	}
	return append(all, c)
}

// stepsAround is the number of requests that a trace keeps before the one that was hit, and after it.
const stepsAround = 10

// interruption describes a hit. The operation may be nil.
func (t tracer) interruption(hit *history.Request, task model.Task) Interruption {
	i := Interruption{Request: t.Name(hit), Outcome: t.outcomeOf(hit), Operation: t.operationOf(task), Fault: t.faultAt(hit).Fault}
	caused := []*history.Request{hit}
	if task != nil {
		i.Key = task.Key()
		caused = t.Of(task, hit)
	}
	i.TraceID = hit.TraceID
	for _, r := range caused {
		i.TraceID = cmp.Or(i.TraceID, r.TraceID)
	}
	position := slices.Index(caused, hit)
	for _, r := range caused[max(0, position-stepsAround):min(len(caused), position+stepsAround+1)] {
		i.Steps = append(i.Steps, TraceStep{
			AtMS: Milliseconds(r.Sent), Request: t.Name(r), Outcome: t.outcomeOf(r), IsHit: r == hit, Statement: r.Statement,
		})
	}
	return i
}

// faultAt returns the fault that has hit a request. It returns the zero value if none lists it among its first hits.
func (t tracer) faultAt(r *history.Request) history.FaultWindow {
	isLike := func(hit history.RequestHit) bool {
		return hit.From == r.From && hit.Name == r.Name && hit.Outcome == r.Outcome
	}
	for _, w := range t.faults {
		if slices.ContainsFunc(w.Requests, isLike) && slices.Contains(t.Interrupted([]history.FaultWindow{w}), r) {
			return w
		}
	}
	return history.FaultWindow{}
}

func (t tracer) outcomeOf(r *history.Request) string {
	switch w := t.faultAt(r); {
	case hitsNodes(w):
		return kindOf(w.Fault)
	case r.Outcome != "", r.Response == history.ResponseOK:
		return r.Outcome
	case r.Response == history.ResponseError:
		return "error"
	}
	return "no response"
}
