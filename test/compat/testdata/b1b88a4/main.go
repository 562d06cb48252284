// This program uses names of b1b88a4 that all later releases kept: it parses faults, reads a failed campaign and plans the next one.
package main

import (
	"log"
	"os"

	"chaosctl/faults"
	"chaosctl/metrics"
	"chaosctl/reports"
)

func main() {
	for _, text := range []string{"kill_primary_mid_write", "partition_minority", "drop_random_acks", "pause(node=1,for=2s)"} {
		if _, err := faults.Parse(text); err != nil {
			log.Fatal(err)
		}
	}
	run, err := reports.ReadRun(os.Args[3])
	if err != nil || len(run.Records) != 1 || run.Records[0].Verdict != metrics.Fail || metrics.MeanCycle(run.Records) <= 0 {
		log.Fatalf("want one failed cycle with its duration: %v, %+v", err, run.Records)
	}
	if cycles, err := metrics.CyclesNeeded(0.995, 0.95, 0); cycles != 598 {
		log.Fatalf("%d cycles, want 598: %v", cycles, err)
	}
}
