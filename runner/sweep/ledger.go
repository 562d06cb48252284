package sweep

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/sweep/rows"
)

// leastUniqueID is the length from which an id, such as a UUID, names its row in any column.
const leastUniqueID = 16

// ledger gives each change to the run that has caused it.
//
// Suppose that order 17 adds a row to an outbox. While order 19 runs, a worker marks that row as sent, and inserts an invoice in the same
// transaction. The first change names order 17 by its row, and the second one by its transaction. So both join order 17 as late changes,
// and nothing has had to wait for the worker.
type ledger struct {
	byKey  map[int]*run
	byID   map[string][]insertion
	latest *run
	// hasCalls is set if the runs are calls. One route may make a kind of change at once, and another one late.
	hasCalls bool
	// warmUp stands for the operations before the stage.
	warmUp *run
	// namesRun has the kinds that have named a run after its step.
	namesRun map[rows.Kind]bool

	// An operation makes a shared kind of change to the rows of an earlier one, as to the basket of its user.
	isShared map[rows.Kind]bool
	// A background kind has come while no operation ran. An anonymous one of those is work of an operation that names none.
	isBackground, isAnonymous map[rows.Kind]bool
	// A late kind has joined an undisturbed run after its response. A slow one has taken longer than a try gets.
	isLate, isSlow map[rows.Kind]bool

	// An undivided kind has come without an owner, as the sum for a batch of jobs does. Which runs get it is chance, so it is not compared.
	isUndivided map[rows.Kind]bool
	// A routine kind is made by calls that only read too, so it is not compared either.
	isRoutine map[rows.Kind]bool
	// showsReads has the tables for which Change.ShowsReads holds.
	showsReads map[string]bool
	// lastSeen has the time of the latest change of each kind, whoever has got it.
	lastSeen map[rows.Kind]time.Duration
	// unowned has the movements of numbers that belong to no run.
	unowned []movement
	// backlog has the first late change of each run, in the order of their arrival.
	backlog []arrival
}

type insertion struct {
	table string
	owner *run
}

type movement struct {
	rows.Difference
	at time.Duration
}

type arrival struct {
	of *run
	at time.Duration
}

// sighting is a change, with the run in whose step it was seen. That is nil between steps.
type sighting struct {
	Change
	during *run
	at     time.Duration
}

func newLedger() *ledger {
	return &ledger{
		byKey: map[int]*run{}, byID: map[string][]insertion{}, warmUp: &run{isFirst: true}, namesRun: map[rows.Kind]bool{},
		isShared: map[rows.Kind]bool{}, isBackground: map[rows.Kind]bool{}, isAnonymous: map[rows.Kind]bool{},
		isLate: map[rows.Kind]bool{}, isSlow: map[rows.Kind]bool{}, isUndivided: map[rows.Kind]bool{},
		isRoutine: map[rows.Kind]bool{}, lastSeen: map[rows.Kind]time.Duration{}, showsReads: map[string]bool{},
	}
}

func newer(a, b *run) *run {
	if a == nil || b != nil && b.began > a.began {
		return b
	}
	return a
}

// named returns the run of a change, or nil.
//
// A user's first run may create an account, which all later runs change. So it counts only for the kinds that have named later runs too.
func (l *ledger) named(s sighting) *run {
	owner := l.newestIn(s.Change)
	if owner != nil && owner.isFirst && owner != s.during && !l.namesRun[s.Kind()] {
		return nil
	}
	return owner
}

// newestIn returns the newest run whose key, row or id a change has.
func (l *ledger) newestIn(c Change) (owner *run) {
	if c.Key >= 0 {
		owner = cmp.Or(l.byKey[c.Key], l.warmUp)
	}
	if c.Action() != rows.Insert {
		for _, in := range l.byID[c.OldID] {
			if in.table == c.Table {
				owner = newer(owner, in.owner)
			}
		}
		return owner
	}
	for column, cell := range c.New {
		for _, in := range l.byID[cell.Value()] {
			if len(cell.Value()) >= leastUniqueID || refersTo(column, in.table) {
				owner = newer(owner, in.owner)
			}
		}
	}
	return owner
}

