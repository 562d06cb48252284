package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/runner/reproducer"
)

// bugsFolder has one reproducer for each row of docs/project/track-record.md.
const bugsFolder = "test/bugs"

const (
	bugReplayLimit = 5 * time.Minute
	replayHeader   = "| bug | version | outcome | failed cycles | seconds |\n|---|---|---|---|---|"
)

func readBugs(folder string) ([]reproducer.File, error) {
	paths, err := reproducer.List(folder)
	if err != nil {
		return nil, err
	}
	files := make([]reproducer.File, len(paths))
	for i, path := range paths {
		if files[i], err = reproducer.Read(path); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func bugName(f reproducer.File) string {
	return strings.TrimSuffix(filepath.Base(f.Path), reproducer.Extension)
}

// versionToBuild takes the version from the name of the program, such as etcd-3.7.5. It returns "" for an installed program.
func versionToBuild(f reproducer.File) string {
	version, isBuilt := strings.CutPrefix(filepath.Base(f.System.Program.Path), f.System.Name+"-")
	if !isBuilt {
		return ""
	}
	return version
}

// provideSystem builds the program of a reproducer, or runs the installer of its recipe. It returns the flags that select the program.
func provideSystem(folder string, f reproducer.File) (flags []string, err error) {
	if version := versionToBuild(f); version != "" {
		program, err := buildSystem(folder, f.System.Name, version)
		return []string{"--bin", program}, err
	}
	installer := installerBeside(f.System.Description.Path)
	isInOwnFolder := filepath.Base(filepath.Dir(installer)) == f.System.Name // libraries share a folder, whose installer takes arguments
	if _, err := os.Stat(installer); err == nil && isInOwnFolder {
		return nil, runTool(installer)
	}
	return nil, installHost(folder, f.System.Description.Path)
}

func installerBeside(description string) string {
	return filepath.Join(filepath.Dir(description), "install")
}

// replayBugs fails unless each selected reproducer shows its failure again.
func replayBugs(ctx context.Context, o options) error {
	files, err := readBugs(bugsFolder)
	if err != nil {
		return err
	}
	files = slices.DeleteFunc(files, func(f reproducer.File) bool { return !o.replayed.MatchString(bugName(f)) })
	commands, err := readCommandBugs(bugsFolder)
	if err != nil {
		return err
	}
	commands = slices.DeleteFunc(commands, func(b commandBug) bool { return !o.replayed.MatchString(b.name) })
	if len(files)+len(commands) == 0 {
		return fmt.Errorf("-replay: %q matches no file in %s", o.replayed, bugsFolder)
	}
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	var errs []error
	fmt.Println(replayHeader)
	for _, b := range commands {
		if err := b.replay(o); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", b.name, err))
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	for _, f := range files {
		if err := replayBug(o, f); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", bugName(f), err))
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return errors.Join(errs...)
}

// replayBug prints one row, also after an error.
func replayBug(o options, f reproducer.File) error {
	logPath := filepath.Join(o.out, bugName(f)+".log")
	args := []string{"--for", cmp.Or(o.limit, bugReplayLimit).String(), "--out", filepath.Join(o.out, bugName(f)), f.Path}
	result := metrics.Repetition{Outcome: metrics.NotRun}
	var took time.Duration
	defer func() {
		fmt.Printf("| %s | %s | %s | %d of %d | %.0f |\n", bugName(f), cmp.Or(versionToBuild(f), "installed"),
			result.Outcome, result.Failed, result.Failed+result.Passed+result.Ignored, took.Seconds())
	}()
	flags, err := provideSystem(o.programs, f)
	if err != nil {
		return err
	}
	if err := os.WriteFile(logPath, nil, 0o600); err != nil {
		return err
	}
	began := time.Now()
	replayed, err := replayWith(logPath, append(args, flags...)...)
	took = time.Since(began)
	if err != nil {
		return err
	}
	result = replayed
	if result.Outcome != metrics.SameFailure {
		return fmt.Errorf("the failure did not show again: %s: see %s", result.Reason, logPath)
	}
	return nil
}
