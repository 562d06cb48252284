package sweep

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/feed"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
	"chaosctl/runner/sweep/rows"
)

const (
	// referenceRuns make the first baseline of an operation. The last one has another user, whose id would otherwise count as a constant.
	referenceRuns = 3
	// mixedRuns show the requests of a workload whose operations have no names.
	mixedRuns = 8
	// mostDeclined bounds the runs of an operation that the application mostly declines.
	mostDeclined = 12
	// idleWindow shows what workers and timers with a period of one second send and change.
	idleWindow = 1200 * time.Millisecond
	// slowestWorker is the time for which a stage expects a first sign of late work.
	slowestWorker = 5 * time.Second
	// lingerTime lets the requests pass that a node sends just after its response.
	lingerTime = 30 * time.Millisecond
)

// subjectOf returns the subject of an operation. Any other name stands for the choice of the workload, whose rows are not compared.
func (s *stage) subjectOf(name string) *subject {
	if s.subjects[name] == nil {
		o := &subject{isUnseen: true}
		o.Name = name
		for _, described := range s.Operations {
			if described.Name == name {
				o = &subject{Operation: described}
			}
		}
		o.again = func(ctx context.Context) *run { return s.undisturbed(ctx, o) }
		s.subjects[name] = o
	}
	return s.subjects[name]
}

func (o *subject) isMixed() bool { return o.Steps == 0 }

// learn runs some operations without faults, and then idles once. It returns the requests at which faults can aim.
func (s *stage) learn(ctx context.Context, subjects []*subject) (points []point) {
	began := s.Elapsed()
	s.isLearning = true
	var prompt [][2]time.Duration
	for _, o := range subjects {
		if s.goesOn(ctx) {
			from := s.Elapsed()
			s.learnSubject(ctx, o)
			points = append(points, s.pointsOf(o, from)...)
		}
	}
	for _, r := range s.ledger.byKey {
		prompt = append(prompt, [2]time.Duration{r.began, r.ended})
	}
	if s.ComparesRows || s.order != nil {
		s.learnedAt = s.Elapsed()
		s.idle(ctx, idleWindow, nil)
		s.idle(ctx, s.Limit, s.hasNoBacklog)
	}
	if s.HasWorkers && s.HasInvariants && !s.IsUndamaged(ctx) {
		s.result.HasEnded = true
	}
	s.collect(ctx, nil)
	s.isLearning = false
	s.ledger.classify(slices.Concat(s.learned...), subjects)
	var unnamed []sighting
	for _, reading := range s.learned {
		unnamed = append(unnamed, s.ledger.add(reading, s.Limit, true)...)
	}
	s.learned = nil
	points = append(points, s.latePoints(subjects, points, began, prompt)...)
	s.learnAnonymousWork(ctx, subjects, unnamed)
	for _, o := range subjects { // An operation that only calls providers has its own data elsewhere.
		isStored := func(c rows.Change) bool { return c.Class == feed.Stored }
		o.isUnseen = o.isUnseen || len(o.runs) > 0 && len(o.runs[0].changes) > 0 && !slices.ContainsFunc(o.runs[0].changes, isStored)
	}
	return points
}

// hasNoBacklog reports whether the workers have rested for half a window, as far as the tables and keys of operations show. They may
// have begun with the jobs of the warm-up. A heartbeat has neither.
func (s *stage) hasNoBacklog() bool {
	isOfStep := map[string]bool{}
	for _, c := range slices.Concat(s.learned...) {
		isOfStep[c.Table] = isOfStep[c.Table] || c.during != nil && c.Action() == rows.Insert && !c.IsOfWorker
		if (isOfStep[c.Table] || c.Key >= 0) && s.Elapsed()-c.at < idleWindow/2 {
			return false
		}
	}
	return true
}