// refersTo reports whether a column has the name of a table, as order_id and payload.orderId have that of shop_orders.
func refersTo(column, table string) bool {
	last := func(name string) string { return name[strings.LastIndexAny(name, "._")+1:] }
	stem := last(strings.TrimSuffix(sqlstate.SnakeCase(column), "_id"))
	word := last(sqlstate.SnakeCase(table))
	return stem != "" && slices.Contains([]string{stem, stem + "s", stem + "es", strings.TrimSuffix(stem, "y") + "ies"}, word)
}

// add takes the changes of one reading. While it learns, it also finds the shared kinds. It returns the changes that name no run.
func (l *ledger) add(all []sighting, limit time.Duration, isLearning bool) (unnamed []sighting) {
	for _, s := range all {
		if owner := l.newestIn(s.Change); owner != nil && !owner.isFirst && owner != s.during && !l.mayBePrompt(s) {
			l.namesRun[s.Kind()] = true
		}
	}
	for i, s := range all {
		kind := s.Kind()
		l.lastSeen[kind] = s.at
		l.showsReads[s.Table] = s.ShowsReads
		owner := l.named(s)
		isIndirect := owner == nil
		if isIndirect {
			owner = l.ownerOfTransaction(all, i)
		}
		mayBePrompt := l.mayBePrompt(s) && (owner != nil || !isStray(s))
		if isLearning && mayBePrompt && owner != nil && owner != s.during {
			l.isShared[kind] = true
		}
		switch {
		case mayBePrompt && (owner == nil || owner == s.during || l.isShared[kind] || !l.isRepair(all, i)):
			l.give(s.during, s)
		case l.isAnonymous[kind]:
			l.giveLate(l.latest, s, limit)
			l.latest.anonymous++
		case owner == l.warmUp:
		case owner != nil:
			s.IsIndirect = isIndirect && owner != s.during
			l.giveLate(owner, s, limit)
		default:
			if l.isInBatch(all, s) {
				l.isUndivided[kind] = true
			}
			unnamed = append(unnamed, s)
			for _, d := range rows.Movements([]rows.Change{s.Change.Change}) {
				l.unowned = append(l.unowned, movement{d, s.at})
			}
		}
	}
	return unnamed
}

// mayBePrompt is false for a new kind of change in a table that only workers use.
func (l *ledger) mayBePrompt(s sighting) bool {
	if s.during == nil || s.IsOfWorker || l.isBackground[s.Kind()] {
		return false
	}
	isInTable := func(kind rows.Kind) bool { return kind.Table == s.Table }
	isOfWorkers := slices.ContainsFunc(slices.Collect(maps.Keys(l.isLate)), isInTable)
	return !isOfWorkers || s.during.usuallyMakes(s.Step, isInTable) || l.newestIn(s.Change) == s.during
}

// isStray takes a change during a step that names no run. It reports whether undisturbed runs make that update only to their own new rows.
//
// Suppose that a step creates a repository and stores its size. A queue in the same process meanwhile stores the size of an older one.
func isStray(s sighting) bool {
	kind := s.Kind()
	mayUpdateOlderRow := func(o *subject) bool {
		return !slices.ContainsFunc(o.runs, func(r *run) bool { return !r.hasUpdatedOlderRow(kind) })
	}
	isUsual := s.Action() == rows.Update && s.during.usuallyMakes(s.Step, func(other rows.Kind) bool { return other == kind })
	isLearning := s.during.isReference // The other references may still lack their changes.
	return isUsual && !isLearning && !slices.ContainsFunc(s.during.subjects, mayUpdateOlderRow)
}

