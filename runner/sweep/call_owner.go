package sweep

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/feed"
	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/sweep/rows"
)

// mostCandidates bounds the variants that one change sends into a slow run.
const mostCandidates = 3

var (
	isNumber = regexp.MustCompile(`^-?[\d.]+$`)
	// longWord matches what may be a key inside a longer text.
	longWord = regexp.MustCompile(`[\w-]{8,}`)
	plural   = regexp.MustCompile(`(?:ies|y|e?s|e)$`)
)

// evidence is what ties changes to the run of a call.
//
// A test has no keys of ours, and its later calls work on the rows of earlier ones. Suppose that POST /users has created user 17, and that
// DELETE /users/17 removes that row just after its response. Both calls name the row. So a late change joins only a run whose variant
// makes such changes: the one that shares the most names with it. A change that no variant explains sends the calls that it names into a
// slow run, in which the gate waits before and after the call. That shows which of them it follows.
type evidence struct {
	call  *call
	index int
	try   *try
	// names has the values that the call has sent, and the rows that it has created. A number has its noun, as in "user 17".
	names           map[string]bool
	values, numbers []string
	// created has those rows alone, and ids the stored numbers that are ids of its pass.
	created, ids []string
	// isOvertaken is set if later calls have changed its rows, as a test does that cleans up, or may have got its changes.
	isOvertaken bool

	trace      []Request
	lastChange time.Duration
}

// adopt makes a new run one of the present call.
func (s *calls) adopt(r *run) {
	r.evidence = evidence{call: s.present, index: s.runs, names: map[string]bool{}}
	for _, f := range s.present.Fields {
		for _, name := range namesOf(f.Name, f.Value) {
			r.names[name] = true
		}
		if isNumber.MatchString(f.Value) {
			r.numbers = append(r.numbers, f.Value)
		} else if !slices.Contains([]string{"", "true", "false"}, f.Value) {
			r.values = each.AppendNew(r.values, f.Value)
		}
	}
	slices.SortFunc(r.values, func(a, b string) int { return len(b) - len(a) })
	s.register(r.index, r)
	isOld := func(old *run) bool { return old.ended < r.began-2*s.Limit && !s.isOpen(old) }
	s.recent = append(slices.DeleteFunc(s.recent, isOld), r)
}

func (s *calls) isOpen(r *run) bool { return r.try != nil && slices.Contains(s.unjudged, r.try) }

// namesOf returns no name for a number in a field that is no id, because amounts repeat.
func namesOf(field, value string) []string {
	noun, isID := strings.CutSuffix(strings.TrimSuffix(sqlstate.SnakeCase(field), "s"), "_id")
	switch {
	case !isNumber.MatchString(value) && value != "" && value != "true" && value != "false":
		return append(longWord.FindAllString(value, -1), value)
	case isID || noun == "id":
		return []string{plural.ReplaceAllString(noun[strings.LastIndexAny(noun, "._")+1:], "") + " " + value}
	}
	return nil
}

// rowName is the name under which other rows and paths refer to a row.
func rowName(c rows.Change) string {
	names := namesOf(c.Table+"_id", c.OldID)
	if len(names) == 0 {
		return ""
	}
	return names[len(names)-1]
}

func namesIn(c rows.Change) (names []string) {
	if c.Action() != rows.Insert {
		names = append(names, rowName(c), "id "+c.OldID)
	}
	row := c.New
	if row == nil {
		row = c.Old
	}
	for column, cell := range row {
		if !cell.IsTime() && column != "id" {
			names = append(names, namesOf(column, cell.Value())...)
		}
	}
	return each.Unique(names)
}

func (r *run) shares(names []string) int {
	return each.Count(names, func(name string) bool { return r.names[name] })
}

// attribute gives the changes of one reading to their calls. One that names none has the names of its transaction.
func (s *calls) attribute(all []sighting) {
	names := each.Map(all, func(c sighting) []string { return namesIn(c.Change.Change) })
	inTransaction := map[string][]string{}
	for i, c := range all {
		if len(inTransaction[c.Transaction]) < mostWitnesses*mostWitnesses {
			inTransaction[c.Transaction] = append(inTransaction[c.Transaction], names[i]...)
		}
	}
	for i, c := range all {
		s.ledger.lastSeen[c.Kind()] = c.at
		s.ledger.showsReads[c.Table] = c.ShowsReads
		var owner *run
		if !c.IsOfTests {
			if !slices.ContainsFunc(s.recent, func(r *run) bool { return r.shares(names[i]) > 0 }) {
				c.IsIndirect = !c.ShowsReads // Other stores tell only which changes one reading has had.
				names[i] = each.Unique(inTransaction[c.Transaction])
			}
			s.pass.lastChange = c.at
			owner = s.give(c, names[i])
		}
		if c.Action() != rows.Insert && (owner != nil || c.IsOfTests || c.Action() == rows.Delete) {
			s.noteOvertaken(c, owner)
		}
	}
}

