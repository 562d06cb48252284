package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/metrics"
)

const (
	librariesFolder = "test/services/libraries"
	enginesFolder   = "test/services/engines"
	clientsSet      = "clients" // further libraries, which have a score of their own
	aimedCycles     = "3"
	aimedHeader     = "| bug | version | verdict | evidence |\n|---|---|---|---|"
)

// libraryBugs reads the bugs of published libraries, and by their names the schedules that show them. No search gets those.
// Each table is a set.
func libraryBugs() (all []bug, schedules map[string]string, err error) {
	const (
		name = iota
		buggy
		fixed
		packages
		schedule
		columns
	)
	schedules = map[string]string{}
	for _, table := range []struct{ set, folder, file string }{
		{"libraries", librariesFolder, "bugs.tsv"},
		{clientsSet, librariesFolder, "clients.tsv"},
		{"engines", enginesFolder, "bugs.tsv"},
	} {
		rows, err := readTable(filepath.Join(table.folder, table.file), columns)
		if err != nil {
			return nil, nil, err
		}
		for _, cells := range rows {
			t := target{system: cells[name], version: cells[buggy], packages: cells[packages], folder: table.folder}
			all = append(all, bug{name: cells[name], target: t, fixed: cells[fixed], set: table.set, shows: anyFailure})
			schedules[cells[name]] = cells[schedule]
		}
	}
	return all, schedules, nil
}

func installApplication(folder string, t target) error {
	program := filepath.Join(folder, t.system+"-"+t.version)
	packages := strings.Fields(strings.ReplaceAll(t.packages, "VERSION", t.version))
	return runTool(append([]string{filepath.Join(librariesFolder, "install"), filepath.Join(t.folder, t.system), program}, packages...)...)
}

// installHost installs the program of a description, if the file hosts.tsv beside it has a row for that.
func installHost(folder, description string) error {
	const (
		name = iota
		version
		packages
		columns
	)
	home := filepath.Dir(description)
	rows, err := readTable(filepath.Join(home, "hosts.tsv"), columns)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, cells := range rows {
		t := target{system: cells[name], version: cells[version], packages: cells[packages], folder: home}
		if t.description() == description {
			return installApplication(folder, t)
		}
	}
	return err
}

// checkAimed fails unless the schedule of each selected bug fails its buggy version, and passes its fixed one.
func checkAimed(ctx context.Context, o options) error {
	all, schedules, err := libraryBugs()
	if err != nil {
		return err
	}
	selected := slices.DeleteFunc(all, func(b bug) bool { return !b.isSelected(o) })
	if len(selected) == 0 {
		return fmt.Errorf("-bugs: %q matches no bug in %s or %s", o.bugs, librariesFolder, enginesFolder)
	}
	var errs []error
	fmt.Println(aimedHeader)
	for _, b := range selected {
		errs = append(errs, expectVerdict(ctx, o, b.target, schedules[b.name], metrics.Fail))
		errs = append(errs, expectVerdict(ctx, o, b.twin(), schedules[b.name], metrics.Pass))
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return errors.Join(errs...)
}

func expectVerdict(ctx context.Context, o options, t target, schedule string, want metrics.Verdict) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	flags, err := t.install(o.programs)
	if err != nil {
		return err
	}
	out := filepath.Join(o.out, t.system+"-"+t.version)
	if err := os.WriteFile(out+".log", nil, 0o600); err != nil {
		return err
	}
	args := []string{"run", "--system", t.description(), "--schedule", schedule, "--cycles", aimedCycles, "--fail-fast", "--out", out}
	var got struct{ Verdict metrics.Verdict }
	if err := ask(out+".log", &got, append(args, flags...)...); err != nil {
		return err
	}
	fmt.Printf("| %s | %s | %s | %s |\n", t.system, t.version, got.Verdict, out)
	if got.Verdict != want {
		return fmt.Errorf("%s %s: the verdict is %q, not %q: see %s.log", t.system, t.version, got.Verdict, want, out)
	}
	return nil
}
