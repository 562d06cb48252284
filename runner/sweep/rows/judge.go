package rows

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/feed"
	"chaosctl/cluster/sqlstate"
)

// logTable is the only list of names. It excuses extra rows, and never a missing one.
var logTable = regexp.MustCompile(`(^|[_.: ])(log|audit\w*|activity|activities|history|histories|version|revision|event|visit|attempt|trail)s?($|[_.:])`)

// The excuses. A difference with one of them is listed, and fails only with all_or_nothing: true.
const (
	isReaction = "a reaction"
	isCanceled = "canceled by the application"
	isLog      = "a log or a message"
	isLock     = "a lock"
	isUnshown  = "never shown"
	isOnlyTime = "only a time"
)

// Try is the evidence of one disturbed run.
type Try struct {
	Changes []Change
	// Usual is the baseline of the steps that were sent. UntilHit ends with the disturbed step, which is Step.
	Usual, UntilHit *Baseline
	Step            int

	// SawError is set if the client got an error. IsOwnRetry is set if it then tried again, although its description does not.
	SawError, IsOwnRetry bool
	// WasDone is set if that retry has followed an attempt which had done all its work before the error.
	WasDone bool
	// HasGivenUp is set if its last attempt has failed too.
	HasGivenUp bool

	// IsShown reports whether a step that only reads has used a table.
	IsShown func(table string) bool
	// Later has the movements of older rows since the try that no undisturbed run would have made.
	Later []Difference
	// Following returns the changes of each later run.
	Following func() [][]Change
}

// Judge returns the differences of a try. Those without an excuse are damage.
func Judge(t Try) []Difference {
	j := judge{Try: t, ownRows: map[rowID]bool{}}
	for _, c := range t.Changes {
		if c.Action() == Insert && c.Class == feed.Stored {
			j.ownRows[rowID{c.Table, c.NewID}] = true
		}
	}
	j.marks = j.findMarks()
	all := t.Usual.Compare(t.Changes)
	all = slices.DeleteFunc(slices.Clone(all), func(d Difference) bool { return j.isNoDifference(d, all) })
	hasCanceled := len(all) > 0 && j.hasCanceled()
	for i, d := range all {
		all[i].Excuse = j.excuse(d)
		// A cancellation explains no second set of rows, unless the client has asked twice.
		if all[i].Excuse == "" && hasCanceled && (d.How != Extra || t.SawError) {
			all[i].Excuse = isCanceled
		}
	}
	return all
}

// Damage returns the differences without an excuse.
func Damage(all []Difference) []Difference {
	return slices.DeleteFunc(slices.Clone(all), func(d Difference) bool { return d.Excuse != "" })
}

type judge struct {
	Try
	ownRows map[rowID]bool // A mark can cancel these.
	marks   map[column]bool
}

// findMarks returns the columns in which the application has canceled, soft-deleted or reversed a row of this try. Such a row ends with
// a value that the step never writes, after the try has begun its table in the usual way.
func (j judge) findMarks() map[column]bool {
	finals := map[rowID]Row{}
	for _, c := range net(j.Changes) {
		finals[rowID{c.Table, c.NewID}] = c.New
	}
	marks := map[column]bool{}
	isBegun := map[string]bool{}
	for _, c := range j.Changes {
		id := rowID{c.Table, c.NewID}
		if !j.ownRows[id] || c.New == nil || !c.IsLate && c.Step > j.Step {
			continue
		}
		unusual := slices.DeleteFunc(c.written(), func(name string) bool { return !j.isUnusual(c, name) })
		for _, name := range unusual {
			if isBegun[c.Table] && finals[id][name].text == c.New[name].text {
				marks[column{c.Table, name}] = true
			}
		}
		isBegun[c.Table] = isBegun[c.Table] || len(unusual) == 0
	}
	return marks
}

