package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

const (
	// turnsPerMeasurement is how often the systems take turns in each measurement.
	turnsPerMeasurement = 3

	// A system is idle if its nodes used less than idleCPU within idleTime. That is longer than the memory server
	// waits before it updates its full-text index.
	idleTime = 1100 * time.Millisecond
	idleCPU  = 100 * time.Millisecond

	maxSettleTime = 10 * time.Second
)

// candidate is a running system that takes part in a round.
type candidate struct {
	space *workspace
	dial  dialer
	docs  *documents
	err   error // ends its part in the round

	settledCPU time.Duration // processor time when its last work ended
	measurement
}

// measureRound starts all systems and measures them in turns of a second or so. The load of the host changes within
// seconds, and so it affects all of them alike.
func measureRound(ctx context.Context, dir string, selected []system, duration time.Duration) (measured []measurement, err error) {
	var all []*candidate
	defer func() {
		for _, c := range all {
			err = errors.Join(err, c.space.close())
		}
	}()
	for _, s := range selected {
		space, err := newWorkspace(dir, s.name)
		if err != nil {
			return nil, err
		}
		c := &candidate{space: space, docs: &documents{namespace: "bench"}, measurement: measurement{System: s.name}}
		all = append(all, c)
		c.dial, c.err = s.start(ctx, space)
	}
	if err := settle(ctx, maxSettleTime, all...); err != nil {
		return nil, err
	}
	for _, clients := range []int{1, 8, 64} {
		measureInTurns(ctx, all, clients, duration)
	}
	for _, c := range all {
		if c.System == memoryServer && c.err == nil {
			var idle, loaded result
			idle, loaded, c.err = measureRecall(ctx, c.dial, c.docs, duration)
			c.RecallIdle, c.RecallLoaded = &idle, &loaded
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if c.err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", c.System, c.err)
			continue
		}
		measured = append(measured, c.measurement)
	}
	return measured, nil
}

// measureInTurns adds the writes of a number of clients to the measurements of all systems. While one is measured, the
// others are idle.
func measureInTurns(ctx context.Context, all []*candidate, clients int, duration time.Duration) {
	parts := make([][]samples, len(all))
	cpu := make([]time.Duration, len(all))
	first := make([]uint64, len(all))
	for i, c := range all {
		first[i] = c.docs.count.Load()
	}
	for turn := range turnsPerMeasurement {
		for i := range all {
			i = (i + turn) % len(all) // no system always runs first
			c := all[i]
			if c.err != nil {
				continue
			}
			before := c.space.cpuTime()
			part, err := measureWrites(ctx, c.dial, c.docs, clients, duration/turnsPerMeasurement)
			c.err = cmp.Or(err, settle(ctx, maxSettleTime, all...))
			parts[i], cpu[i] = append(parts[i], part), cpu[i]+c.settledCPU-before
		}
	}
	for i, c := range all {
		if c.err != nil {
			continue
		}
		r := summarize(parts[i], duration)
		if r.Succeeded == 0 {
			c.err = fmt.Errorf("no write succeeded with %d clients: %w", clients, cmp.Or(r.err, errors.New("none ended in time")))
			continue
		}
		r.Clients = clients
		r.CPUMicros = float64(cpu[i].Microseconds()) / float64(c.docs.count.Load()-first[i])
		c.Writes = append(c.Writes, r)
	}
}

// settle waits until all servers are idle, so that none works on earlier writes while another one is measured.
func settle(ctx context.Context, limit time.Duration, all ...*candidate) error {
	for start := time.Now(); time.Since(start) < limit; { // a server may never be idle
		for _, c := range all {
			c.settledCPU = c.space.cpuTime()
		}
		if err := sleep(ctx, idleTime); err != nil {
			return err
		}
		used := time.Duration(0)
		for _, c := range all {
			used = max(used, c.space.cpuTime()-c.settledCPU)
		}
		if used < idleCPU {
			break
		}
	}
	return nil
}
