package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/reports"
)

const applicationsFolder = "test/applications"

// The sets of published applications. Those of the second have no bug that their descriptions can show.
const (
	applicationsSet = "applications"
	correctSet      = "applications-correct"
)

// verdictTimeout is the time after its limit in which a search of a correct application must end by itself.
const verdictTimeout = 2 * time.Minute

const applicationHeader = "| bug | seed | build | first cluster ready after | from then to a fault at a request | from then to the find |\n" +
	"|---|---|---|---|---|---|"

// applicationBugs have no fixed versions, so their symptoms decide. The symptoms exclude data that merely could not be read.
func applicationBugs() []bug {
	inApplication := func(system, name, set string, shows func(cycle) bool) bug {
		return bug{name: name, target: target{system: system, isApplication: true}, set: set, shows: shows}
	}
	return []bug{
		inApplication("wordpress", "wordpress-double-post", applicationsSet, func(c cycle) bool {
			return c.failsWith("published_once", "the response was [1-9]")
		}),
		inApplication("wordpress", "wordpress-lost-tag", applicationsSet, func(c cycle) bool {
			return c.failsWith("posts_are_kept", "missing or wrong")
		}),
		inApplication("unleash", "unleash-exit", applicationsSet, func(c cycle) bool {
			return c.failsWith("unexpected_exit", `\bweb/`)
		}),
		// The checkout of a blocked customer responds with the preview again, in place of a redirect.
		inApplication("oscar", "oscar-blocked-customer", applicationsSet, func(c cycle) bool {
			return c.failsWith("recovery_time", "status 200|Order preview")
		}),
		inApplication("miniflux", "miniflux", correctSet, anyFailure),
		inApplication("synapse", "synapse", correctSet, anyFailure),
	}
}

// awaitVerdict lets the search of a correct application end by itself, because an interrupted one is inconclusive.
func awaitVerdict(ctx context.Context, o options, c *campaign, r *result) error {
	c.overtime = verdictTimeout
	if err := c.run(ctx, o, func(metrics.Record) bool { return false }); err != nil {
		return err
	}
	var summary struct{ Verdict metrics.Verdict }
	if err := c.readSummary(&summary); err != nil {
		return err
	}
	r.Verdict = summary.Verdict.String()
	return nil
}

// checkVerdicts fails if a correct application has not passed.
func checkVerdicts(results []result) error {
	var errs []error
	for _, r := range results {
		if r.Verdict != "" && r.Verdict != metrics.Pass.String() {
			errs = append(errs, fmt.Errorf("%s is correct, but its verdict with seed %d is %q: see %s", r.Bug, r.Seed, r.Verdict, r.log()))
		}
	}
	return errors.Join(errs...)
}

// milestones holds seconds since the start of a search. A zero means that the event never came.
type milestones struct {
	Ready        float64 `json:"ready_seconds,omitempty"`         // the first cluster was set up
	RequestFault float64 `json:"request_fault_seconds,omitempty"` // a fault first hit a request between nodes
}

// readMilestones includes the cycles that the benchmark has interrupted.
func readMilestones(c *campaign) (milestones, error) {
	var m milestones
	for r, err := range reports.Records(c.dir()) {
		if err != nil {
			return m, err
		}
		m.add(r, c.startedAt)
	}
	return m, nil
}

// add takes records in any order, because parallel cycles do not end in the order of their starts.
func (m *milestones) add(r metrics.Record, searchStart time.Time) {
	cycleStart := r.StartedAt.Sub(searchStart)
	lower := func(earliest *float64, at time.Duration) {
		*earliest = min(cmp.Or(*earliest, at.Seconds()), at.Seconds())
	}
	if _, hasStarted := r.StagesMS["warmup"]; hasStarted {
		ready := time.Duration(r.StagesMS["start"] * float64(time.Millisecond))
		// A starved run leaves no record. If it was the first, its cluster is assumed to have started as fast as that of the repeat.
		if r.Cycle != 1 || r.StarvedRepeats == 0 {
			ready += cycleStart
		}
		lower(&m.Ready, ready)
	}
	for _, w := range r.FaultWindows {
		if w.Effective && len(w.Requests) > 0 {
			lower(&m.RequestFault, cycleStart+time.Duration(w.Requests[0].AtUS)*time.Microsecond)
		}
	}
}

// timesCells returns the last three cells under applicationHeader.
func (r result) timesCells() string {
	sinceReady := func(seconds float64, hasCome bool) string {
		if !hasCome {
			return "-"
		}
		return fmt.Sprintf("%.1f", seconds-r.Ready)
	}
	return fmt.Sprintf("%.1f | %s | %s", r.Ready, sinceReady(r.RequestFault, r.RequestFault > 0), sinceReady(r.Seconds, r.isFound()))
}

func printApplications(builds []build, results [][]result) {
	var rows []string
	for i, b := range builds {
		for _, r := range results[i] {
			if r.Ready > 0 {
				rows = append(rows, fmt.Sprintf("| %s | %d | %s | %s |", r.Bug, r.Seed, b.name, r.timesCells()))
			}
		}
	}
	if len(rows) == 0 {
		return
	}
	slices.Sort(rows) // so that the builds of one bug stand together
	fmt.Println("\n" + applicationHeader)
	for _, row := range rows {
		fmt.Println(row)
	}
}
