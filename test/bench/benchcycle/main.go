// Command benchcycle measures the duration of a cycle and its stages. It interleaves the faults, and the builds
// that it compares, so that changes in the load of the host affect all of them.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"chaosctl/metrics"
)

// shellHarnessMS is the recorded duration of a cycle of the former shell harness against ai-memory 0.6.0 on a
// similar machine, in milliseconds.
func shellHarnessMS() map[string]float64 {
	return map[string]float64{"kill_primary_mid_write": 4930, "pause": 5910, "partition": 6770}
}

type options struct {
	chaosctl, baseline string
	faults             string
	rounds, cycles     int
	parallelCycles     int
}

func main() {
	var o options
	flag.StringVar(&o.chaosctl, "chaosctl", "bin/chaosctl", "`PATH` of chaosctl, with ai-memory in the same folder")
	flag.StringVar(&o.baseline, "baseline", "", "`PATH` of another build of chaosctl to compare with")
	flag.StringVar(&o.faults, "faults", "kill_primary_mid_write,pause,partition", "which of these `FAULTS` to measure")
	flag.IntVar(&o.rounds, "rounds", 3, "number of rounds; each runs every fault")
	flag.IntVar(&o.cycles, "cycles", 10, "cycles per fault and round")
	flag.IntVar(&o.parallelCycles, "parallel-cycles", 40, "cycles for comparing --parallel 1 with --parallel 4; 0 skips the comparison")
	flag.Parse()
	if err := measure(o); err != nil {
		fmt.Fprintln(os.Stderr, "benchcycle:", err)
		os.Exit(1)
	}
}

// build is a chaosctl binary with the records of its cycles by fault.
type build struct {
	chaosctl string
	records  map[string][]metrics.Record
}

// copyBuild copies both programs of a build to a new folder. How a program came into the page cache may change how fast it
// starts, so it must be the same for all builds.
func copyBuild(chaosctl, dir string) (build, error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return build{}, err
	}
	for name, path := range map[string]string{"chaosctl": chaosctl, "ai-memory": filepath.Join(filepath.Dir(chaosctl), "ai-memory")} {
		program, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), program, 0o755)
		}
		if err != nil {
			return build{}, fmt.Errorf("copy the build: %w", err)
		}
	}
	syscall.Sync() // otherwise, writing the copies would delay the syncs of some cycles
	return build{filepath.Join(dir, "chaosctl"), map[string][]metrics.Record{}}, nil
}

func measure(o options) error {
	out, err := os.MkdirTemp("", "benchcycle-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(out)
	current, err := copyBuild(o.chaosctl, filepath.Join(out, "current"))
	if err != nil {
		return err
	}
	builds, baseline := []build{current}, build{}
	if o.baseline != "" {
		if baseline, err = copyBuild(o.baseline, filepath.Join(out, "baseline")); err != nil {
			return err
		}
		builds = append(builds, baseline)
	}
	faults := strings.Split(o.faults, ",")
	for round := range o.rounds {
		for _, fault := range faults {
			for i, b := range builds {
				dir := filepath.Join(out, fmt.Sprintf("%s-%d-%d", fault, round, i))
				records, _, err := runCampaign(b.chaosctl, dir, fault, o.cycles, 1)
				if err != nil {
					return err
				}
				b.records[fault] = append(b.records[fault], records...)
			}
		}
		slices.Reverse(builds) // so that no build always comes first
	}
	for _, fault := range faults {
		records := current.records[fault]
		fmt.Printf("%s: %d cycles, ms; the former shell harness took %.0f ms\n", fault, len(records), shellHarnessMS()[fault])
		if err := printTable(os.Stdout, records, baseline.records[fault]); err != nil {
			return err
		}
	}
	if o.parallelCycles == 0 {
		return nil
	}
	return compareParallel(o.chaosctl, out, o.parallelCycles)
}

// runCampaign returns the records of a campaign and the duration of the whole command.
func runCampaign(chaosctl, out, fault string, cycles, parallel int) ([]metrics.Record, time.Duration, error) {
	start := time.Now()
	cmd := exec.Command(chaosctl, "run", "--fault", fault, "--cycles", strconv.Itoa(cycles),
		"--parallel", strconv.Itoa(parallel), "--out", out, "--id", "bench", "--quiet")
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return nil, 0, fmt.Errorf("%s: run %d cycles of %s: %w", chaosctl, cycles, fault, err)
	}
	elapsed := time.Since(start)
	f, err := os.Open(filepath.Join(out, "bench", "chaos-report.jsonl"))
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	records, err := metrics.ReadRecords(f)
	return records, elapsed, err
}

func compareParallel(chaosctl, out string, cycles int) error {
	_, sequential, err := runCampaign(chaosctl, filepath.Join(out, "parallel-1"), "partition", cycles, 1)
	if err != nil {
		return err
	}
	_, parallel, err := runCampaign(chaosctl, filepath.Join(out, "parallel-4"), "partition", cycles, 4)
	if err != nil {
		return err
	}
	fmt.Printf("%d cycles of partition: --parallel 1 %.1f s, --parallel 4 %.1f s, ratio %.2f\n",
		cycles, sequential.Seconds(), parallel.Seconds(), parallel.Seconds()/sequential.Seconds())
	return nil
}
