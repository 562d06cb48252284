package cycle

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/unreadable"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// readTimeout bounds one full read of one node, unless the system allows more for a request or for its recovery.
const readTimeout = 10 * time.Second

// observer reads nodes in full. It is safe for concurrent use.
type observer struct {
	plan  *plan
	rec   *recorder
	nodes *nodeSet
	load  *loadDriver
}

// startInterval is the time between two attempts to read new nodes.
const startInterval = 20 * time.Millisecond

// observeStart reads all nodes before the first write. Some systems answer health checks before they can be read, so it
// tries again until ready ends.
func (ob *observer) observeStart(ctx, ready context.Context) {
	ticker := time.NewTicker(startInterval)
	defer ticker.Stop()
	for {
		readings := ob.read(ctx, history.AtStart, ob.nodes.readable())
		isComplete := !slices.ContainsFunc(readings, func(o history.Observation) bool { return o.Error != "" })
		if isComplete || ready.Err() != nil {
			ob.rec.addObservations(readings...)
			return
		}
		select {
		case <-ready.Done():
		case <-ticker.C:
		}
	}
}

// read reads nodes in parallel, and the namespaces of each node one after the other.
func (ob *observer) read(ctx context.Context, stage history.Stage, nodes []int) []history.Observation {
	if ob.load.workload.Read == nil {
		return nil
	}
	spaces := append([]string{ob.rec.history.Namespace}, ob.rec.history.OtherNamespaces...)
	readings := make([]history.Observation, len(nodes)*len(spaces))
	var readers sync.WaitGroup
	for i, node := range nodes {
		readers.Go(func() {
			for j, space := range spaces {
				readings[j*len(nodes)+i] = ob.readNode(ctx, stage, node, space)
			}
		})
	}
	readers.Wait()
	return readings
}

func (ob *observer) readNode(ctx context.Context, stage history.Stage, node int, space string) history.Observation {
	return ob.readNodeWith(ctx, ob.load.workload.Read, stage, node, space)
}

// readFunc is load.Workload.Read.
type readFunc func(context.Context, cluster.NodeConfig, string) (load.Reading, error)

func (ob *observer) readNodeWith(ctx context.Context, read readFunc, stage history.Stage, node int, space string) history.Observation {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(ob.plan.readTimeout, max(readTimeout, ob.plan.requestTimeout, ob.plan.settings.MaxRecovery)))
	defer cancel()
	o := history.Observation{Node: node, Stage: stage, Began: ob.rec.elapsed(), Rows: []history.Row{}}
	if space != ob.rec.history.Namespace {
		o.Namespace = space
	}
	var reading load.Reading
	var err error
	responders := ob.load.routing.Track(ctx, node, func(ctx context.Context) {
		reading, err = ob.readWithinLimits(ctx, read, ob.nodes.node(node).Config(), space)
	})
	mayReadOthers := ob.plan.traits.Routed && !ob.plan.traits.Sharded // a shard lists only its own keys
	isOwnResponse := slices.Equal(responders, []int{node})
	o.Routed = (mayReadOthers || len(responders) > 0) && !isOwnResponse
	o.Ended = ob.rec.elapsed()
	o.Pages = reading.Pages
	o.PageSize = reading.PageSize
	switch {
	case err != nil:
		o.Error = err.Error()
	case reading.Rows != nil:
		o.Rows = reading.Rows
	}
	return o
}

// readWithinLimits reads a node. An answer beyond a limit ends the campaign: the limit is that of the harness, and no verdict can rest on it.
func (ob *observer) readWithinLimits(ctx context.Context, read readFunc, n cluster.NodeConfig, space string) (load.Reading, error) {
	reading, err := read(ctx, n, space)
	if unreadable.Is(err) {
		ob.rec.stopAtUnreadable(err)
	}
	return reading, err
}

// observeDuringLoad implements load.Env.Observe.
func (ob *observer) observeDuringLoad(ctx context.Context, node int, space string) history.Observation {
	o := ob.readNode(ctx, history.DuringLoad, node, space)
	ob.rec.addObservations(o)
	return o
}
