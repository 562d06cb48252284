package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"time"

	"chaosctl/internal/runner/reproducer"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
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
	log *os.File
}

// runLoop returns a row of the table, also if the reproducer misses a demand.
func (o options) runLoop(b bug, c *campaign) (row string, err error) {
	l := loop{options: o, bug: b}
	if l.log, err = os.OpenFile(c.out+".log", os.O_WRONLY|os.O_APPEND, 0); err != nil {
		return "", err
	}
	defer l.log.Close()
	file, err := l.minimize(c)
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

func (l loop) minimize(c *campaign) (reproducer.File, error) {
	record := c.records[l.name]
	args := []string{"minimize", c.dir, "--cycle", strconv.Itoa(record.Cycle), "--for", l.minimizeLimit.String()}
	for _, f := range record.Findings { // the cycle may show another bug, too
		if l.shows(cycle{Findings: []metrics.Finding{f}, FaultWindows: record.FaultWindows}) && len(record.Failures()) > 1 {
			args = append(args, "--check", f.Checker)
			break
		}
	}
	var result struct{ Reproducer string }
	if err := l.ask(&result, args...); err != nil {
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
		r, err := l.replay(path)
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
	program, err := build(l.programs, l.system, l.fixed)
	if err != nil {
		return metrics.Repetition{}, err
	}
	return l.replay(path, "--bin", program)
}

func (l loop) replay(args ...string) (metrics.Repetition, error) {
	var result struct{ Replay metrics.Repetition }
	err := l.ask(&result, append([]string{"replay", "--for", replayLimit.String()}, args...)...)
	if err == nil && result.Replay.Outcome == "" {
		err = fmt.Errorf("chaosctl replay has no result: see %s", l.log.Name())
	}
	return result.Replay, err
}

// ask runs chaosctl and decodes its result. Its exit status only repeats that.
func (l loop) ask(result any, args ...string) error {
	cmd := exec.Command(l.chaosctl, append(args, "--output", "json")...)
	cmd.Stderr = l.log
	out, status := cmd.Output()
	if err := json.Unmarshal(out, result); err != nil {
		return errors.Join(fmt.Errorf("chaosctl %s has no result: see %s", args[0], l.log.Name()), status)
	}
	return nil
}

// faultAtEnd matches a fault with its parameters after its start. The options of a schedule have no name in schedule.Parts.
var faultAtEnd = regexp.MustCompile(`(?:^| )(\w+(?:\(.*\))?)$`)

func countDifferentFaults(schedules []string) int {
	var faults []string
	for _, text := range schedules {
		for _, part := range schedule.Parts(text) {
			if match := faultAtEnd.FindStringSubmatch(part); match != nil && part != "none" && !slices.Contains(faults, match[1]) {
				faults = append(faults, match[1])
			}
		}
	}
	return len(faults)
}
