package checksystem

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/stats"
	"chaosctl/runner/load"
)

// valueSize is the length of a written value.
const valueSize = 100

func (c *testCluster) measure(ctx context.Context, emit func(any) error) error {
	if err := c.start(ctx); err != nil {
		return err
	}
	for _, clients := range c.Clients {
		_ = c.load(ctx, clients, c.Time/5) // warm-up
		m := c.load(ctx, clients, c.Time)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := emit(m); err != nil {
			return err
		}
	}
	return nil
}

// load has clients write for some time.
func (c *testCluster) load(ctx context.Context, clients int, duration time.Duration) metrics.Speed {
	m := metrics.Speed{Clients: clients}
	node, err := c.primary(ctx)
	if err != nil {
		m.Error = err.Error()
	}
	var mu sync.Mutex // guards m and latencies
	var latencies []float64
	var group sync.WaitGroup
	began := time.Now()
	for client := range clients {
		group.Go(func() {
			ctx := load.WithClient(ctx, client)
			for i := 0; time.Since(began) < duration && ctx.Err() == nil; i++ {
				sent := time.Now()
				r := c.system.Write(ctx, node, cluster.Write{
					Namespace: "chaos-bench", Key: fmt.Sprintf("%d-%d-%d-%d", began.UnixNano(), clients, client, i), Value: strings.Repeat("v", valueSize),
				})
				latency := metrics.Milliseconds(time.Since(sent))
				mu.Lock()
				if err := explain(r); err != nil {
					m.Failed, m.Error = m.Failed+1, errors.Join(err).Error()
				} else {
					m.Writes, latencies = m.Writes+1, append(latencies, latency)
				}
				mu.Unlock()
			}
		})
	}
	group.Wait()
	m.PerSecond = float64(m.Writes) / time.Since(began).Seconds()
	slices.Sort(latencies)
	if len(latencies) > 0 {
		m.P50MS, m.P95MS, m.P99MS = stats.Quantile(latencies, 0.5), stats.Quantile(latencies, 0.95), stats.Quantile(latencies, 0.99)
	}
	return m
}