// noteOvertaken marks the runs whose row another call or a fixture has changed. A truncation has no id, and concerns all.
func (s *calls) noteOvertaken(c sighting, owner *run) {
	name := rowName(c.Change.Change)
	for _, r := range s.recent {
		if (c.OldID == "" || r.names[name]) && (owner == nil || owner.call != r.call) {
			r.isOvertaken = true
			if r.call.entry != nil && r.call.isUndisturbed {
				r.call.entry.IsOvertaken = true
			}
		}
	}
}

// best returns the run that shares the most names with a change, or nil. Of equal ones, it takes the newest.
func (s *calls) best(names []string, mayOwn func(*run) bool) (owner *run) {
	most := 1
	for _, r := range s.recent {
		if shared := r.shares(names); shared >= most && mayOwn(r) {
			if owner != nil && shared == most && owner.call != r.call {
				owner.isOvertaken = true
			}
			owner, most = r, shared
		}
	}
	return owner
}

// newestOf marks the other runs that match, because they may have been the owner.
func (s *calls) newestOf(matches func(*run) bool) (newest *run) {
	for _, r := range each.Filter(s.recent, matches) {
		if newest != nil {
			newest.isOvertaken = true
		}
		newest = r
	}
	return newest
}

// give returns the owner of a change, or nil.
func (s *calls) give(c sighting, names []string) *run {
	kind := c.Kind()
	makesIt := func(r *run) bool { return r.call.variant.makes(c.Change) }
	isLate := slices.ContainsFunc(slices.Collect(maps.Values(s.Variants)), func(v *variant) bool { return v.makes(c.Change) })
	step := c.during
	if step != nil && step.call.isSlow && step.call.variant.Asked[kind] && !c.IsOfWorker { // Its work has been quick this time.
		s.learnLateKind(step, kind)
	}
	if step != nil && !c.IsOfWorker && (!isLate || !step.call.IsRead && (step.shares(names) > 0 || step.usually(kind) > 0)) {
		// A node that serves may also finish or repair an earlier call meanwhile.
		older := s.best(names, func(r *run) bool {
			lacksIt := r.count(kind) < max(1, r.usually(kind))
			return r.call != step.call && lacksIt && (makesIt(r) || s.isOpen(r) && (r.usually(kind) > 0 || step.usually(kind) == 0))
		})
		isExpected := step.shares(names) > 0 && step.count(kind) < step.usually(kind) && c.Action() != rows.Insert
		if older != nil && older.shares(names) > step.shares(names) && !isExpected && (makesIt(older) || s.mayRepair(older, c, names)) {
			return s.giveTo(older, c, names, true)
		}
		return s.giveTo(step, c, names, false)
	}
	watched := cmp.Or(s.watched, step)
	owner := s.best(names, makesIt)
	if owner == nil && c.Class != feed.Stored { // A mail may name no call, so the newest one that still lacks it gets it.
		owner = s.newestOf(func(r *run) bool {
			return makesIt(r) && r.call.isAcknowledged && r.count(kind) < max(1, r.usually(kind))
		})
	}
	if owner == nil && watched != nil && makesIt(watched) {
		owner = watched
	}
	if open := s.best(names, s.isOpen); owner == nil && open != nil && s.mayRepair(open, c, names) {
		owner = open
	}
	if (owner == nil || owner == watched) && watched != nil && watched.call.isSlow && !watched.call.variant.Late[kind] {
		owner = watched
		s.learnLateKind(watched, kind)
	}
	if owner != nil {
		return s.giveTo(owner, c, names, true)
	}
	s.IsUndivided[kind] = true
	for _, d := range rows.Movements([]rows.Change{c.Change.Change}) {
		s.ledger.unowned = append(s.ledger.unowned, movement{d, c.at})
	}
	s.strays = append(s.strays, stray{c, s.candidates(c, names)})
	return nil
}

// mayRepair reports whether a change can only be the application's reaction to a try. It may also be the work of a later call, such as
// a cleanup, and the try then counts as overtaken.
func (s *calls) mayRepair(t *run, c sighting, names []string) bool {
	mayBeOf := func(later *run) bool {
		isRelated := c.Action() == rows.Delete || later.call.Route != t.call.Route && later.shares(names) > 0
		return later.began > t.began && later.call != t.call && !later.call.IsRead && isRelated
	}
	isDoubtful := t.usually(c.Kind()) == 0 && slices.ContainsFunc(s.recent, mayBeOf)
	t.isOvertaken = t.isOvertaken || isDoubtful
	return !isDoubtful
}

// makes reports whether a change may be late work of the variant. A store without transactions merges the changes of one reading, so
// there only the table tells.
func (v *variant) makes(c Change) bool {
	for kind := range v.Late {
		if kind == c.Kind() || kind.Table == c.Table && !c.ShowsReads {
			return true
		}
	}
	return false
}

