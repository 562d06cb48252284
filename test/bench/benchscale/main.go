// Command benchscale measures what workers gain, what the engine costs, and how much load a cycle puts on the engine.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster/process/child"
	"chaosctl/runner/event"
)

type bench struct {
	bin, dir               string
	rounds, cycles, starts int
}

func main() {
	var b bench
	flag.StringVar(&b.bin, "bin", "bin", "`FOLDER` with chaosctl, chaosctl-plain and ai-memory")
	flag.IntVar(&b.rounds, "rounds", 3, "number of rounds; each runs one worker, four workers and --parallel 4")
	flag.IntVar(&b.cycles, "cycles", 12, "cycles per worker and round")
	flag.IntVar(&b.starts, "starts", 100, "starts of a shard, with and without the server in the program")
	only := flag.String("only", "rate,start,load", "which `PARTS` to measure")
	flag.Parse()
	if err := b.measure(strings.Split(*only, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "benchscale:", err)
		os.Exit(1)
	}
}

func (b bench) measure(parts []string) (err error) {
	if b.bin, err = filepath.Abs(b.bin); err != nil {
		return err
	}
	if b.dir, err = os.MkdirTemp("", "benchscale-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.dir)
	for _, part := range parts {
		measure, ok := map[string]func() error{"rate": b.rate, "start": b.start, "load": b.load}[part]
		if !ok {
			return fmt.Errorf("--only: %q must be rate, start or load", part)
		}
		err = errors.Join(err, measure())
	}
	return err
}

func (b bench) command(args string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(b.bin, "chaosctl"), strings.Fields(args)...)
	cmd.Dir = b.dir
	return cmd
}

// run returns the time of a whole command, which includes the start and the end of the engine.
func (b bench) run(cycles int, args string) (time.Duration, error) {
	began := time.Now()
	if out, err := b.command("run --quiet --seed 1 --cycles " + strconv.Itoa(cycles) + " " + args).CombinedOutput(); err != nil {
		return 0, fmt.Errorf("run %s: %w\n%s", args, err, out)
	}
	return time.Since(began), nil
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func (b bench) rate() error {
	setups := []struct {
		flags  string
		cycles int
		rates  []float64
	}{{flags: "--workers 1", cycles: b.cycles}, {flags: "--workers 4", cycles: 4 * b.cycles}, {flags: "--parallel 4", cycles: 4 * b.cycles}}
	for round := range b.rounds {
		for i, s := range setups {
			took, err := b.run(s.cycles, fmt.Sprintf("--id rate-%d-%d --fault pause(for=1s) %s", round, i, s.flags))
			if err != nil {
				return err
			}
			setups[i].rates = append(s.rates, float64(s.cycles)/took.Seconds())
		}
	}
	fmt.Println("pause(for=1s), cycles per second: median (least to most)")
	for _, s := range setups {
		fmt.Printf("  %-13s %.3f (%.3f to %.3f)\n", s.flags, median(s.rates), slices.Min(s.rates), slices.Max(s.rates))
	}
	speedup, overhead := median(setups[1].rates)/median(setups[0].rates), median(setups[2].rates)/median(setups[1].rates)-1
	fmt.Printf("  4 workers reach %.2f times the rate of one\n", speedup)
	fmt.Printf("  the engine costs %.1f %% against --parallel 4\n", 100*overhead)
	return nil
}

// start measures the time from the start of a shard's process to the first stage of its first cycle.
func (b bench) start() error {
	if _, err := b.run(1, "--id start --fault kill"); err != nil {
		return err
	}
	settings, err := os.ReadFile(filepath.Join(b.dir, "runs", "start", "campaign.json"))
	if err != nil {
		return err
	}
	shard := map[string]any{"campaign": json.RawMessage(settings), "dir": filepath.Join(b.dir, "shard"), "fault": "kill", "label": "kill", "first": 1, "last": 1}
	programs, times := []string{"chaosctl-plain", "chaosctl"}, [2][]float64{}
	for range b.starts {
		for i, name := range programs {
			took, err := startShard(filepath.Join(b.bin, name), shard)
			if err := errors.Join(err, os.RemoveAll(filepath.Join(b.dir, "shard"))); err != nil {
				return err
			}
			times[i] = append(times[i], float64(took.Microseconds())/1000)
		}
	}
	fmt.Printf("start of a shard, median of %d: %.1f ms without the server in the program, %.1f ms with it\n", b.starts, median(times[0]), median(times[1]))
	return nil
}

func startShard(executable string, shard any) (took time.Duration, err error) {
	ctx, kill := context.WithCancel(context.Background())
	defer kill()
	began := time.Now()
	running, err := child.Start(ctx, child.Options{Executable: executable, Program: "shard", Sandboxed: true}, shard)
	if err != nil {
		return 0, err
	}
	err = running.Events(func(event.Event) {
		if took == 0 {
			took = time.Since(began)
			kill()
		}
	})
	if took == 0 {
		return 0, fmt.Errorf("the shard of %s did not start: %w", executable, err)
	}
	return took, nil
}
