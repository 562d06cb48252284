package main

import (
	"strings"
	"testing"

	"chaosctl/metrics/check"
)

func TestEveryCheckerHasOneRow(t *testing.T) {
	t.Parallel()
	page := checkersPage()
	for _, c := range check.All() {
		if rows := strings.Count(page, "\n| "+code(c.Name)+" | "); rows != 1 {
			t.Errorf("%s has %d rows: checkerGroups needs the group %q once", c.Name, rows, groupOf(c))
		}
	}
	for name := range checkerConditions() {
		if _, exists := check.Find(nil, name); !exists {
			t.Errorf("checkerConditions has %s, which is no checker", name)
		}
	}
}
