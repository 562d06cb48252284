package crashcommand

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/runner/crashplan"
)

// transaction has the requests that one commit makes durable, which is the last of them.
type transaction []request

// transactionsOf returns them in the order of their commits, without those that only read.
func transactionsOf(requests []request) (all []transaction) {
	open := map[int]transaction{}
	for _, r := range requests {
		commits := r.mayCommit && (r.mayWrite || len(open[r.connection]) > 0)
		if r.mayWrite || commits {
			open[r.connection] = append(open[r.connection], r)
		}
		if commits {
			all = append(all, open[r.connection])
		}
		if commits || r.address.Call == "ROLLBACK" {
			delete(open, r.connection)
		}
	}
	return all
}

// kind is equal for the rounds of a loop. Each change of the schema is a kind of its own, because its name may not tell it from others.
func (t transaction) kind() string {
	var names []string
	for _, r := range t {
		if r.changesSchema() {
			return fmt.Sprint(r.address.Call, " ", r.address.Nth)
		}
		names = withNew(names, r.address.Call)
	}
	return strings.Join(names, ", ")
}

// listRequestPoints returns the points of an undisturbed run in the order in which they are tried. They are numbered in the order of time.
// Commits are alike if they and the commits before them are of the same kinds. The suspects count as unlike all others.
func listRequestPoints(transactions []transaction, suspects []Address) (points []candidate) {
	series := make([]string, len(transactions))
	counts := map[string]int{}
	for i, t := range transactions {
		series[i] = t.kind()
		if i > 0 {
			series[i] += " after " + transactions[i-1].kind()
		}
		counts[series[i]]++
	}
	positions := map[string]int{}
	for i, t := range transactions {
		turn := crashplan.TurnOf(positions[series[i]], counts[series[i]])
		positions[series[i]]++
		for _, p := range t.points() {
			p.number = len(points) + 1
			p.commit = i + 1
			if !slices.Contains(suspects, *p.address) {
				p.turn = turn
			}
			points = append(points, p)
		}
	}
	// A large migration has more distinct commits than a sweep has time for. So the order covers all its parts early: of nine commits, it
	// begins with 1, 9, 5, 3 and 7.
	slices.SortStableFunc(points, func(a, b candidate) int {
		spreadA := crashplan.TurnOf(a.commit-1, len(transactions))
		spreadB := crashplan.TurnOf(b.commit-1, len(transactions))
		return cmp.Or(cmp.Compare(a.turn, b.turn), cmp.Compare(spreadA, spreadB))
	})
	type faultKind struct {
		fault   string
		isAfter bool
	}
	callOf := func(p candidate) crashplan.Call {
		return crashplan.Call{Name: crashplan.Commit, File: series[p.commit-1]}
	}
	return inTurns(points, callOf, func(p candidate) faultKind { return faultKind{p.fault, p.isAfter} })
}

// points gives an error also to the last write that can get one, because PostgreSQL's COMMIT cannot.
func (t transaction) points() (points []candidate) {
	add := func(name string, r request) {
		for _, f := range crashplan.FaultsAt(crashplan.Client, crashplan.Call{Name: name}) {
			if f.Kind != serverError || r.canFail || r.canBeCanceled {
				isCancel := f.Kind == serverError && r.canBeCanceled
				points = append(points, candidate{fault: f.Kind, isAfter: f.IsAfter, isCancel: isCancel, address: &r.address})
			}
		}
	}
	add(crashplan.Commit, t[len(t)-1])
	for _, r := range slices.Backward(t[:len(t)-1]) {
		if r.canFail {
			add(crashplan.LastWrite, r)
			break
		}
	}
	return points
}
