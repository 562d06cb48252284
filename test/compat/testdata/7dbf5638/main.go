// This program uses what 7dbf5638 added: it plans a fault at one request, and reads the cause of a stored failure.
package main

import (
	"context"
	"log"
	"os"

	"chaosctl"
	"chaosctl/metrics"
	"chaosctl/reports"
)

func main() {
	r := chaos.Builtin()
	if status, isChild := chaos.ServeChild(r); isChild {
		os.Exit(status)
	}
	aimed := []string{`drop_acks(request="POST *",count=1,response=half)`}
	must(r.Plan(context.Background(), chaos.Campaign{Program: os.Args[2], Cycles: 1, Seed: "1", Faults: aimed}))

	run := must(reports.ReadRun(os.Args[3]))
	record := run.Records[0].WithDiagnoses(reports.ReadDiagnoses(os.Args[3]))
	s := record.Failures()[0]
	if s.Headline() == "" || s.Suspects == nil || len(s.PowerCut.Suspects()) > 0 || s.Cause.Harshness != 0 {
		log.Fatalf("want a failure that needs no crash: %+v", s)
	}
	entries := metrics.Summarize(run.Facts, run.Records).Failures[0].Entries
	record.Known = metrics.SuspectedKnown(entries, record, s)
	if !metrics.IsKnown(record, s) {
		log.Fatalf("the entries %+v do not accept %+v", entries, s)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