// learnSubject first lets all runs draw the same small random numbers, which makes their amounts equal. That does not suit a seat that
// can be booked only once, and an operation may also need the data of the others.
func (s *stage) learnSubject(ctx context.Context, o *subject) {
	o.baselines = nil
	if o.isMixed() {
		o.mayDecline = true
		o.runs = nil
		for range mixedRuns {
			o.runs = append(o.runs, s.send(ctx, o, nil))
		}
		return
	}
	for mode := range 3 {
		o.choices = 0
		if mode == 0 {
			o.choices = s.random.Uint64() | 1
		}
		o.mayDecline = mode > 0
		o.needsOthers = mode == 2
		if s.sendReferences(ctx, o) && (mode == 2 || o.IsRead || s.hasChanged(o.runs)) {
			return
		}
	}
	if len(o.runs) < referenceRuns {
		o.runs = nil
		s.result.Database.Unlearned = each.AppendNew(s.result.Database.Unlearned, o.Name)
	}
}

// hasChanged reports whether the last of some runs has changed a row. Without a database, any has.
func (s *stage) hasChanged(runs []*run) bool {
	last := runs[len(runs)-1]
	isOfLast := func(c sighting) bool { return c.at >= last.began }
	return !s.ComparesRows || s.HasWorkers || len(last.changes) > 0 || slices.ContainsFunc(slices.Concat(s.learned...), isOfLast)
}

// sendReferences reports whether enough runs were acknowledged.
func (s *stage) sendReferences(ctx context.Context, o *subject) bool {
	o.runs = nil
	users := [...]int{s.user, s.user, s.spareUser}
	defer func() { s.user = users[0] }()
	for declined := 0; len(o.runs) < referenceRuns && s.goesOn(ctx); {
		s.user = users[len(o.runs)]
		s.prepare(ctx, o)
		s.TakeSources()
		sources := map[int][]string{}
		r := s.send(ctx, o, func(r *run) { sources[r.step] = s.TakeSources() })
		switch {
		case !r.isAcknowledged():
			declined++
		case !r.isFirst:
			r.isReference = true
			o.runs = append(o.runs, r)
			s.sources[r] = sources
			s.awaitAnonymousWork(ctx, o, r, false)
		}
		if declined == mostDeclined || declined > 1 && !o.mayDecline {
			return false
		}
		s.idle(ctx, lingerTime*time.Duration(countIf(!r.isFirst)), nil)
	}
	return len(o.runs) == referenceRuns
}

// prepare sends the other changes, if an operation needs their data.
func (s *stage) prepare(ctx context.Context, o *subject) {
	for _, other := range s.Operations {
		if o.needsOthers && other.Name != o.Name && !other.IsRead {
			s.send(ctx, s.subjectOf(other.Name), nil)
		}
	}
}

// pointsOf returns the requests that each undisturbed run has caused before its response. Those of the last step come first, because
// the earlier steps mostly prepare it.
func (s *stage) pointsOf(o *subject, since time.Duration) (points []point) {
	log := s.RequestsSince(since)
	counts := map[race.Request]int{}
	var trace []Request
	for _, r := range o.runs {
		trace = numbered(each.Filter(log, func(q Request) bool { return r.began <= q.Sent && q.Sent <= r.ended && !q.IsOfWorker }))
		for _, q := range trace {
			o.isUnseen = o.isUnseen || q.IsUnseen
			counts[q.Request]++
			isUsual := counts[q.Request] == len(o.runs) || o.isMixed() && counts[q.Request] == 2
			if isUsual {
				step := each.Count(r.stepsBegan, func(at time.Duration) bool { return at <= q.Sent })
				points = append(points, point{Request: q, Operation: o.Name, Position: -step})
			}
		}
	}
	slices.SortStableFunc(points, func(a, b point) int { return a.Position - b.Position })
	for i := range points {
		points[i].Position = i
	}
	return points
}

// numbered counts the equal requests of a trace.
func numbered(trace []Request) []Request {
	counts := map[race.Request]int{}
	for i, q := range trace {
		counts[q.Request]++
		trace[i].Nth = counts[q.Request]
	}
	return trace
}

