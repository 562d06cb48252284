package cycle

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

// readTimeout bounds one full read of one node, unless the system allows more for a request or for its recovery.
const readTimeout = 10 * time.Second

// observe reads nodes in full and adds the readings to the history.
func (c *cycle) observe(ctx context.Context, stage history.Stage, nodes []int) {
	c.history.Observations = append(c.history.Observations, c.read(ctx, stage, nodes)...)
}

// startInterval is the time between two attempts to read new nodes.
const startInterval = 20 * time.Millisecond

// observeStart reads all nodes before the first write. Some systems answer health checks before they can be read, so it
// tries again until ready ends.
func (c *cycle) observeStart(ctx, ready context.Context) {
	ticker := time.NewTicker(startInterval)
	defer ticker.Stop()
	for {
		readings := c.read(ctx, history.AtStart, c.allNodes())
		isComplete := !slices.ContainsFunc(readings, func(o history.Observation) bool { return o.Error != "" })
		if isComplete || ready.Err() != nil {
			c.history.Observations = append(c.history.Observations, readings...)
			return
		}
		select {
		case <-ready.Done():
		case <-ticker.C:
		}
	}
}

// read reads nodes in parallel, and the namespaces of each node one after the other.
func (c *cycle) read(ctx context.Context, stage history.Stage, nodes []int) []history.Observation {
	if c.workload.Read == nil {
		return nil
	}
	spaces := append([]string{c.history.Namespace}, c.history.OtherNamespaces...)
	readings := make([]history.Observation, len(nodes)*len(spaces))
	var readers sync.WaitGroup
	for i, node := range nodes {
		readers.Go(func() {
			for j, space := range spaces {
				readings[j*len(nodes)+i] = c.readNode(ctx, stage, node, space)
			}
		})
	}
	readers.Wait()
	return readings
}

func (c *cycle) readNode(ctx context.Context, stage history.Stage, node int, space string) history.Observation {
	return c.readNodeWith(ctx, c.workload.Read, stage, node, space)
}

// readFunc is load.Workload.Read.
type readFunc func(context.Context, cluster.NodeConfig, string) (load.Reading, error)

func (c *cycle) readNodeWith(ctx context.Context, read readFunc, stage history.Stage, node int, space string) history.Observation {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.ReadTimeout, max(readTimeout, c.RequestTimeout, c.Settings.MaxRecovery)))
	defer cancel()
	o := history.Observation{Node: node, Stage: stage, Began: c.elapsed(), Rows: []history.Row{}}
	if space != c.history.Namespace {
		o.Namespace = space
	}
	var reading load.Reading
	var err error
	responders := c.routing.Track(ctx, node, func(ctx context.Context) {
		reading, err = c.readWithinLimits(ctx, read, c.nodes.Nodes()[node].Config(), space)
	})
	o.Routed = (c.Routed && !c.Sharded || len(responders) > 0) && !slices.Equal(responders, []int{node})
	o.Ended, o.Pages, o.PageSize = c.elapsed(), reading.Pages, reading.PageSize
	switch {
	case err != nil:
		o.Error = err.Error()
	case reading.Rows != nil:
		o.Rows = reading.Rows
	}
	return o
}

// readWithinLimits reads a node. An answer beyond a limit ends the campaign: the limit is that of the harness, and no verdict can rest on it.
func (c *cycle) readWithinLimits(ctx context.Context, read readFunc, n cluster.NodeConfig, space string) (load.Reading, error) {
	reading, err := read(ctx, n, space)
	if bounded.Exceeded(err) {
		c.interrupt(&event.StopReason{Code: event.HarnessFailed, Message: err.Error()})
	}
	return reading, err
}

// observeDuringLoad implements load.Env.Observe.
func (c *cycle) observeDuringLoad(ctx context.Context, node int, space string) history.Observation {
	o := c.readNode(ctx, history.DuringLoad, node, space)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.history.Observations = append(c.history.Observations, o)
	return o
}

// recordRouting records whether a driver chooses the nodes. An adapter that reports an unknown node ends the campaign.
func (c *cycle) recordRouting() (err error) {
	c.history.Expectations.Routed, err = c.routing.IsRouted()
	c.harnessFailed(err)
	return err
}
