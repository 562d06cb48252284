package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// reserveProcessors keeps this process and its future children off one node's share of the processors. It returns these as a list for
// taskset.
func reserveProcessors(ctx context.Context) (string, error) {
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return "", fmt.Errorf("list the processors: %w", err)
	}
	var all []string
	for i := 0; len(all) < allowed.Count(); i++ {
		if allowed.IsSet(i) {
			all = append(all, strconv.Itoa(i))
		}
	}
	if len(all) < 2 {
		return "", errors.New("--pin needs at least two processors")
	}
	kept := len(all) - max(1, len(all)/clusterSize)
	cmd := exec.CommandContext(ctx, "taskset", "--all-tasks", "--cpu-list", "--pid", strings.Join(all[:kept], ","), strconv.Itoa(os.Getpid()))
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("--pin needs taskset from util-linux: %w: %s", err, out)
	}
	runtime.GOMAXPROCS(kept)
	return strings.Join(all[kept:], ","), nil
}
