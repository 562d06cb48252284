package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"chaosctl/metrics"
)

// The default limits of a search for bugs.
const (
	shortLimit     = 2 * time.Minute
	plantedLimit   = 3 * time.Minute
	publishedLimit = 5 * time.Minute
)

const (
	findHeader  = "| bug | version | seed | build | seconds | CPU-seconds | result | evidence |\n|---|---|---|---|---|---|---|---|"
	scoreHeader = "| set | build | found | in one minute | in three minutes | seconds | CPU-seconds | ratio of seconds |\n|---|---|---|---|---|---|---|---|"
)

// bugSearch is the search for all bugs that share a target.
type bugSearch struct {
	target
	seed int
	bugs []bug
}

// planSearches returns the searches of each build. Those of fixed versions come last.
func planSearches(o options, selected []bug) (all []bugSearch) {
	add := func(b bug, t target, seed int) {
		i := slices.IndexFunc(all, func(s bugSearch) bool { return s.target == t && s.seed == seed })
		if i < 0 {
			i = len(all)
			all = append(all, bugSearch{target: t, seed: seed})
		}
		all[i].bugs = append(all[i].bugs, b)
	}
	for _, b := range selected {
		for i := range b.seedCount(o) {
			add(b, b.target, o.firstSeed+i)
		}
	}
	slices.SortStableFunc(all, func(a, b bugSearch) int { return cmp.Compare(a.seed, b.seed) })
	for _, b := range selected {
		if o.hasControls && b.fixed != "" {
			add(b, b.twin(), o.firstSeed)
		}
	}
	return all
}

// compareFinds is the full form.
func compareFinds(ctx context.Context, o options, builds []build) error {
	planted, err := plantedBugs(plantedFolder)
	if err != nil {
		return err
	}
	libraries, _, err := libraryBugs()
	if err != nil {
		return err
	}
	races, err := raceBugs()
	if err != nil {
		return err
	}
	selected := slices.DeleteFunc(slices.Concat(planted, libraries, races, applicationBugs(), publishedBugs()), func(b bug) bool { return !b.isSelected(o) })
	if len(selected) == 0 {
		return fmt.Errorf("-bugs: %q matches no bug", o.bugs)
	}
	kept, err := openResults(o.out)
	if err != nil {
		return err
	}
	began := time.Now()
	results := make([][]result, len(builds))
	isComplete := true
	var errs []error
	fmt.Println(findHeader)
	for _, s := range planSearches(o, selected) {
		if o.total > 0 && time.Since(began) > o.total {
			fmt.Fprintln(os.Stderr, "-total is over: run the command again to go on")
			isComplete = false
			break
		}
		for i, b := range builds {
			more, err := s.results(ctx, o, b, kept)
			if ctx.Err() != nil || errors.Is(err, errBusyHost) {
				return cmp.Or(ctx.Err(), err)
			}
			if err != nil { // the other bugs can still be measured
				fmt.Fprintln(os.Stderr, err)
				errs = append(errs, fmt.Errorf("%s has no result with seed %d: %w", s.bugs[0].name, s.seed, err))
			}
			printFinds(b, more)
			results[i] = append(results[i], more...)
		}
	}
	printApplications(builds, results)
	printScores(builds, selected, results)
	ofLastBuild := results[len(builds)-1]
	errs = append(errs, checkVerdicts(ofLastBuild))
	if o.hasControls && isComplete {
		errs = append(errs, checkControls(o, selected, ofLastBuild))
	}
	if o.hasLoop {
		errs = append(errs, runLoops(o, selected, ofLastBuild))
	}
	return errors.Join(errs...)
}

func (s bugSearch) defaultLimit() time.Duration {
	switch set := s.bugs[0].set; {
	case set == clientsSet || set == applicationsSet || set == racesSet:
		return shortLimit
	case set == correctSet || s.needsTwin():
		return plantedLimit
	}
	return publishedLimit
}

