package sweep

import (
	"context"
	"maps"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/sweep/rows"
)

// sendUndisturbed passes the present call on. Its run may become a reference.
func (s *calls) sendUndisturbed(ctx context.Context) {
	c := s.present
	o := c.subject
	c.isUndisturbed = len(c.chain) == 0
	if c.isUndisturbed && c.variant.awaitsSlowRun() {
		s.drain(ctx)
		c.isSlow = true
	}
	if c.entry != nil && c.isUndisturbed && !s.pass.isLoud {
		c.entry.IsOvertaken = false
	}
	s.TakeSources()
	r := s.send(ctx, o, nil)
	if c.IsRead {
		s.shown = each.AppendNew(s.shown, s.TakeSources()...)
	}
	r.trace = s.promptTrace(r.began)
	switch {
	case c.hasLostTurn:
	case len(s.Script) == 0:
		s.pass.recorded = append(s.pass.recorded, r)
	case o.recorded == nil:
	case !c.isAcknowledged && c.response.IsServerError() && len(s.tries) > 0 && s.isReady(o):
		s.outlastErrors(ctx, r)
	case c.response.Shape != o.Shape || !s.hasUsualRows(r, o):
		c.isSlow = false
		s.noteUnusual(r, o)
	case c.isSlow:
		s.watchSlowly(ctx, r)
		fallthrough
	case c.isUndisturbed && (!s.pass.isLoud || !s.isReady(o) || s.awaitsWitness(o)):
		s.unsettled = append(s.unsettled, r)
	}
}

// hasUsualRows reports whether a run has changed the same tables in the same ways before its response.
func (s *calls) hasUsualRows(r *run, o *subject) bool {
	isTelling := func(kind rows.Kind) bool { return !s.IsLate[kind] && !s.IsUndivided[kind] && !s.IsRoutine[kind] }
	tablesOf := func(kinds []rows.Kind) []string {
		all := each.Map(each.Filter(kinds, isTelling), func(k rows.Kind) string { return k.Table + " " + string(k.Action) })
		return slices.Compact(slices.Sorted(slices.Values(all)))
	}
	return o.IsRead || slices.Equal(tablesOf(each.Map(r.changes, rows.Change.Kind)), tablesOf(o.Kinds))
}

// noteUnusual takes a run that differs from its recording without a fault. If no try explains that, then the data of an earlier pass does,
// or the call varies by itself. Another response derails the tests, whereas other rows may only lack what a first call creates.
func (s *calls) noteUnusual(r *run, o *subject) {
	hasUsualShape := r.call.response.Shape == o.Shape
	switch {
	case s.pass.isLoud || o.IsRead || len(r.call.chain) > 0:
	case s.passes > 1 && !hasUsualShape:
		s.Judge.NeedsNewData = true
		s.isSpent = true
		for _, other := range s.subjects {
			other.NeedsNewData = true
		}
	case s.passes > 1:
		s.pass.hasAdvanced = s.pass.hasAdvanced || !o.NeedsNewData
		o.NeedsNewData = true
		o.SuitsUsedData = false
	case hasUsualShape:
		s.unsettled = append(s.unsettled, r)
	}
}

// settleReferences lets an undisturbed run join its subject once it has the usual late work. Without that, a fault may have cost it a job.
func (s *calls) settleReferences() {
	s.unsettled = slices.DeleteFunc(s.unsettled, func(r *run) bool {
		isOld := s.Elapsed()-r.ended >= s.quietTime()
		if s.lacksLateWork(r) && (!isOld || len(s.tries) > 0) {
			return isOld
		}
		o := r.call.subject
		s.pass.hasAdvanced = s.pass.hasAdvanced || !s.isReady(o) && !o.NeedsNewData || len(o.runs) < o.Wanted || s.awaitsWitness(o)
		o.SuitsUsedData = o.SuitsUsedData || s.passes > 1 && !o.NeedsNewData && r.began > s.pass.began
		s.join(o, r)
		return true
	})
}

func (s *calls) lacksLateWork(r *run) bool {
	o := r.call.subject
	if len(o.runs) == 0 {
		return slices.ContainsFunc(slices.Collect(maps.Keys(r.call.variant.Late)), func(k rows.Kind) bool { return r.count(k) == 0 && !s.IsUndivided[k] })
	}
	return len(s.absentWork(o, r)) > 0
}

// noteVarying lists the tables that no call of a route can be judged by.
func (s *calls) noteVarying() {
	isCompared := map[history.LeftOut]bool{}
	var all []history.LeftOut
	for _, o := range each.Filter(s.subjects, func(o *subject) bool { return s.compares(o) && len(o.runs) >= o.Wanted }) {
		varying := s.ledger.baseline(o, scope{1, true}).VaryingTables()
		for _, table := range rows.Tables(slices.DeleteFunc(slices.Clone(o.runs[0].changes), func(c rows.Change) bool { return s.IsRoutine[c.Kind()] })) {
			l := history.LeftOut{Place: history.Place{Table: table}, Operation: o.Name}
			isDropped := !slices.Contains(rows.Tables(s.ledger.within(o.runs[0], scope{1, true})), table)
			isCompared[l] = isCompared[l] || !slices.Contains(varying, table) && !isDropped
			all = append(all, l)
		}
	}
	for _, l := range each.Filter(all, func(l history.LeftOut) bool { return !isCompared[l] }) {
		s.leaveOut(l)
	}
}
