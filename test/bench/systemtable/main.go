// Command systemtable tests the built-in systems of chaosctl and prints the results as a table.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"chaosctl/metrics"
)

type options struct {
	chaosctl, out    string
	cycles, parallel int
	systems, faults  string
}

func main() {
	var o options
	flag.StringVar(&o.chaosctl, "chaosctl", "bin/chaosctl", "`PATH` of chaosctl")
	flag.StringVar(&o.out, "out", "runs/systems", "`FOLDER` for the evidence")
	flag.IntVar(&o.cycles, "cycles", 50, "cycles per system and fault")
	flag.IntVar(&o.parallel, "parallel", 4, "cycles that run at the same time")
	flag.StringVar(&o.systems, "systems", "", "comma-separated `NAMES`; empty for all built-in systems")
	flag.StringVar(&o.faults, "faults", "kill_primary_mid_write partition(for=3s) pause(node=primary,for=3s) power_cut(node=all)", "blank-separated `FAULTS`")
	flag.Parse()
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "systemtable:", err)
		os.Exit(1)
	}
}

// system is a line of chaosctl systems --output json.
type system struct{ Name, Version, Summary, Weakness, Remedy string }

func run(o options) error {
	text, err := exec.Command(o.chaosctl, "systems", "--output", "json").Output() //nolint:noctx // it ends at once
	if err != nil {
		return fmt.Errorf("list the systems: %w", err)
	}
	var systems []system
	if err := json.Unmarshal(text, &systems); err != nil {
		return err
	}
	faults := strings.Fields(o.faults)
	fmt.Printf("| system | `%s` |\n|---|%s\n", strings.Join(faults, "` | `"), strings.Repeat("---|", len(faults)))
	var surprises error
	versions := []string{}
	for _, s := range systems {
		if o.systems != "" && !strings.Contains(","+o.systems+",", ","+s.Name+",") {
			continue
		}
		if s.Version == "" {
			return fmt.Errorf("%s is missing: %s", s.Name, s.Remedy)
		}
		versions = append(versions, fmt.Sprintf("%s: %s", s.Name, s.Version))
		cells := []string{"`" + s.Name + "`"}
		for _, fault := range faults {
			summary, err := campaign(o, s.Name, fault)
			if err != nil {
				return fmt.Errorf("test %s with %s: %w", s.Name, fault, err)
			}
			cells = append(cells, describe(summary))
			if summary.Verdict == metrics.Fail && s.Weakness == "" {
				surprises = errors.Join(surprises, fmt.Errorf("%s broke its guarantees with %s", s.Name, fault))
			}
		}
		fmt.Printf("| %s |\n", strings.Join(cells, " | "))
	}
	fmt.Printf("\nVersions: %s.\n", strings.Join(versions, "; "))
	return surprises
}

// campaign runs one campaign. Its exit status only repeats the verdict.
func campaign(o options, system, fault string) (s metrics.Summary, err error) {
	cmd := exec.Command(o.chaosctl, "run", "--system", system, "--fault", fault, "--cycles", strconv.Itoa(o.cycles), //nolint:noctx // it has no limit
		"--parallel", strconv.Itoa(o.parallel), "--out", o.out, "--output", "json")
	text, runErr := cmd.Output()
	if err := json.Unmarshal(text, &s); err != nil { // the exit status says why there is no summary
		return s, errors.Join(runErr, err)
	}
	fmt.Fprintf(os.Stderr, "%s, %s: %v\n", system, fault, s.Verdict)
	return s, nil
}

func describe(s metrics.Summary) string {
	f := s.Faults[0]
	switch s.Verdict {
	case metrics.Pass:
		return "pass"
	case metrics.Fail:
		return fmt.Sprintf("**%d fail**, %d lost", f.Cycles.Fail, f.Lost)
	}
	reason := ""
	for _, c := range f.Checks {
		if c.Gating > 0 && c.Cycles.Worst() == s.Verdict {
			reason = ": " + c.Reason
			break
		}
	}
	return fmt.Sprintf("%v in %d of %d cycles%s", s.Verdict, f.TotalCycles-f.Cycles.Pass, f.TotalCycles, reason)
}
