package effects

import (
	"maps"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/metrics/history"
)

// Knowledge is what undisturbed operations do. It holds for every cluster of a campaign, and travels between them as JSON. It must not
// be stored, because it has amounts and the hashes of constant values.
type Knowledge struct {
	IsLearned bool
	Problem   string // why the database cannot be compared
	// Quiet is the time without a change after which the workers are done. It is 0 for a service that does nothing after its responses.
	Quiet     time.Duration
	Baselines map[string]*baseline // by operation
	Unlearned []string
	LeftOut   []history.LeftOut
	Catalog   sqlstate.Catalog
	Readers   readers

	lasting   map[string]bool // the differences that have outlasted a wait, as describe names them
	confirmed map[string]bool // those that have had their controls
	repairs   bool            // a difference has ended during such a wait
	spoiling  map[string]bool // the operations whose retry has broken an invariant
}

func (k *Knowledge) leaveOut(l history.LeftOut) {
	if !k.isLeftOut(l.Operation, l.Place) {
		k.LeftOut = append(k.LeftOut, l)
	}
}

func (k *Knowledge) isLeftOut(operation string, p history.Place) bool {
	return slices.ContainsFunc(k.LeftOut, func(l history.LeftOut) bool { return l.Covers(operation, p) })
}

// baseline has the changes that are the same in each undisturbed run of an operation.
type baseline struct {
	Steps int
	// Terms has the changes from the start until the end of each step.
	Terms map[quantity][]term
	// Amounts has the numbers that each run has raised or lowered before its response, by amounts that no term explains.
	Amounts []quantity
	// Late has the tables that have still changed after the response.
	Late []sqlstate.Object
	// Weights tells damage from harmless differences. It is empty if each difference fails.
	Weights map[quantity]weight
}

// term is an expected change: a constant, or a multiple of a number in the request.
type term struct {
	Factor float64
	Number string // as in attempt.numbers; empty for a constant
	// IsUnknown marks the change of a worker before the last step. Waiting for it after each step would delay the first fault by seconds.
	IsUnknown bool
}

// expected returns the change after some steps of an attempt. It is also unknown if the attempt lacks the number.
func (b *baseline) expected(q quantity, a attempt, steps int) (n float64, isKnown bool) {
	terms := b.Terms[q]
	if steps == 0 || terms == nil {
		return 0, true
	}
	t := terms[min(steps, b.Steps)-1]
	if t.Number == "" {
		return t.Factor, !t.IsUnknown
	}
	number, isKnown := a.numbers[t.Number]
	return t.Factor * number, isKnown
}

func (b *baseline) isLate(q quantity) bool { return slices.Contains(b.Late, q.Table) }

// run is an undisturbed attempt, with its changes until the end of each step.
type run struct {
	attempt

	changes []changes
}

// newBaseline also returns the tables that it leaves out: those whose rows vary, and those without any regular change.
// The late quantities have changed after a response.
func newBaseline(runs []run, late map[quantity]bool) (b *baseline, varying []sqlstate.Object) {
	b = &baseline{Steps: len(runs[0].changes), Terms: map[quantity][]term{}, Weights: map[quantity]weight{}}
	seen := map[quantity]bool{}
	for _, r := range runs {
		for step, c := range r.changes {
			for q := range c {
				if !late[q] || step == b.Steps-1 {
					seen[q] = true
				}
			}
		}
	}
	isRegular := map[sqlstate.Object]bool{}
	for q := range seen {
		terms, fits := fitSteps(q, runs, late[q])
		isInEachRun := !slices.ContainsFunc(runs, func(r run) bool { return r.changes[b.Steps-1][q] == 0 })
		isOlderAmount := q.Measure == amountRaised || q.Measure == amountLowered
		switch {
		case fits:
			b.Terms[q] = terms
			isRegular[q.Table] = true
		case q.Measure.isOfRows():
			varying = append(varying, q.Table)
		case isOlderAmount && isInEachRun && !late[q]:
			b.Amounts = append(b.Amounts, q)
		}
	}
	slices.SortFunc(b.Amounts, quantity.compare)
	for q := range seen {
		if !isRegular[q.Table] {
			varying = append(varying, q.Table)
		}
	}
	slices.SortFunc(varying, sqlstate.Object.Compare)
	return b, slices.Compact(varying)
}

func fitSteps(q quantity, runs []run, isLate bool) (terms []term, fits bool) {
	steps := len(runs[0].changes)
	for step := range steps {
		if isLate && step < steps-1 {
			terms = append(terms, term{IsUnknown: true})
			continue
		}
		t, fits := fit(q, runs, step)
		if !fits {
			return nil, false
		}
		terms = append(terms, t)
	}
	return terms, true
}

// fit finds the term that explains all runs. Suppose that three deposits of 7, 2 and 40 raise a balance by 700, 200 and 4000. Then a
// deposit raises it by 100 times that number of its request.
func fit(q quantity, runs []run, step int) (_ term, fits bool) {
	first := runs[0].changes[step][q]
	if !slices.ContainsFunc(runs, func(r run) bool { return !isNear(r.changes[step][q], first) }) {
		return term{Factor: first}, true
	}
	if !q.Measure.isAmount() && !q.Measure.isOfRows() {
		return term{}, false
	}
	for _, path := range slices.Sorted(maps.Keys(runs[0].numbers)) {
		t := term{Factor: first / runs[0].numbers[path], Number: path}
		isOff := func(r run) bool { return r.numbers[path] == 0 || !isNear(r.changes[step][q], t.Factor*r.numbers[path]) }
		if !slices.ContainsFunc(runs, isOff) {
			return t, true
		}
	}
	return term{}, false
}