// isUnusual reports whether no undisturbed run writes a value. Another amount is no mark, unless it reverses a usual one.
func (j judge) isUnusual(c Change, name string) bool {
	at := column{c.Table, name}
	cell := c.New[name]
	usual := j.UntilHit.values[at]
	isMasked := j.UntilHit.isMasked[site{at, Insert}] || j.UntilHit.isMasked[site{at, Update}]
	switch {
	case cell.raw == "", usual[cell.text], isMasked:
		return false
	case len(usual) == 0, cell.isTime:
		return true
	case strings.Contains(cell.text, keyMark):
		return false
	case cell.hasAmount:
		isAppliedAgain := math.Abs(c.delta(name)) > 1 && c.delta(name) == j.UntilHit.deltas[at]
		isFlag := c.Action() == Update && !isAppliedAgain && (j.SawError || !j.UntilHit.isUpdated[at])
		return isFlag || usual["-"+cell.text] || usual[strings.TrimPrefix(cell.text, "-")]
	}
	return true
}

// hasCanceled reports whether the application has marked its rows, and has restored the older ones.
func (j judge) hasCanceled() bool {
	isRestoredFrom := func(step int) bool {
		older := slices.DeleteFunc(slices.Clone(j.Changes), func(c Change) bool {
			return j.ownRows[rowID{c.Table, c.NewID}] || !c.IsLate && c.Step < step
		})
		left := j.Usual.differences(nil, j.Usual.factsOf(net(older)))
		return !slices.ContainsFunc(left, func(d Difference) bool { return !j.isNoDifference(d, left) && j.excuse(d) == "" })
	}
	return len(j.marks) > 0 && (isRestoredFrom(j.Step) || isRestoredFrom(0))
}

// isNoDifference reports whether a correct application may have a difference even if each one is to fail.
func (j judge) isNoDifference(d Difference, all []Difference) bool {
	return j.countsWrites(d) || j.isCorrected(d) || j.hasCaughtUp(d) || isUpsert(d, all) || j.isOfRetry(d)
}

// isOfRetry reports whether only a needless retry has caused a difference. That does not excuse a second charge, or a job that is lost.
func (j judge) isOfRetry(d Difference) bool {
	return j.WasDone && j.Usual.classes[d.Table] != feed.Object && (d.How != Lacks || !j.Usual.isOfWorker[d.Table])
}

// countsWrites reports whether a number is a version, which grows by one with other changes, or counts the attempts of a worker.
//
// Suppose that two clients read 7 votes, and each stores 8 beside its own name. The second one changes the name without the number, which
// never happens to a version. So that is a lost update.
func (j judge) countsWrites(d Difference) (counts bool) {
	othersOf := func(c Change) []string {
		return slices.DeleteFunc(c.updated(), func(name string) bool { return name == d.Column || c.New[name].isTime })
	}
	for _, c := range j.Changes {
		if c.Table != d.Table || !slices.Contains(c.updated(), d.Column) {
			continue
		}
		isJob := c.IsLate && j.ownRows[rowID{c.Table, c.NewID}] && d.How != Lacks
		others := othersOf(c)
		isUncounted := func(u Change) bool {
			return u.Table == c.Table && u.NewID == c.NewID && u.delta(d.Column) == 0 && slices.Equal(othersOf(u), others)
		}
		isVersion := len(others) > 0 && (d.How != Lacks || !slices.ContainsFunc(j.Changes, isUncounted))
		if c.delta(d.Column) != 1 || !isVersion && !isJob {
			return false
		}
		counts = true
	}
	return counts
}

// hasCaughtUp reports whether a later run has moved a cursor past the row of the try. A counter stays behind.
func (j judge) hasCaughtUp(d Difference) bool {
	_, isCursor := j.Usual.cursors[column{d.Table, d.Column}]
	return isCursor && d.How == Lacks && slices.ContainsFunc(j.Following(), func(run []Change) bool {
		return slices.ContainsFunc(run, func(c Change) bool {
			return c.Table == d.Table && c.delta(d.Column) > 1 && j.Usual.movesCursor(c, d.Column, run)
		})
	})
}

// isCorrected reports whether later movements have made up for a number of an older row. One recount mends several tries at once.
func (j judge) isCorrected(d Difference) bool {
	const tolerance = 1e-6
	if d.Surplus == 0 {
		return false
	}
	return slices.ContainsFunc(j.Later, func(later Difference) bool {
		times := -later.Surplus / d.Surplus
		return later.Place == d.Place && times > 1-tolerance && math.Abs(times-math.Round(times)) < tolerance
	})
}

