// This program uses what 36205301 added: it plans a search without a kind of fault, and reads the signature of a replayed failure.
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
	if err := os.WriteFile("known.yaml", []byte(`known: [{signature: "data loss", faults: [stop]}]`), 0o644); err != nil {
		log.Fatal(err)
	}
	must(r.Plan(ctx, chaos.Campaign{Program: os.Args[2], Cycles: 1, Seed: "1", Known: []string{"known.yaml"}, Without: []string{"pause"}}))

	replay := must(must(r.Open(os.Args[3])).Replay("", 1))
	summary := must(replay.Run(ctx, chaos.Options{})).Summary
	if summary.Verdict != metrics.Fail || len(summary.Failures) == 0 || summary.Lab == "" {
		log.Fatalf("%v in the lab %q with the failures %v, want a fail: %q", summary.Verdict, summary.Lab, summary.Failures, summary.Reasons)
	}
	if f := summary.Failures[0]; f.Known || len(f.Entries) == 0 || !f.Entries[0].Signature.Matches(f.Signature) {
		log.Fatalf("want a new failure, with an entry that would accept it: %+v", f)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
