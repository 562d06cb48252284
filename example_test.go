package chaos_test

import (
	"context"
	"fmt"
	"os"
	"time"

	chaos "chaosctl"
	"chaosctl/reports"
	"chaosctl/runner/event"
)

// This campaign kills a described service, and reads the stored record. Cycles run in child processes of the same executable, so
// main or TestMain must call ServeChild first.
func ExampleRun() {
	out, err := os.MkdirTemp("", "runs-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(out)

	result, err := chaos.Run(context.Background(), chaos.Builtin(), chaos.Campaign{
		System:      "examples/start/notes.yaml",
		Faults:      []string{"kill"},
		Cycles:      1,
		MaxRecovery: time.Minute,
		Out:         out,
	})
	if err != nil {
		panic(err) // a bug of the service is a verdict, and no error
	}
	fmt.Println("verdict:", result.Summary.Verdict)
	for record, err := range reports.Records(result.Dir) {
		if err != nil {
			panic(err)
		}
		fmt.Printf("cycle %d, %s: %s\n", record.Cycle, record.Fault, record.Verdict)
	}
	// Output:
	// verdict: pass
	// cycle 1, kill: pass
}

// A handler sees each cycle as soon as it ends.
func ExamplePlan_Run() {
	out, err := os.MkdirTemp("", "runs-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(out)

	ctx := context.Background()
	plan, err := chaos.Builtin().Plan(ctx, chaos.Campaign{
		System:      "examples/start/notes.yaml",
		Faults:      []string{"none"},
		Cycles:      2,
		Parallel:    1,
		MaxRecovery: time.Minute,
		Out:         out,
	})
	if err != nil {
		panic(err)
	}
	printCycle := func(e event.Event) error {
		if e.Record != nil {
			fmt.Printf("cycle %d: %s\n", e.Record.Cycle, e.Record.Verdict)
		}
		return nil
	}
	if _, err := plan.Run(ctx, chaos.Options{Handle: printCycle}); err != nil {
		panic(err)
	}
	// Output:
	// cycle 1: pass
	// cycle 2: pass
}

// Plan finds the mistakes in a campaign without starting a node.
func ExampleRegistry_Plan() {
	_, err := chaos.Builtin().Plan(context.Background(), chaos.Campaign{
		System: "examples/start/notes.yaml",
		Faults: []string{"pause(for=soon)"},
	})
	fmt.Println(err)
	// Output:
	// fault pause: for=soon is not a duration: give a duration from 1ms to 10m
}

// This is the main function of a chaosctl that runs two schedules in place of the search.
func ExampleMain() {
	r := chaos.Builtin()
	r.Mix = []string{"kill(node=primary)", "partition(for=2s) then kill"}
	os.Exit(chaos.Main(r))
}
