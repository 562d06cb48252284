// This program uses what 492d6fd2 added: it changes a parameter of a fault, and plans a campaign with the result.
package main

import (
	"context"
	"log"
	"os"

	"chaosctl"
	"chaosctl/faults/fault"
	"chaosctl/reports"
)

func main() {
	r := chaos.Builtin()
	if status, isChild := chaos.ServeChild(r); isChild {
		os.Exit(status)
	}
	longer := must(must(fault.Parse(r.Faults, "pause(for=1s)")).With(map[string]string{"for": "2s"}))
	if got := longer.Param("for"); got != "2s" {
		log.Fatalf("the pause lasts for %s", got)
	}
	must(r.Plan(context.Background(), chaos.Campaign{Program: os.Args[2], Cycles: 1, Seed: "1", Faults: []string{longer.String()}}))

	if run := must(reports.ReadRun(os.Args[3])); len(run.Records[0].Failures()) == 0 {
		log.Fatal("the stored campaign has no failure")
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
