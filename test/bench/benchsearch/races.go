package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/metrics"
)

const (
	racesFolder = "test/services/races"
	racesSet    = "races"
)

// raceBugs reads the published races. The column "result" is "damage", or "error" for a race that only gives a status 5xx.
func raceBugs() (all []bug, err error) {
	const (
		name = iota
		buggy
		fixed
		packages
		outcome
		columns
	)
	path := filepath.Join(racesFolder, "bugs.tsv")
	rows, err := readTable(path, columns)
	for _, cells := range rows {
		if cells[outcome] != "damage" && cells[outcome] != "error" {
			return nil, fmt.Errorf("%s: the result of %s must be damage or error, not %q", path, cells[name], cells[outcome])
		}
		t := target{system: cells[name], version: cells[buggy], packages: cells[packages], folder: racesFolder}
		t.hasErrorOnlyRace = cells[outcome] == "error"
		all = append(all, bug{name: cells[name], target: t, fixed: cells[fixed], set: racesSet, shows: failsByRace})
	}
	return all, err
}

// failsByRace reports whether a failure has been traced to a second operation, with a request such as "race: pay".
func failsByRace(c cycle) bool {
	return slices.ContainsFunc(metrics.Record(c).Failures(), func(s metrics.Symptom) bool {
		return strings.HasPrefix(string(s.Request), "race: ")
	})
}

// findRace searches until a race fails a cycle. A race without damage fails none and shows only in the summary, so it costs the whole search.
func findRace(ctx context.Context, o options, c *campaign, r *result) error {
	if c.hasErrorOnlyRace {
		c.overtime = verdictTimeout
	}
	err := c.run(ctx, o, func(failed metrics.Record) bool {
		if r.Cycle == 0 && failsByRace(cycle(failed)) {
			r.Cycle = failed.Cycle
			r.cost = c.spent
		}
		return r.isFound()
	})
	if err != nil || r.isFound() || !c.hasErrorOnlyRace {
		return err
	}
	var summary struct {
		Races struct{ Errors []struct{} }
	}
	if err := c.readSummary(&summary); err != nil {
		return err
	}
	r.IsListed = len(summary.Races.Errors) > 0
	r.cost = c.spent
	return nil
}
