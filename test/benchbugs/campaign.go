package main

import (
	"bytes"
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
)

const (
	pollInterval = 200 * time.Millisecond
	stopTimeout  = 20 * time.Second
)

// campaign is one run of chaosctl.
type campaign struct {
	target
	seed       int
	bugs       []bug
	isRequired bool

	out  string
	args []string

	offset         int64                     // in the report
	seen           map[string]string         // by bug: when
	records        map[string]metrics.Record // by bug: its first cycle
	dir            string                    // the folder of the campaign
	cycles, failed int
	took           time.Duration
}

// prepare provides the program, and a new folder so that no earlier record counts.
func (c *campaign) prepare(o options) (err error) {
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	if c.out, err = os.MkdirTemp(o.out, fmt.Sprintf("%s-%s-seed%d-", filepath.Base(c.system), c.version, c.seed)); err != nil {
		return err
	}
	c.seen, c.args = map[string]string{}, []string{"run", "--system", c.system, "--seed", strconv.Itoa(c.seed), "--out", c.out}
	c.records = map[string]metrics.Record{}
	if c.isSingleNode {
		c.args = append(c.args, "--nodes", "1")
	}
	if c.version == "" {
		return nil
	}
	program, err := build(o.programs, c.system, c.version)
	c.args = append(c.args, "--bin", program)
	return err
}

// run interrupts chaosctl at the limit, or once all bugs were seen.
func (c *campaign) run(chaosctl string, limit time.Duration) error {
	log, err := os.Create(c.out + ".log")
	if err != nil {
		return err
	}
	defer log.Close()
	ctx, stop := context.WithTimeout(context.Background(), limit)
	defer stop()
	cmd := exec.CommandContext(ctx, chaosctl, append(c.args, "--for", limit.String())...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = log, log, stopTimeout
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	began, exit := time.Now(), make(chan error, 1)
	go func() {
		exit <- cmd.Run()
		stop()
	}()
	for isLast := false; !isLast && err == nil && len(c.seen) < len(c.bugs); {
		isLast = !wait.Sleep(ctx, pollInterval)
		c.took = time.Since(began)
		err = c.follow()
	}
	stop()
	if status := <-exit; c.cycles == 0 { // otherwise it only repeats the verdict
		return errors.Join(fmt.Errorf("chaosctl finished no cycle: see %s", log.Name()), status, err)
	}
	return err
}

// follow reads the new records.
func (c *campaign) follow() error {
	paths, err := fs.Glob(os.DirFS(c.out), "*/chaos-report.jsonl")
	if len(paths) == 0 {
		return err
	}
	file, err := os.Open(filepath.Join(c.out, paths[0]))
	if err != nil {
		return err
	}
	defer file.Close()
	c.dir = filepath.Dir(file.Name())
	text, err := io.ReadAll(io.NewSectionReader(file, c.offset, math.MaxInt32))
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var r metrics.Record
		if err := json.Unmarshal(line, &r); err != nil {
			return fmt.Errorf("read %s: %w", file.Name(), err)
		}
		if c.offset, c.cycles = c.offset+int64(len(line)), c.cycles+1; r.Verdict != metrics.Fail {
			continue
		}
		c.failed++
		for _, b := range c.bugs {
			if c.seen[b.name] == "" && b.shows(cycle(r)) {
				c.seen[b.name] = fmt.Sprintf("**after %v**, in cycle %d", c.took.Round(time.Second), r.Cycle)
				c.records[b.name] = r
			}
		}
	}
	return err
}
