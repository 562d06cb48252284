package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"chaosctl/internal/stdlib/wait"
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
	build     build
	seed      int
	limit     time.Duration
	overtime  time.Duration // how long chaosctl may run beyond the limit
	failsFast bool

	out    string          // a new folder, so that no earlier record counts
	seen   map[string]bool // the lines of the report; an offset would not do, because --resume removes lines
	cycles int
	failed int
	spent  cost

	startedAt time.Time // of the latest run
}

func (c *campaign) dir() string { return filepath.Join(c.out, campaignID) }

// readSummary decodes the summary of a campaign that has ended.
func (c *campaign) readSummary(summary any) error {
	text, err := os.ReadFile(filepath.Join(c.dir(), reports.SummaryFile))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, summary); err != nil {
		return fmt.Errorf("read the summary of %s: %w", c.dir(), err)
	}
	return nil
}

func (c *campaign) timeLeft() time.Duration {
	return c.limit - time.Duration(c.spent.Seconds*float64(time.Second))
}

// prepare provides the program and the folder, and returns the arguments of chaosctl.
func (c *campaign) prepare(o options) (args []string, err error) {
	if c.out != "" {
		return []string{"run", "--resume", c.dir()}, nil
	}
	c.seen = map[string]bool{}
	name := fmt.Sprintf("%.8s-%s-%s-seed%d-", c.build.id, filepath.Base(c.system), cmp.Or(c.planted, c.version), c.seed)
	if c.out, err = os.MkdirTemp(o.out, name); err != nil {
		return nil, err
	}
	if err := os.Chmod(c.out, 0o755); err != nil { // PostgreSQL runs as its own user
		return nil, err
	}
	args = []string{"run", "--system", c.description(), "--seed", strconv.Itoa(c.seed), "--out", c.out, "--id", campaignID, "--for", c.limit.String()}
	if c.isSingleNode {
		args = append(args, "--nodes", "1")
	}
	if o.parallel > 0 {
		args = append(args, "--parallel", strconv.Itoa(o.parallel))
	}
	if c.failsFast {
		args = append(args, "--fail-fast")
	}
	flags, err := c.install(o.programs)
	return append(args, flags...), err
}

// run interrupts chaosctl at the limit, or once isEnough accepts a failed cycle. Another call resumes the campaign.
func (c *campaign) run(ctx context.Context, o options, isEnough func(metrics.Record) bool) error {
	args, err := c.prepare(o)
	if err != nil {
		return err
	}
	if !o.allowsBusy {
		if err := awaitIdle(ctx); err != nil {
			return err
		}
	}
	log, err := os.OpenFile(c.out+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	fmt.Fprintf(os.Stderr, "searching with %s for up to %v: %s\n", c.build.name, c.timeLeft().Round(time.Second), c.out)
	running, stop := context.WithTimeout(ctx, c.timeLeft()+c.overtime)
	defer stop()
	cmd := exec.CommandContext(running, c.build.program, args...)
	cmd.Env = c.build.environment()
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
	if hasEnough && err == nil { // other clusters may have failed meanwhile
		_, err = c.offerNew(isEnough)
	}
	if hasEndedEarly := !hasEnough && c.spent.Seconds < c.limit.Seconds()/2; c.cycles == 0 || hasEndedEarly { // that would be no fair miss
		err = errors.Join(fmt.Errorf("chaosctl ended after %d cycles: see %s", c.cycles, log.Name()), status, err)
	}
	return cmp.Or(ctx.Err(), err)
}

// watch follows the cost and the records.
func (c *campaign) watch(ctx context.Context, isEnough func(metrics.Record) bool) (hasEnough bool, err error) {
	c.startedAt = time.Now()
	earlier := c.spent
	busyBefore, err := busySeconds()
	for isRunning := true; isRunning && err == nil && !hasEnough; {
		isRunning = wait.Sleep(ctx, pollInterval)
		busy, cpuErr := busySeconds()
		c.spent = cost{Seconds: earlier.Seconds + time.Since(c.startedAt).Seconds(), CPUSeconds: earlier.CPUSeconds + busy - busyBefore}
		hasEnough, err = c.offerNew(isEnough)
		err = errors.Join(cpuErr, err)
	}
	return hasEnough, err
}

// offerNew counts the complete records that it has not seen yet, and gives each failed one to isEnough.
func (c *campaign) offerNew(isEnough func(metrics.Record) bool) (hasEnough bool, err error) {
	path := filepath.Join(c.dir(), reports.RecordsFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		if c.seen[string(line)] {
			continue
		}
		c.seen[string(line)] = true
		var r metrics.Record
		if err := json.Unmarshal(line, &r); err != nil {
			return false, fmt.Errorf("read %s: %w", path, err)
		}
		c.cycles++
		if r.Verdict == metrics.Fail {
			c.failed++
			hasEnough = isEnough(r) || hasEnough
		}
	}
	return hasEnough, err
}
