package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/shirou/gopsutil/v3/cpu"
)

// maxIdlePercent is the share of the processors that others may use on an idle host.
const maxIdlePercent = 15

var errBusyHost = errors.New("measure on an idle host")

// cost is the time and the CPU time since the start of a search.
type cost struct {
	Seconds    float64 `json:"seconds"`
	CPUSeconds float64 `json:"cpu_seconds"`
}

// busySeconds returns the CPU time of the whole host. That of child processes would lack killed nodes, and the kernel's work for disks.
func busySeconds() (float64, error) {
	all, err := cpu.Times(false)
	if len(all) == 0 {
		return 0, errors.Join(errors.New("cannot read the CPU time of the host"), err)
	}
	t := all[0]
	return t.User + t.Nice + t.System + t.Irq + t.Softirq, nil
}

// awaitIdle gives the cleanup after an earlier search some seconds to end.
func awaitIdle(ctx context.Context) error {
	const samples = 15
	for range samples {
		percent, err := cpu.PercentWithContext(ctx, time.Second, false)
		if err != nil || len(percent) > 0 && percent[0] <= maxIdlePercent {
			return err
		}
	}
	return fmt.Errorf("other programs use more than %d %% of the processors: %w", maxIdlePercent, errBusyHost)
}
