// This program uses the registry and the plans of fcdceb1c: it runs a workload of its own, and replays a failed campaign.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"chaosctl"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

func main() {
	r := chaos.Builtin()
	own := r.Workloads[0]
	own.Name = "own"
	r.Workloads = append(r.Workloads, own)
	if status, isChild := chaos.ServeChild(r); isChild {
		os.Exit(status)
	}
	run(metrics.Pass, must(r.Plan(context.Background(), chaos.Campaign{
		Program: os.Args[2], Workload: own.Name, Faults: []string{"kill(node=2)"}, Cycles: 1, Seed: "1",
		QuorumTimeout: 10 * time.Second, MaxRecovery: time.Minute,
	})))
	run(metrics.Fail, must(must(r.Open(os.Args[3])).Replay("", 1)))
}

func run(want metrics.Verdict, p *chaos.Plan) {
	events := 0
	result := must(p.Run(context.Background(), chaos.Options{Handle: func(event.Event) error { events++; return nil }}))
	if result.Summary.Verdict != want || events == 0 {
		log.Fatalf("%v after %d events, want %v: %q", result.Summary.Verdict, events, want, result.Summary.Reasons)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
