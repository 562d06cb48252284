package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	plantedFolder = "test/services/planted"
	noBug         = "none"
	billing       = "billing" // a service with its own module, and the set of its bugs
)

func buildPlanted(folder, service string) error {
	source := filepath.Join(plantedFolder, service)
	if service == billing {
		source = filepath.Join(plantedFolder, "testdata", service)
	}
	program := filepath.Join(folder, service)
	return runTool("go", "build", "-C", source, "-trimpath", "-buildvcs=false", "-o", program)
}

// plantedBugs reads each table of a folder as a set of bugs.
func plantedBugs(folder string) ([]bug, error) {
	tables, err := filepath.Glob(filepath.Join(folder, "*.tsv"))
	var all []bug
	for _, path := range tables {
		rows, err := readTable(path, 2)
		if err != nil {
			return nil, err
		}
		set := strings.TrimSuffix(filepath.Base(path), ".tsv")
		for _, cells := range rows {
			all = append(all, bug{name: cells[1], set: set, target: target{system: cells[0], planted: cells[1]}, shows: anyFailure})
		}
	}
	return all, err
}

// readTable returns the rows after the header of a file with tabs.
func readTable(path string, minCells int) (rows [][]string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for _, row := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		cells := strings.Split(row, "\t")
		if len(cells) < minCells {
			return nil, fmt.Errorf("%s: the row %q has fewer than %d cells", path, row, minCells)
		}
		rows = append(rows, cells)
	}
	return rows, nil
}