// isUpsert reports whether a difference is a part of an insert in place of the usual update of its table, or the reverse. Which of them a
// run makes depends on what earlier ones have left, such as an empty basket.
func isUpsert(d Difference, all []Difference) bool {
	isCounterpart := func(other Difference) bool {
		hasOpposite := d.How == Lacks && other.How == Extra || d.How == Extra && other.How == Lacks
		isOfRow := func(d Difference) bool { return d.Action == Insert && d.Column == "" }
		return other.Table == d.Table && hasOpposite && (isOfRow(d) && other.Action == Update || d.Action == Update && isOfRow(other))
	}
	return slices.ContainsFunc(all, isCounterpart)
}

// excuse returns why a difference is only listed, or "".
func (j judge) excuse(d Difference) string {
	at := column{d.Table, d.Column}
	isNewRow := d.How == Extra && d.Action == Insert
	switch {
	case d.lacksTime && j.HasGivenUp && len(j.Usual.Compare(j.beforeHit())) > 1:
		return isOnlyTime
	case isNewRow && j.Usual.inserts[d.Table] == 0, d.How == Extra && !j.Usual.tables[d.Table],
		d.How == Extra && d.Action == Update && !j.Usual.isUpdated[at]:
		return isReaction
	case j.Usual.classes[d.Table] == feed.Object:
	case d.How == Wrong && d.Action == Insert && len(j.Usual.values[at]) == 0 && j.Usual.isOfWorker[d.Table]: // A job has noted its error.
		return isReaction
	case j.marks[at] && !j.Usual.isUpdated[at], isNewRow && j.isMarked(d.Table), isNewRow && j.SawError && len(j.marks) > 0:
		return isReaction
	case isNewRow && j.Usual.isLog(d.Table):
		return isLog
	case (isNewRow || d.How == Lacks && d.Action == Delete) && j.holdsLocks(d.Table):
		return isLock
	case isNewRow && j.IsOwnRetry && !j.IsShown(d.Table):
		return isUnshown
	}
	return ""
}

// beforeHit returns the changes of the earlier steps. If only a time is missing after those, it is the whole point, as in a soft deletion.
func (j judge) beforeHit() []Change {
	return slices.DeleteFunc(slices.Clone(j.Changes), func(c Change) bool { return c.IsLate || c.Step >= j.Step })
}

// holdsLocks reports whether an operation removes all its rows from a table before it responds, and whether they are not about that
// operation. Such a row is left to expire. If it blocks the next operation instead, that one fails.
func (j judge) holdsLocks(table string) bool {
	isAboutTry := func(c Change) bool {
		return c.Table == table && slices.ContainsFunc(c.written(), func(name string) bool {
			isIDOfOther := func(other Change) bool {
				return other.Table != table && other.Action() == Insert && other.NewID == c.New[name].raw
			}
			return strings.Contains(c.New[name].text, keyMark) || len(j.Usual.values[column{table, name}]) > 1 && slices.ContainsFunc(j.Changes, isIDOfOther)
		})
	}
	keepsRows := slices.ContainsFunc(j.Usual.facts, func(f fact) bool { return f.table == table })
	return j.Usual.inserts[table] > 0 && !keepsRows && !j.Usual.isOfWorker[table] && !slices.ContainsFunc(j.Changes, isAboutTry)
}

func (j judge) isMarked(table string) bool {
	for at := range j.marks {
		if at.table == table {
			return true
		}
	}
	return false
}

// isLog requires other work beside the table, because an operation may have no other purpose than to record an event. A second
// message counts as an entry of a log.
func (b *Baseline) isLog(table string) bool {
	hasLogName := logTable.MatchString(sqlstate.SnakeCase(table)) && !sqlstate.Object{Table: table}.SuggestsLedger()
	return (hasLogName || b.onlyNumbersEntries(table)) && len(b.tables) > 1 && b.classes[table] == feed.Stored || b.classes[table] == feed.Message
}

// onlyNumbersEntries reports whether the new rows of a table have nothing but an id and times, as the transactions of a history do.
func (b *Baseline) onlyNumbersEntries(table string) bool {
	var others []column
	for at, values := range b.values {
		if at.table == table && !values[timeMark] {
			others = append(others, at)
		}
	}
	return len(others) == 1 && b.isID[others[0]]
}
