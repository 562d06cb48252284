package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

const (
	// recallInterval is the time between two recalls. A fixed rate includes the time that requests wait for each
	// other, which a client that waits for each answer would not see.
	recallInterval = 20 * time.Millisecond

	// recallClients share the recalls, so that one that takes long does not delay the next.
	recallClients = 16

	// fullLoadClients is the number of clients that write while recalls are measured under load.
	fullLoadClients = 64
)

// recaller is a connection to a server that searches the stored documents.
type recaller interface {
	recall(query string) error
}

// measureRecall measures recalls without writes, half of them before and half after those under full write load,
// because the store grows meanwhile.
func measureRecall(ctx context.Context, dial dialer, docs *documents, duration time.Duration) (idle, loaded result, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*duration+20*time.Second)
	defer cancel()
	conns, err := dial.connect(ctx, recallClients)
	defer conns.close()
	if err != nil {
		return idle, loaded, err
	}
	recallers := make([]recaller, len(conns))
	for i, conn := range conns {
		r, ok := conn.(recaller)
		if !ok {
			return idle, loaded, errors.New("the system has no recall")
		}
		recallers[i] = r
	}
	measure := func(d time.Duration) []samples {
		sampleRecalls(ctx, recallers, duration/5) // warm-up, or the end of the server's work on earlier writes
		return sampleRecalls(ctx, recallers, d)
	}
	before := measure(duration / 2)
	load, err := startLoad(ctx, dial, docs, fullLoadClients)
	if err != nil {
		return idle, loaded, err
	}
	during := measure(duration)
	load.stop()
	after := measure(duration / 2)
	idle, loaded = summarize(append(before, after...), duration), summarize(during, duration)
	if idle.Succeeded == 0 || loaded.Succeeded == 0 {
		return idle, loaded, fmt.Errorf("no recall succeeded: %w", cmp.Or(ctx.Err(), idle.err, loaded.err))
	}
	return idle, loaded, ctx.Err()
}

// sampleRecalls measures each latency from the time at which the request was due.
func sampleRecalls(ctx context.Context, recallers []recaller, duration time.Duration) []samples {
	all := make([]samples, len(recallers))
	start := time.Now()
	var wg sync.WaitGroup
	for i, r := range recallers {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(uint64(i), 0))
			for due := time.Duration(i) * recallInterval; due < duration; due += recallClients * recallInterval {
				if sleep(ctx, time.Until(start.Add(due))) != nil {
					return
				}
				err := r.recall(words(random, 2))
				all[i].add(time.Since(start.Add(due)), err)
			}
		})
	}
	wg.Wait()
	return all
}