// latePoints returns the requests of workers and timers. Each belongs to the operation whose key it has, or else to one with late work.
func (s *stage) latePoints(subjects []*subject, known []point, since time.Duration, prompt [][2]time.Duration) (points []point) {
	fallback := schedule.AnyOperation
	byKey := map[string]string{}
	for _, o := range slices.Backward(subjects) {
		if !o.IsRead && (o.hasLateWork() || !s.subjectOf(fallback).hasLateWork()) {
			fallback = o.Name
		}
		for _, r := range o.runs {
			byKey[r.last().Key] = o.Name
		}
	}
	counts := map[race.Request]int{}
	for _, q := range s.RequestsSince(since) {
		isPrompt := slices.ContainsFunc(prompt, func(run [2]time.Duration) bool { return run[0] <= q.Sent && q.Sent <= run[1] })
		if isPrompt && !q.IsOfWorker || q.IsHandshake {
			continue
		}
		q.Nth = 1
		counts[q.Request]++
		p := point{Request: q, Operation: fallback, IsLate: true, Position: len(points)}
		isListed := func(other point) bool { return other.Request.Request == q.Request }
		for _, key := range q.Keys {
			if name, isKnown := byKey[key]; isKnown {
				p.Operation = name
			}
		}
		s.subjectOf(p.Operation).isUnseen = s.subjectOf(p.Operation).isUnseen || q.IsUnseen
		// A request that has come only once may be that of a slow timer.
		if counts[q.Request] == 2 && !slices.ContainsFunc(known, isListed) {
			points = append(points, p)
		}
	}
	return points
}

// learnAnonymousWork handles workers whose changes name no run, such as one that takes an amount from a queue and adds it to a balance.
// Only time can attribute those, so each run must wait for them. A second idle window tells them from the changes of a timer.
func (s *stage) learnAnonymousWork(ctx context.Context, subjects []*subject, unnamed []sighting) {
	counts := map[rows.Kind]int{}
	for _, c := range unnamed {
		counts[c.Kind()] += countIf(c.AddsUp() && !s.ledger.isLate[c.Kind()]) // The late work of a first run has no owner either.
	}
	if !slices.ContainsFunc(unnamed, func(c sighting) bool { return counts[c.Kind()] > 0 }) {
		return
	}
	s.isLearning = true
	s.idle(ctx, idleWindow, nil)
	s.isLearning = false
	for _, reading := range s.learned {
		for _, c := range s.ledger.add(reading, s.Limit, false) {
			delete(counts, c.Kind())
			if !slices.ContainsFunc(subjects, func(o *subject) bool { return o.changes(c.Table) }) {
				s.leaveOut(history.LeftOut{Place: history.Place{Table: c.Table}})
			}
		}
	}
	s.learned = nil
	for kind, count := range counts {
		if count > 0 {
			s.ledger.isAnonymous[kind] = true
		}
	}
	for _, o := range subjects {
		if len(s.ledger.isAnonymous) > 0 && !o.IsRead && len(o.runs) > 0 && !o.isMixed() {
			s.prepare(ctx, o)
			first := s.send(ctx, o, nil)
			s.idle(ctx, idleWindow, nil)
			o.anonymous = first.anonymous
			s.sendReferences(ctx, o)
		}
	}
}

// awaitAnonymousWork keeps the next run from getting the changes of this one. After a fault, there may be more of them than usual.
func (s *stage) awaitAnonymousWork(ctx context.Context, o *subject, r *run, mayBeMore bool) {
	if o.anonymous == 0 {
		return
	}
	if mayBeMore {
		s.idle(ctx, min(idleWindow, 2*o.workTime()), nil)
	}
	if r.isAcknowledged() || len(r.changes) > 0 {
		s.idle(ctx, s.Limit-(s.Elapsed()-r.ended), func() bool { return r.anonymous >= o.anonymous })
	}
}

// isShown reports whether an operation that only reads, or such a step of one operation, uses a table. It may, if its reads are
// unknown.
func (s *stage) isShown(ctx context.Context, o *subject, table string) bool {
	if !s.ledger.showsReads[table] {
		return true
	}
	if !s.hasRead {
		s.hasRead = true
		for _, other := range s.Operations {
			if other.IsRead {
				s.TakeSources()
				s.send(ctx, s.subjectOf(other.Name), nil)
				s.shown = append(s.shown, s.TakeSources()...)
			}
		}
	}
	name := sourceName(table)
	return slices.Contains(s.shown, name) || slices.ContainsFunc(o.runs, func(r *run) bool {
		for step, sources := range s.sources[r] {
			hasChanged := slices.ContainsFunc(r.changes, func(c rows.Change) bool { return c.Step == step && !c.IsLate })
			if !hasChanged && slices.Contains(sources, name) && !o.hasLateWork() {
				return true
			}
		}
		return false
	})
}
