// This program uses what a8a2e4dd added: it plans a search with a narrowed known failure, and reads the scope of a replayed failure.
package main

import (
	"context"
	"log"
	"os"

	"chaosctl"
	"chaosctl/metrics"
)

func main() {
	r := chaos.Builtin()
	if status, isChild := chaos.ServeChild(r); isChild {
		os.Exit(status)
	}
	ctx := context.Background()
	if err := os.WriteFile("known.yaml", []byte(`known: [{signature: "data loss", faults: [stop], writes: newest}]`), 0o644); err != nil {
		log.Fatal(err)
	}
	must(r.Plan(ctx, chaos.Campaign{Program: os.Args[2], Cycles: 1, Seed: "1", Known: []string{"known.yaml"}}))

	replay := must(must(r.Open(os.Args[3])).Replay("", 1))
	summary := must(replay.Run(ctx, chaos.Options{})).Summary
	if summary.Verdict != metrics.Fail || len(summary.Failures) == 0 || summary.LossControl != nil {
		log.Fatalf("%v with the control %+v, want a fail without one: %q", summary.Verdict, summary.LossControl, summary.Reasons)
	}
	f := summary.Failures[0]
	if len(f.Entries) == 0 || !f.Entries[0].Names(metrics.Symptom{Signature: f.Signature, Scope: f.Scope}) {
		log.Fatalf("want an entry that names the failure: %+v", f)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
