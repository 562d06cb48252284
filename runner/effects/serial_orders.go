package effects

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

var (
	// idColumn has no amounts: a transaction that runs again skips an id.
	idColumn = regexp.MustCompile(`(^|_)id$`)
	// clockColumn may have a time as a number, which two steps at once share by chance.
	clockColumn = anyWord(`at|time|timestamp|date|unix|created|expire`)
	// graphColumn is the same in two branches of a tree or a history, which may well be allowed.
	graphColumn = anyWord(`depth|topological|parent|prev(ious)?_\w+_id`)
)

// maxSummands bounds the numbers whose sums may explain an amount.
const maxSummands = 40

// reference has the runs of one serial order that got the same responses.
type reference struct {
	order        string
	acknowledged [2]bool
	runs         []run
}

// measured returns the changes of both steps, with the numbers in both requests.
func (r PairRun) measured() run {
	both := attempt{numbers: map[string]float64{}}
	for i, op := range r.Operations {
		for path, number := range newAttempt(op).numbers {
			both.numbers[strconv.Itoa(i)+path] = number
		}
	}
	paths := slices.Sorted(maps.Keys(both.numbers))
	paths = paths[:min(len(paths), maxSummands)]
	for i, one := range paths { // such as the total of a cart that both have filled
		for _, other := range paths[:i] {
			both.numbers["sum "+one+" "+other] = both.numbers[one] + both.numbers[other]
		}
	}
	return run{attempt: both, changes: []changes{changesWithRepeats(r.Before, r.After)}}
}

// IsUnusual reports whether a step got an error, or a success with a status that no serial order gives, such as 202 for "already
// running". It may then have done nothing or everything.
func (c *PairComparison) IsUnusual(step history.Racer) bool {
	return step.HasError() || step.IsAcknowledged && !slices.Contains(c.statuses, step.Code)
}

// explains reports whether a serial order has the responses of a race.
func (c *PairComparison) explains(s *reference, race PairRun) bool {
	for i, step := range race.Racers {
		if step.IsAcknowledged != s.acknowledged[i] && !c.IsUnusual(step) {
			return false
		}
	}
	return true
}

// weighedPart is a difference from a serial order.
type weighedPart struct {
	history.Part

	isDamage bool
}

func countDamage(parts []weighedPart) int {
	return each.Count(parts, func(p weighedPart) bool { return p.isDamage })
}

// differenceOf compares a race with the nearest serial order that has its responses. If none has them, it takes the nearest of all.
func (c *PairComparison) differenceOf(race PairRun) []weighedPart {
	if race.Before == nil || race.After == nil {
		return nil
	}
	found := race.measured()
	nothing := run{changes: []changes{{}}}
	alike := each.Filter(append(slices.Clip(c.serial), &reference{runs: []run{nothing, nothing}}), func(s *reference) bool { return c.explains(s, race) })
	isContested := len(alike) == 0 && race.Racers[0].IsAcknowledged && race.Racers[1].IsAcknowledged
	if len(alike) == 0 {
		alike = c.serial
	}
	var all [][]weighedPart
	for _, s := range alike {
		if len(s.runs) == 1 { // the responses vary, and one run cannot show which changes are regular
			return nil
		}
		all = append(all, c.compare(race, found, s))
	}
	if len(all) == 0 {
		return nil
	}
	nearest := slices.MinFunc(all, func(a, b []weighedPart) int { return cmp.Or(countDamage(a)-countDamage(b), len(a)-len(b)) })
	if isContested && (countDamage(nearest) == 0 || !race.IsSameRequest) {
		return append(nearest, c.contested(race, found.changes[0])...)
	}
	return nearest
}

// contested returns the tables of a race in which both steps were acknowledged, although each serial order refuses one. That is
// harmless if both have asked for the same, and the database has that once.
func (c *PairComparison) contested(race PairRun, found changes) (parts []weighedPart) {
	for _, q := range sortedQuantities(found) {
		if c.isCompared(q) && c.weigh(q) != incidental {
			part := history.Part{Place: history.Place{Table: q.Table.Table}, State: history.PartContested}
			parts = each.AppendNew(parts, weighedPart{part, !race.IsSameRequest})
		}
	}
	return parts
}