// isRepair takes a change of an older run that a serving node has made during a step. It tells a reconciler in that node from the step.
//
// Suppose that a try has left an empty basket. The next order of its user adds a line to that basket, and to no other. That is the usual work
// of its step. If the order has added a line to a basket of its own too, never adds one, or the line has the old key, then
// something else is completing the try.
func (l *ledger) isRepair(all []sighting, position int) bool {
	during := all[position].during
	isOwn := func(s sighting) bool { return l.named(s) == during }
	transaction := each.Filter(all, func(s sighting) bool { return s.Transaction == all[position].Transaction })
	return !slices.ContainsFunc(transaction, isOwn) && slices.ContainsFunc(transaction, func(s sighting) bool {
		hasOwn := slices.ContainsFunc(all, func(other sighting) bool { return other.Kind() == s.Kind() && isOwn(other) })
		owner := l.named(s)
		isUsual := during.usuallyMakes(s.Step, func(kind rows.Kind) bool { return kind == s.Kind() })
		return owner != nil && (hasOwn || l.byKey[s.Key] == owner || !isUsual)
	})
}

// isInBatch reports whether the transaction of a change has the rows of several runs.
func (l *ledger) isInBatch(all []sighting, s sighting) bool {
	var owners []*run
	for _, other := range all {
		if owner := l.newestIn(other.Change); owner != nil && other.Transaction == s.Transaction {
			owners = each.AppendNew(owners, owner)
		}
	}
	return len(owners) > 1
}

// ownerOfTransaction returns the only run that the other changes of a transaction name, or nil. A batch cannot be divided.
func (l *ledger) ownerOfTransaction(all []sighting, position int) (owner *run) {
	for _, other := range all {
		if other.Transaction != all[position].Transaction || other.at != all[position].at {
			continue
		}
		switch named := l.named(other); {
		case named == nil:
		case owner != nil && owner != named:
			return nil
		default:
			owner = named
		}
	}
	return owner
}

func (l *ledger) give(r *run, s sighting) {
	r.changes = append(r.changes, s.Change.Change)
	if s.Action() == rows.Insert {
		l.byID[s.NewID] = append(l.byID[s.NewID], insertion{s.Table, r})
	}
}

// giveLate keeps an overdue change out of a baseline if its kind usually comes in time. It is work for a later run, at a row that both share.
func (l *ledger) giveLate(r *run, s sighting, limit time.Duration) {
	kind := s.Kind()
	isOverdue := s.at > l.turnOf(r)+limit
	if isOverdue && l.isLate[kind] && !l.isSlow[kind] && r.isReference {
		return
	}
	s.IsLate = true
	l.give(r, s)
	if r.lag == 0 {
		r.lag = max(s.at-r.ended, time.Millisecond)
		l.backlog = append(l.backlog, arrival{r, s.at})
	}
	if !isOverdue {
		r.workTime = s.at - r.ended
	}
	if r.isReference && !l.hasCalls {
		l.isLate[kind] = true
		l.isBackground[kind] = l.isBackground[kind] || s.during == nil // Its worker has been too slow for the idle window.
	}
	if r.isReference && isOverdue && !l.hasCalls {
		l.isSlow[kind] = true
	}
}

// turnOf returns when the workers could have begun with a run: at its end, or once they had reached the runs before it.
func (l *ledger) turnOf(r *run) time.Duration {
	for _, a := range slices.Backward(l.backlog) {
		if a.at <= r.ended {
			break
		}
		if a.of.began < r.began && (r.lag == 0 || a.at <= r.ended+r.lag) {
			return a.at
		}
	}
	return r.ended
}

// classify finds the background kinds in the changes of the learning: those that have come between steps, and those that not each
// undisturbed run of an operation makes.
func (l *ledger) classify(all []sighting, subjects []*subject) {
	seen := map[*run]map[rows.Kind]bool{}
	for _, s := range all {
		if seen[s.during] == nil {
			seen[s.during] = map[rows.Kind]bool{}
		}
		seen[s.during][s.Kind()] = true
	}
	for _, s := range all {
		isUsualIn := func(o *subject) bool {
			return len(o.runs) > 0 && !slices.ContainsFunc(o.runs, func(r *run) bool { return !seen[r][s.Kind()] })
		}
		if s.during == nil || s.during.isReference && !slices.ContainsFunc(subjects, isUsualIn) {
			l.isBackground[s.Kind()] = true
		}
	}
}
