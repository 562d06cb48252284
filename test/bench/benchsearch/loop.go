package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/reproducer"
)

// The demands on a reproducer.
const (
	maxFaults   = 3
	replays     = 5
	replayLimit = 2 * time.Minute
)

const loopHeader = "| bug | different faults | failed cycles | failed replays | slowest | fixed version | reproducer |\n|---|---|---|---|---|---|---|"

// loop takes one bug from its failed cycle to the test of its fix.
type loop struct {
	options
	bug
	found result
}

// runLoops takes the first find of each bug that has a fixed version.
func runLoops(o options, selected []bug, results []result) error {
	var errs []error
	fmt.Println("\n" + loopHeader)
	for _, b := range selected {
		i := slices.IndexFunc(results, func(r result) bool { return r.isOf(b) && r.isFound() && !r.IsListed })
		if i < 0 || b.fixed == "" {
			continue
		}
		row, err := runLoop(o, b, results[i])
		errs = append(errs, err)
		if row != "" {
			fmt.Println(row)
		}
	}
	return errors.Join(errs...)
}

// runLoop returns a row of the table, also if the reproducer misses a demand.
func runLoop(o options, b bug, found result) (row string, err error) {
	l := loop{options: o, bug: b, found: found}
	file, err := l.minimize()
	if err != nil {
		return "", fmt.Errorf("%s: %w", b.name, err)
	}
	failed, slowest, err := l.replayBroken(file.Path)
	if err != nil {
		return "", err
	}
	fixed, err := l.replayFixed(file.Path)
	if err != nil {
		return "", err
	}
	faults := countDifferentFaults(append(file.Before, file.Schedule))
	if faults > maxFaults || failed < replays || slowest > replayLimit || fixed.Failed > 0 {
		err = fmt.Errorf("%s: its reproducer must have at most %d faults, fail %d replays within %v each, and not fail with %s",
			b.name, maxFaults, replays, replayLimit, b.fixed)
	}
	return fmt.Sprintf("| %s | %d | %d of %d | %d of %d | %v | %s: %s, %d cycles passed | %s |",
		b.name, faults, file.Failed, file.Cycles, failed, replays, slowest.Round(time.Second), b.fixed, fixed.Outcome, fixed.Passed, file.Path), err
}

func (l loop) minimize() (reproducer.File, error) {
	var record metrics.Record
	for r, err := range reports.Records(l.found.campaignDir()) {
		if err != nil {
			return reproducer.File{}, err
		}
		if r.Cycle == l.found.Cycle {
			record = r
		}
	}
	args := []string{"minimize", l.found.campaignDir(), "--cycle", strconv.Itoa(record.Cycle), "--for", l.minimizeLimit.String()}
	for _, f := range record.Findings { // the cycle may show another bug, too
		if l.shows(cycle{Findings: []metrics.Finding{f}, FaultWindows: record.FaultWindows}) && len(record.Failures()) > 1 {
			args = append(args, "--check", f.Checker)
			break
		}
	}
	var result struct{ Reproducer string }
	if err := ask(l.found.log(), &result, args...); err != nil {
		return reproducer.File{}, err
	}
	if result.Reproducer == "" {
		return reproducer.File{}, errors.New("the failure did not happen again")
	}
	return reproducer.Read(result.Reproducer)
}

func (l loop) replayBroken(path string) (failed int, slowest time.Duration, err error) {
	for range replays {
		began := time.Now()
		r, err := replay(l.found.log(), path)
		if err != nil {
			return 0, 0, err
		}
		slowest = max(slowest, time.Since(began))
		if r.Outcome == metrics.SameFailure {
			failed++
		}
	}
	return failed, slowest, nil
}

func (l loop) replayFixed(path string) (metrics.Repetition, error) {
	flags, err := l.twin().install(l.programs)
	if err != nil {
		return metrics.Repetition{}, err
	}
	return replay(l.found.log(), append(flags, path)...)
}

func countDifferentFaults(schedules []string) int {
	faults := map[string]bool{}
	for _, text := range schedules {
		for _, f := range faultexpr.Split(text).Faults() {
			faults[f.String()] = true
		}
	}
	return len(faults)
}