// compare returns the regular changes of a serial order from which a race differs.
func (c *PairComparison) compare(race PairRun, found run, s *reference) (parts []weighedPart) {
	expected := changes{}
	all := maps.Clone(found.changes[0])
	maps.Copy(all, s.runs[0].changes[0])
	for q := range all {
		t, isRegular := fit(q, s.runs, 0)
		b := baseline{Steps: 1, Terms: map[quantity][]term{q: {t}}}
		if n, isKnown := b.expected(q, found.attempt, 1); isRegular && isKnown && c.isCompared(q) {
			expected[q] = n
		}
	}
	hasFailedStep := !race.Racers[0].IsAcknowledged || !race.Racers[1].IsAcknowledged
	for _, q := range sortedQuantities(expected) {
		rows := quantity{Table: q.Table, Measure: rowsAdded}
		surplusRows := found.changes[0][rows] - expected[rows]
		state := stateInRace(q, found.changes[0][q], expected[q])
		isOfOtherRows := surplusRows != 0 && !q.Measure.isOfRows() && !q.Measure.isOfOlderRows()
		if state == "" || isOfOtherRows {
			continue
		}
		w := c.weigh(q)
		isBranch := state == history.PartRepeated && graphColumn.MatchString(sqlstate.SnakeCase(q.Column))
		isDamage := w < unread && !isBranch
		if q == rows && surplusRows > 0 {
			b := c.baselineFor(q)
			isReversed := b.hasAmountsThat(q.Table, func(amount quantity) bool {
				n, isKnown := expected[amount]
				return isKnown && isNear(found.changes[0][amount], n)
			})
			hasAmount := w == counting && b.Terms[rows] != nil && !isReversed
			isLeftover := hasFailedStep && !hasAmount
			isDamage = isDamage && !isLeftover && !hasOtherKindOfRow(rows, found.changes[0], expected) && !c.logsMeeting(rows, found)
		}
		parts = each.AppendNew(parts, weighedPart{history.Part{Place: q.place(), State: state}, isDamage})
	}
	return parts
}

// logsMeeting reports whether a table that may be a log has more new rows than both operations add alone. The surplus is then no
// repetition of their work. It records that they have met, as a history with two branches does.
func (c *PairComparison) logsMeeting(rows quantity, found run) bool {
	alone := 0.0
	for _, name := range c.operations() {
		b := c.observer.Baselines[name]
		if b == nil || b.Terms[rows] == nil || b.Terms[rows][b.Steps-1].Number != "" || !b.mayBeLog(rows.Table, c.observer.Readers) {
			return false
		}
		alone += b.Terms[rows][b.Steps-1].Factor
	}
	return found.changes[0][rows] > alone
}

// hasOtherKindOfRow reports whether the surplus rows of a table lack a text that all usual ones have. An attempt with the status "failed"
// beside the one with "paid" is no second payment.
func hasOtherKindOfRow(rows quantity, found, expected changes) bool {
	for q, n := range expected {
		if q.Table == rows.Table && q.Measure == cellsSet && n > 0 && n == expected[rows] && found[q] == n {
			return true
		}
	}
	return false
}

// stateInRace returns "" if a quantity says nothing against a race.
func stateInRace(q quantity, found, usual float64) history.PartState {
	column := sqlstate.SnakeCase(q.Column)
	switch {
	case isNear(found, usual), q.Measure == numberCopied, q.Measure.isAmount() && idColumn.MatchString(column), sqlstate.CountsAttempts(column):
		return ""
	case q.Measure == cellsSet && usual == 0: // a text that no serial run has may be new in each run
		return ""
	case q.Measure == valuesRepeated && (found < usual || clockColumn.MatchString(column)):
		return ""
	case q.Measure == valuesRepeated:
		return history.PartRepeated
	case q.Measure == amountAdded:
		return numberState(q.Column, found, usual)
	case found > usual:
		return history.PartTwice
	}
	return history.PartMissing
}

func (c *PairComparison) isCompared(q quantity) bool {
	return !slices.ContainsFunc(c.operations(), func(name string) bool {
		b := c.observer.Baselines[name]
		mayBeLate := b == nil && c.observer.Quiet > 0 || b != nil && b.isLate(q)
		return c.observer.isLeftOut(name, q.place()) || c.options.IsHurried && mayBeLate
	})
}

func (c *PairComparison) weigh(q quantity) weight {
	if c.observer.IsGuaranteed {
		return counting
	}
	return c.baselineFor(q).weigh(q, c.observer.Readers)
}

// baselineFor returns that of an operation of the pair which changes the table of a quantity, or else an empty one.
func (c *PairComparison) baselineFor(q quantity) *baseline {
	for _, name := range c.operations() {
		b := c.observer.Baselines[name]
		if b != nil && b.has(func(other quantity, _ term) bool { return other.Table == q.Table }) {
			return b
		}
	}
	return &baseline{}
}
