package cli

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	"chaosctl/cluster/lab/feature"
	"chaosctl/cluster/process/child"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/tools/crashcommand"
	"chaosctl/runner/tools/releasetest"
)

// Execute runs this process as the command line of a registry, or as one of its child processes. It returns the exit status.
func Execute(r runner.Registry) int {
	programs := append(slices.Concat(campaign.Programs(r), crashcommand.Programs()), releasetest.Program())
	if status, isChild := child.Dispatch(programs, os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		return status
	}
	if err := addSystemFolders(); err != nil {
		fmt.Fprintln(os.Stderr, "error: set PATH:", err)
		return exitInconclusive
	}
	executable, err := os.Executable()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error: find this program:", err)
		return exitInconclusive
	}
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, child.StopSignals()...)
	return Main(feature.AllowProbes(context.Background()), Env{
		Registry:   r,
		Args:       os.Args,
		Stdin:      os.Stdin,
		Stdout:     os.Stdout,
		Stderr:     os.Stderr,
		Getenv:     os.Getenv,
		Executable: executable,
		Signals:    signals,
		StdinTTY:   term.IsTerminal(int(os.Stdin.Fd())),
		StderrTTY:  term.IsTerminal(int(os.Stderr.Fd())),
		StdoutTTY:  term.IsTerminal(int(os.Stdout.Fd())),
		Now:        time.Now,
	})
}

// addSystemFolders adds the folders of iptables and mkfs.ext4 to the PATH. Cron and ordinary users do not have them.
func addSystemFolders() error {
	folders := filepath.SplitList(os.Getenv("PATH"))
	folders = each.AppendNew(folders, "/usr/sbin", "/sbin")
	return os.Setenv("PATH", strings.Join(folders, string(filepath.ListSeparator)))
}
