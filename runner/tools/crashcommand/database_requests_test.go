package crashcommand

import (
	"fmt"
	"slices"
	"testing"

	"chaosctl/internal/stdlib/each"
)

func commitsNamed(names ...string) []transaction {
	counts := map[string]int{}
	return transactionsOf(each.Map(names, func(name string) request {
		counts[name]++
		return request{address: Address{Call: name, Nth: counts[name]}, mayWrite: true, mayCommit: true}
	}))
}

func TestDistinctCommitsGetTheirKillFirst(t *testing.T) {
	loop := slices.Repeat([]string{"UPDATE accounts"}, 6)
	points := listRequestPoints(commitsNamed(slices.Concat([]string{"CREATE INDEX", "CREATE INDEX"}, loop, []string{"DELETE FROM jobs"})...), nil)
	var first, repeated []int
	for _, p := range points {
		if p.fault == kill && p.isAfter && p.turn == 0 {
			first = append(first, p.commit)
		} else if p.fault == kill && p.isAfter {
			repeated = append(repeated, p.commit)
		}
	}
	slices.Sort(first)
	if got, want := fmt.Sprint(first, repeated), "[1 2 3 4 8 9] [6 5 7]"; got != want {
		t.Errorf("the commits of the first turn and the others are %s, want %s", got, want)
	}
	if i := slices.IndexFunc(points, func(p candidate) bool { return p.fault != kill }); i != 5 {
		t.Errorf("another fault comes after %d kills, and there are 5 kinds of commits", i)
	}
}

func TestShortSweepSamplesTheWholeMigration(t *testing.T) {
	points := listRequestPoints(commitsNamed(slices.Repeat([]string{"CREATE TABLE"}, 65)...), nil)
	first := each.Map(points[:9], func(p candidate) int { return p.commit })
	if want := []int{1, 65, 33, 17, 49, 9, 41, 25, 57}; !slices.Equal(first, want) {
		t.Errorf("the first points are at the commits %v, want %v", first, want)
	}
}

func TestTransactionsOfTwoConnectionsStayApart(t *testing.T) {
	write := func(name string, connection int) request {
		return request{address: Address{Call: name}, connection: connection, mayWrite: name != "COMMIT", canFail: name != "COMMIT", mayCommit: name == "COMMIT"}
	}
	all := transactionsOf([]request{write("UPDATE a", 1), write("UPDATE b", 1), write("UPDATE c", 2), write("COMMIT", 1), write("COMMIT", 2)})
	var failing []string
	for _, p := range listRequestPoints(all, nil) {
		if p.fault == serverError {
			failing = append(failing, fmt.Sprint(p.commit, " ", p.address.Call))
		}
	}
	if want := []string{"1 UPDATE b", "2 UPDATE c"}; !slices.Equal(failing, want) {
		t.Errorf("the errors come at %q, want %q", failing, want)
	}
}
