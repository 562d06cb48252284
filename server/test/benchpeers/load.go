package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// retryDelay keeps a client whose connection broke from using up a processor.
const retryDelay = 10 * time.Millisecond

// writer stores documents over one connection. The document is durable on a quorum when write returns.
type writer interface {
	write(context.Context, document) error
	io.Closer
}

// dialer opens a connection to the node that takes the writes. It closes when the context ends.
type dialer func(context.Context) (writer, error)

type connections []writer

// connect opens a number of connections. After an error it returns those that were opened.
func (dial dialer) connect(ctx context.Context, count int) (connections, error) {
	var all connections
	for range count {
		w, err := dial(ctx)
		if err != nil {
			return all, fmt.Errorf("connect: %w", err)
		}
		all = append(all, w)
	}
	return all, nil
}

func (c connections) close() {
	for _, w := range c {
		w.Close()
	}
}

// result summarizes the requests of one measurement.
type result struct {
	Clients   int     `json:"clients"`
	Succeeded int     `json:"succeeded"`
	Failed    int     `json:"failed"`
	PerSecond float64 `json:"per_second"`
	P50MS     float64 `json:"p50_ms"`
	P99MS     float64 `json:"p99_ms"`
	CPUMicros float64 `json:"cpu_us_per_request,omitempty"` // of all servers, until they are idle again
	err       error   // of a failed request
}

// measureWrites writes with a number of clients, each of which waits for its answer before it writes again.
// Writes of the first fifth of the time warm up the server and are not counted.
func measureWrites(ctx context.Context, dial dialer, docs *documents, clients int, duration time.Duration) (samples, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*duration+20*time.Second)
	defer cancel()
	writers, err := dial.connect(ctx, clients)
	defer writers.close()
	if err != nil {
		return samples{}, err
	}

	start := time.Now()
	from := start.Add(duration / 5)
	until := from.Add(duration)
	parts := make([]samples, clients)
	var wg sync.WaitGroup
	for i, w := range writers {
		wg.Go(func() {
			for ctx.Err() == nil {
				sent := time.Now()
				if sent.After(until) {
					return
				}
				err := w.write(ctx, docs.next())
				if done := time.Now(); done.After(from) && done.Before(until) {
					parts[i].add(done.Sub(sent), err)
				}
				if err != nil {
					_ = sleep(ctx, retryDelay) // the loop checks the context
				}
			}
		})
	}
	wg.Wait()
	return join(parts), ctx.Err()
}

// samples holds the latencies of successful requests.
type samples struct {
	latencies []time.Duration
	failed    int
	err       error // of the last failed request
}

func (s *samples) add(latency time.Duration, err error) {
	if err != nil {
		s.failed, s.err = s.failed+1, err
		return
	}
	s.latencies = append(s.latencies, latency)
}

func join(parts []samples) (all samples) {
	for _, s := range parts {
		all.latencies = append(all.latencies, s.latencies...)
		all.failed += s.failed
		if s.err != nil {
			all.err = s.err
		}
	}
	return all
}

func summarize(parts []samples, duration time.Duration) result {
	all := join(parts)
	slices.Sort(all.latencies)
	return result{
		Succeeded: len(all.latencies),
		Failed:    all.failed,
		PerSecond: float64(len(all.latencies)) / duration.Seconds(),
		P50MS:     percentileMS(all.latencies, 0.50),
		P99MS:     percentileMS(all.latencies, 0.99),
		err:       all.err,
	}
}

// percentileMS returns the nearest-rank percentile of sorted latencies in milliseconds.
func percentileMS(sorted []time.Duration, p float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	rank := int(math.Ceil(p * float64(len(sorted))))
	return float64(sorted[max(rank, 1)-1]) / float64(time.Millisecond)
}

// backgroundLoad writes from a number of clients until it is stopped.
type backgroundLoad struct {
	acknowledged atomic.Int64
	stop         func()
}

func startLoad(ctx context.Context, dial dialer, docs *documents, clients int) (*backgroundLoad, error) {
	ctx, cancel := context.WithCancel(ctx)
	writers, err := dial.connect(ctx, clients)
	var wg sync.WaitGroup
	l := &backgroundLoad{stop: func() { cancel(); wg.Wait(); writers.close() }}
	if err != nil {
		l.stop()
		return nil, err
	}
	for _, w := range writers {
		wg.Go(func() {
			for ctx.Err() == nil {
				if err := w.write(ctx, docs.next()); err != nil {
					_ = sleep(ctx, retryDelay) // the loop checks the context
					continue
				}
				l.acknowledged.Add(1)
			}
		})
	}
	return l, nil
}

// startRate returns a function that returns the writes per second since this call.
func (l *backgroundLoad) startRate() func() float64 {
	before, start := l.acknowledged.Load(), time.Now()
	return func() float64 { return float64(l.acknowledged.Load()-before) / time.Since(start).Seconds() }
}

// measureRate returns the writes per second during a time.
func (l *backgroundLoad) measureRate(ctx context.Context, duration time.Duration) (float64, error) {
	rate := l.startRate()
	err := sleep(ctx, duration)
	return rate(), err
}

// waitFor waits until a number of writes are acknowledged.
func (l *backgroundLoad) waitFor(ctx context.Context, writes int) error {
	return waitForCount(ctx, writes, 10*time.Millisecond, func() (int, error) { return int(l.acknowledged.Load()), nil })
}

// waitForCount waits until a count reaches a target. It returns an error if the count does not grow for 30
// seconds.
func waitForCount(ctx context.Context, target int, interval time.Duration, count func() (int, error)) error {
	const stallTimeout = 30 * time.Second
	highest, grown := -1, time.Now()
	for {
		n, err := count()
		switch {
		case err == nil && n >= target:
			return nil
		case err == nil && n > highest:
			highest, grown = n, time.Now()
		case time.Since(grown) > stallTimeout:
			return errors.Join(fmt.Errorf("%d of %d memories after %v without progress", highest, target, stallTimeout), err)
		}
		if err := sleep(ctx, interval); err != nil {
			return err
		}
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