// results runs the search, unless all its results are kept.
func (s bugSearch) results(ctx context.Context, o options, b build, kept *resultFile) ([]result, error) {
	c := &campaign{target: s.target, build: b, seed: s.seed, limit: cmp.Or(o.limit, s.defaultLimit())}
	var earlier, results []result
	for _, wanted := range s.bugs {
		t := runSettings{Build: b.id, Tuning: b.tuning, Bug: wanted.name, Version: s.version, Seed: s.seed, Limit: c.limit, Parallel: o.parallel, IsBusy: o.allowsBusy}
		results = append(results, result{runSettings: t})
		if r, isKept := kept.bySettings[t]; isKept && !o.repeats {
			earlier = append(earlier, r)
		}
	}
	if len(earlier) == len(s.bugs) {
		return earlier, nil
	}
	if err := s.find(ctx, o, c, results); err != nil {
		return nil, err
	}
	var reached milestones
	if s.isApplication {
		var err error
		if reached, err = readMilestones(c); err != nil {
			return nil, err
		}
	}
	for i := range results {
		r := &results[i]
		r.milestones = reached
		r.Evidence = c.out
		if !r.isFound() {
			r.cost = c.spent
		}
		if err := kept.add(*r); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// find runs the campaign until each bug has shown, and notes that in its result.
func (s bugSearch) find(ctx context.Context, o options, c *campaign, results []result) error {
	if s.bugs[0].set == correctSet {
		return awaitVerdict(ctx, o, c, &results[0])
	}
	if s.bugs[0].set == racesSet {
		return findRace(ctx, o, c, &results[0])
	}
	twin := s.bugs[0].twin()
	if s.needsTwin() && s.target != twin { // a control searches the twin itself
		return findByTwin(ctx, o, c, twin, &results[0])
	}
	return c.run(ctx, o, func(failed metrics.Record) bool {
		for i, wanted := range s.bugs {
			if results[i].Cycle == 0 && wanted.shows(cycle(failed)) {
				results[i].Cycle = failed.Cycle
				results[i].cost = c.spent
			}
		}
		return !slices.ContainsFunc(results, func(r result) bool { return r.Cycle == 0 })
	})
}

func printFinds(b build, results []result) {
	for _, r := range results {
		outcome := cmp.Or(r.Objection, "missed")
		if r.isFound() {
			outcome = fmt.Sprint("**found** in cycle ", r.Cycle)
		}
		if r.IsListed {
			outcome = "**found** in the summary"
		}
		if r.Verdict != "" {
			outcome = fmt.Sprint("verdict: ", r.Verdict)
		}
		if r.Rejected > 0 {
			outcome += fmt.Sprintf(" (%d rejected)", r.Rejected)
		}
		fmt.Printf("| %s | %s | %d | %s | %.0f | %.0f | %s | %s |\n",
			r.Bug, cmp.Or(r.Version, "-"), r.Seed, b.name, r.Seconds, r.CPUSeconds, outcome, r.Evidence)
	}
}

// printScores scores each set by itself, and then several sets together.
func printScores(builds []build, selected []bug, results [][]result) {
	scored := slices.DeleteFunc(slices.Clone(selected), func(b bug) bool { return b.set == correctSet })
	if len(scored) == 0 {
		return
	}
	bySet := map[string][]bug{}
	for _, b := range scored {
		bySet[b.set] = append(bySet[b.set], b)
	}
	fmt.Println("\n" + scoreHeader)
	for _, set := range slices.Sorted(maps.Keys(bySet)) {
		printScore(set, builds, bySet[set], results)
	}
	if len(bySet) > 1 {
		printScore("all", builds, scored, results)
	}
}

func printScore(set string, builds []build, selected []bug, results [][]result) {
	scores := make([]score, len(builds))
	for i, b := range builds {
		s := &scores[i]
		for _, r := range results[i] {
			if slices.ContainsFunc(selected, r.isOf) {
				s.add(r)
			}
		}
		fmt.Printf("| %s | %s | %d of %d | %d | %d | %.0f | %.0f | %s |\n",
			set, b.name, s.found, s.trials, s.inOneMinute, s.inThreeMinutes, s.Seconds, s.CPUSeconds, quotient(s.Seconds, scores[0].Seconds, 2))
	}
}

func checkControls(o options, selected []bug, results []result) error {
	var errs []error
	for _, b := range selected {
		found := 0
		for _, r := range results {
			switch {
			case r.Bug != b.name || !r.isFound():
			case r.isOf(b):
				found++
			default:
				errs = append(errs, fmt.Errorf("%s: the fixed version %s has its symptom", b.name, r.Version))
			}
		}
		if b.set == publicSet && 3*found < 2*b.seedCount(o) {
			errs = append(errs, fmt.Errorf("%s: found with only %d of %d seeds", b.name, found, b.seedCount(o)))
		}
	}
	return errors.Join(errs...)
}