func (r *run) count(kind rows.Kind) int {
	return each.Count(r.changes, func(c rows.Change) bool { return c.Kind() == kind })
}

// usually returns how many changes of a kind the first reference of a call has.
func (r *run) usually(kind rows.Kind) int {
	if runs := r.call.subject.runs; len(runs) > 0 {
		return runs[0].count(kind)
	}
	return 0
}

func (s *calls) giveTo(r *run, c sighting, names []string, isLate bool) *run {
	own := &c.Change.Change
	*own = own.Marked(r.values, r.numbers)
	own.IsLate = r.call.variant.makes(c.Change)
	isUnclear := r.shares(names) == 0 || r.call.variant.Unclear[c.Kind()] && !own.IsLate
	own.IsIndirect = (own.IsIndirect || isUnclear) && c.Class == feed.Stored
	r.lastChange = c.at
	switch name := rowName(*own); own.Action() {
	case rows.Insert:
		if !isLate || !own.IsIndirect {
			r.names[name] = true
			r.names["id "+own.NewID] = true
			r.created = append(r.created, name)
		}
		s.pass.isID[own.NewID] = true
	case rows.Delete:
		if slices.Contains(r.created, name) { // Another call may use the name of a queue or a lock again.
			delete(r.names, name)
		}
	case rows.Update:
	}
	r.ids = each.AppendNew(r.ids, each.Filter(own.Numbers(), func(number string) bool { return s.pass.isID[number] })...)
	if isLate {
		s.ledger.giveLate(r, c, s.Limit)
	} else {
		s.ledger.give(r, c)
	}
	return r
}

// learnLateKind drops the references that have missed such a change. The other variants that it has named need no slow run for it.
func (s *calls) learnLateKind(of *run, kind rows.Kind) {
	v := of.call.variant
	v.Late = withKind(v.Late, kind)
	s.IsLate[kind] = true
	for i, c := range of.changes {
		of.changes[i].IsLate = c.IsLate || c.Kind() == kind
	}
	for _, o := range s.subjects {
		if s.Variants[o.Variant] == v {
			o.baselines = nil
			o.runs = nil
		}
	}
	for _, other := range s.Variants {
		delete(other.Asked, kind)
		if other != v && len(other.Asked) == 0 && !s.HasInvariants {
			other.Patience = 0
		}
	}
}

// stray is a change without an owner, and the calls that it may have followed.
type stray struct {
	sighting
	candidates []*run
}

// candidates returns the newest calls that a change names. A node that serves mostly does such work just after the response, so one
// candidate is enough for it. The next change names the next one, if that was wrong.
func (s *calls) candidates(c sighting, names []string) (found []*run) {
	if last := len(s.strays) - 1; last >= 0 && !c.IsOfWorker && s.watched == nil && c.at-s.strays[last].at < 2*quietGap {
		return s.strays[last].candidates
	}
	most := 1 + (mostCandidates-1)*countIf(c.IsOfWorker)
	for _, r := range slices.Backward(s.recent) {
		v := r.call.variant
		mayWork := !r.call.IsRead && (!r.call.response.Shape.HasError || len(r.changes) > 0)
		isRelated := mayWork && (r.shares(names) > 0 || r == s.watched && !c.IsOfWorker || c.Class != feed.Stored)
		switch {
		case !isRelated:
		case len(found) == most, len(v.Late) > 0 && c.at-r.ended < v.Waited:
			return found
		case v.Waited == 0 || !s.IsLate[c.Kind()] && v.Waited < min(c.at-r.ended, s.Limit):
			found = append(found, r)
		}
	}
	return found
}

// askForSlowRuns gives a worker at least an idle window, because the wait for its next poll is chance.
func (s *calls) askForSlowRuns() {
	for _, c := range s.strays {
		if s.IsRoutine[c.Kind()] || slices.ContainsFunc(c.candidates, func(r *run) bool { return !r.call.isUndisturbed || r.call.variant.Late[c.Kind()] }) {
			continue
		}
		for i, r := range c.candidates {
			v := r.call.variant
			if lag := c.at - r.ended; lag <= s.Limit {
				v.Patience = max(v.Patience, min(s.Limit, lag+mostCredit), idleWindow*time.Duration(countIf(c.IsOfWorker)))
				v.Asked = withKind(v.Asked, c.Kind())
			} else if i == 0 && !s.IsLate[c.Kind()] {
				s.IsSlow[c.Kind()] = true
			}
		}
	}
	s.strays = nil
}

func withKind(set map[rows.Kind]bool, kind rows.Kind) map[rows.Kind]bool {
	if set == nil {
		set = map[rows.Kind]bool{}
	}
	set[kind] = true
	return set
}
