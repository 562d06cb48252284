package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"chaosctl/metrics"
)

const (
	plantedFolder = "test/planted"
	noBug         = "none"
	twinTries     = "3"
)

// installPlanted builds the services, and puts them into the PATH, where their descriptions look for them.
func installPlanted(folder string) error {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	if err := runTool("go", "build", "-C", plantedFolder, "-trimpath", "-o", folder+"/", "./raftstore", "./jobapp"); err != nil {
		return err
	}
	return os.Setenv("PATH", folder+":"+os.Getenv("PATH"))
}

// plantedBugs reads each table of a folder as a set of bugs. Any failure is their symptom.
func plantedBugs(folder string) ([]bug, error) {
	tables, err := filepath.Glob(filepath.Join(folder, "*.tsv"))
	var all []bug
	for _, path := range tables {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		for _, row := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
			cells := strings.Split(row, "\t")
			if len(cells) < 2 {
				return nil, fmt.Errorf("%s: the row %q lacks a service or a bug", path, row)
			}
			all = append(all, bug{
				name: cells[1], set: strings.TrimSuffix(filepath.Base(path), ".tsv"), target: target{system: cells[0], planted: cells[1]},
				shows: func(cycle) bool { return true },
			})
		}
	}
	return all, err
}

// askTwin replays a failure on the service without its bug. It uses the current build, because older ones have no reproducers.
func askTwin(r result) (objection string, err error) {
	replayed, err := replay(r.log(), r.campaignDir(), "--cycle", strconv.Itoa(r.Cycle), "--set", "bug="+noBug, "--cycles", twinTries)
	return objectionOf(replayed), err
}

// objectionOf returns "" if the correct twin has passed.
func objectionOf(twin metrics.Repetition) string {
	switch {
	case twin.Outcome == metrics.SameFailure || twin.Outcome == metrics.OtherFailure:
		return "the correct twin fails too"
	case twin.Passed == 0:
		return "the correct twin passed no cycle"
	}
	return ""
}
