// This program dispatches its child processes by hand, as b5d19777 required. It tries every fault, and runs a campaign.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"chaosctl/cluster/sandbox"
	"chaosctl/cluster/systems"
	"chaosctl/faults"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/doctor"
	"chaosctl/runner/event"
)

func main() {
	if sandbox.IsProbe(os.Args) {
		os.Exit(sandbox.Probe(os.Stdout))
	}
	if err := dispatch(context.Background(), os.Args[1], os.Args[2:]); err != nil {
		log.Fatal(err)
	}
}

func dispatch(ctx context.Context, command string, args []string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	unknown := self + ".unknown" // a parent may ignore the failure of a child
	switch command {
	case runner.ShardCommand:
		return runner.ServeShard(ctx, os.Stdin, os.Stdout)
	case faults.FilterCommand:
		return faults.ExecFiltered(args)
	case doctor.ProbeCommand:
		return doctor.ServeProbe(ctx, os.Stdin, os.Stdout)
	case doctor.IdleCommand:
		return doctor.ServeIdle(ctx, args[0], args[1:])
	case "test":
		log.Print(doctor.Run(ctx, self))
		err = runCampaign(ctx, self, args[0], args[1]+"-next")
		if name, _ := os.ReadFile(unknown); name != nil {
			return fmt.Errorf("a child was started with %s, which the release did not have", name)
		}
		return err
	}
	return errors.Join(errors.ErrUnsupported, os.WriteFile(unknown, []byte(command), 0o600))
}

func runCampaign(ctx context.Context, self, server, dir string) error {
	system := systems.Builtin()[0]
	c := runner.Campaign{ID: "next", First: 1, Cycles: 1, Parallel: 1, Binary: server, Dir: dir, Settings: cycle.Settings{
		Nodes: 3, Quorum: 2, Writes: 100, Concurrency: 4, Seed: 1, Guarantees: system.Defaults.Guarantees,
		QuorumTimeout: 10 * time.Second, SettleTimeout: time.Minute, Threshold: runner.DefaultThreshold,
	}}
	c.Faults, _ = runner.Mix(ctx, system)
	if err := errors.Join(c.Validate(), runner.Preflight(ctx, c), os.Mkdir(dir, 0o755)); err != nil {
		return err
	}
	text := "kill(node=2)"
	for _, name := range []string{"slow_disk", "cpu_pressure"} { // these start further children
		if slices.ContainsFunc(c.Faults, func(s faults.Schedule) bool { return s.Faults()[0].Name == name }) {
			text = name + "(node=2,for=2s) then " + text
		}
	}
	schedule, err := faults.ParseSchedule(text)
	if err != nil {
		return err
	}
	c.Faults = []faults.Schedule{schedule}
	result, err := runner.Run(ctx, c, runner.Options{Launcher: runner.SandboxLauncher{Executable: self}, Handle: func(event.Event) error { return nil }})
	if err == nil && result.Summary.Verdict != metrics.Pass {
		err = fmt.Errorf("%s: %v: %q", text, result.Summary.Verdict, result.Summary.Reasons)
	}
	return err
}
