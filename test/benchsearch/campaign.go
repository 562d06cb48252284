package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"chaosctl/internal/sys/wait"
	"chaosctl/metrics"
	"chaosctl/reports"
)

const (
	pollInterval = 200 * time.Millisecond
	stopTimeout  = 20 * time.Second
	campaignID   = "search"
)

// campaign is one search of one build.
type campaign struct {
	target
	build build
	seed  int
	limit time.Duration

	out    string // a new folder, so that no earlier record counts
	offset int64  // in the report
	cycles int
	failed int
	spent  cost
}

func (c *campaign) dir() string { return filepath.Join(c.out, campaignID) }

// prepare provides the program and the folder, and returns the arguments of chaosctl.
func (c *campaign) prepare(o options) (args []string, err error) {
	name := fmt.Sprintf("%.8s-%s-%s-seed%d-", c.build.id, filepath.Base(c.system), cmp.Or(c.planted, c.version), c.seed)
	if c.out, err = os.MkdirTemp(o.out, name); err != nil {
		return nil, err
	}
	args = []string{"run", "--seed", strconv.Itoa(c.seed), "--out", c.out, "--id", campaignID, "--for", c.limit.String()}
	if c.isSingleNode {
		args = append(args, "--nodes", "1")
	}
	if o.parallel > 0 {
		args = append(args, "--parallel", strconv.Itoa(o.parallel))
	}
	switch {
	case c.planted != "":
		description := filepath.Join(plantedFolder, c.system+".yaml")
		return append(args, "--system", description, "--bin", filepath.Join(o.programs, c.system), "--set", "bug="+c.planted), nil
	case c.version == "":
		return append(args, "--system", c.system), nil
	}
	program, err := buildSystem(o.programs, c.system, c.version)
	return append(args, "--system", c.system, "--bin", program), err
}

// run interrupts chaosctl at the limit, or once isEnough accepts a failed cycle.
func (c *campaign) run(ctx context.Context, o options, isEnough func(metrics.Record) bool) error {
	args, err := c.prepare(o)
	if err != nil {
		return err
	}
	if err := awaitIdle(ctx); err != nil {
		return err
	}
	log, err := os.Create(c.out + ".log")
	if err != nil {
		return err
	}
	defer log.Close()
	fmt.Fprintf(os.Stderr, "searching with %s for up to %v: %s\n", c.build.name, c.limit, c.out)
	running, stop := context.WithTimeout(ctx, c.limit)
	defer stop()
	cmd := exec.CommandContext(running, c.build.program, args...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.WaitDelay = stopTimeout
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	exit := make(chan error, 1)
	go func() {
		exit <- cmd.Run()
		stop()
	}()
	hasEnough, err := c.watch(running, isEnough)
	stop()
	status := <-exit
	if hasEndedEarly := !hasEnough && c.spent.Seconds < c.limit.Seconds()/2; c.cycles == 0 || hasEndedEarly { // that would be no fair miss
		err = errors.Join(fmt.Errorf("chaosctl ended after %d cycles: see %s", c.cycles, log.Name()), status, err)
	}
	return cmp.Or(ctx.Err(), err)
}

// watch follows the cost and the records.
func (c *campaign) watch(ctx context.Context, isEnough func(metrics.Record) bool) (hasEnough bool, err error) {
	began := time.Now()
	busyBefore, err := busySeconds()
	for isRunning := true; isRunning && err == nil && !hasEnough; {
		isRunning = wait.Sleep(ctx, pollInterval)
		busy, cpuErr := busySeconds()
		c.spent = cost{Seconds: time.Since(began).Seconds(), CPUSeconds: busy - busyBefore}
		records, readErr := c.readNew()
		err = errors.Join(cpuErr, readErr)
		for _, r := range records {
			c.cycles++
			if r.Verdict == metrics.Fail {
				c.failed++
				hasEnough = hasEnough || isEnough(r)
			}
		}
	}
	return hasEnough, err
}

// readNew returns the complete records that it has not returned yet.
func (c *campaign) readNew() (records []metrics.Record, err error) {
	file, err := os.Open(filepath.Join(c.dir(), reports.RecordsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.NewSectionReader(file, c.offset, math.MaxInt32))
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var r metrics.Record
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("read %s: %w", file.Name(), err)
		}
		c.offset += int64(len(line))
		records = append(records, r)
	}
	return records, err
}
