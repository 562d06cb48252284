// This program uses names of b1b88a4 that all later releases kept: it parses faults, and reads a failed campaign.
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
}
