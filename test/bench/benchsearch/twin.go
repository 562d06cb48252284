package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strconv"

	"chaosctl/metrics"
)

const twinTries = 3

// patientTries lets a replay get to its substitutes, because a fix may remove the request or the call that was hit.
const patientTries = 12

// findByTwin searches until a cycle fails that the correct twin passes.
//
// The search stops at each failure, so that it spends no time on minimizing and does not compete with the replay. If the twin shares a
// failure after 40 s, the campaign resumes with the other 140 s of its three minutes.
func findByTwin(ctx context.Context, o options, c *campaign, twin target, r *result) error {
	flags, err := twin.install(o.programs)
	if err != nil {
		return err
	}
	c.failsFast = true
	for c.timeLeft() > 0 {
		var failed []int
		err := c.run(ctx, o, func(record metrics.Record) bool {
			failed = append(failed, record.Cycle)
			return true
		})
		if err != nil || len(failed) == 0 {
			return err
		}
		r.Evidence = c.out
		r.cost = c.spent
		for _, number := range failed {
			r.Cycle = number
			fmt.Fprintf(os.Stderr, "cycle %d failed after %.0f s: replaying it with the correct twin\n", number, r.Seconds)
			r.Objection, err = askTwin(*r, flags, o.replays)
			if err := cmp.Or(ctx.Err(), err); err != nil || r.isFound() {
				return err
			}
			r.Rejected++
			fmt.Fprintf(os.Stderr, "cycle %d does not count: %s\n", number, r.Objection)
		}
	}
	return nil
}

// askTwin replays a failure on the service without its bug. It uses the current build, because older ones have no reproducers.
func askTwin(r result, flags []string, tries int) (objection string, err error) {
	args := []string{r.campaignDir(), "--cycle", strconv.Itoa(r.Cycle), "--cycles", strconv.Itoa(tries)}
	replayed, err := replayWith(r.log(), append(args, flags...)...)
	isUndecided := err == nil && replayed.Passed == 0 && !hasFailed(replayed)
	if isUndecided && tries < patientTries { // a fault may have missed by chance
		return askTwin(r, flags, patientTries)
	}
	return objectionOf(replayed), err
}

func hasFailed(r metrics.Repetition) bool {
	return r.Outcome == metrics.SameFailure || r.Outcome == metrics.OtherFailure
}

// objectionOf returns "" if the correct twin has passed.
func objectionOf(twin metrics.Repetition) string {
	switch {
	case hasFailed(twin):
		return "the correct twin fails too"
	case twin.Passed == 0:
		return "the correct twin passed no cycle"
	}
	return ""
}
