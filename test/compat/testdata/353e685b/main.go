// This program uses what 353e685b added: it plans a search, and reads the failures and row counts of a replayed campaign.
package main

import (
	"context"
	"log"
	"os"

	"chaosctl"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

func main() {
	r := chaos.Builtin()
	if status, isChild := chaos.ServeChild(r); isChild {
		os.Exit(status)
	}
	ctx := context.Background()
	must(r.Plan(ctx, chaos.Campaign{Program: os.Args[2], Cycles: 1, Seed: "1"}))

	var record metrics.Record
	keepRecord := func(e event.Event) error {
		if e.Type == event.CycleFinished {
			record = *e.Record
		}
		return nil
	}
	replay := must(must(r.Open(os.Args[3])).Replay("", 1))
	summary := must(replay.Run(ctx, chaos.Options{Handle: keepRecord})).Summary
	if summary.Verdict != metrics.Fail || len(summary.Failures) == 0 {
		log.Fatalf("%v with the failures %v, want a fail: %q", summary.Verdict, summary.Failures, summary.Reasons)
	}
	if record.Generated || record.Sharded || len(record.Counts) != 3 {
		log.Fatalf("want a named fault on three full copies: %+v", record)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
