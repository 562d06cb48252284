package cycle

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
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
	scope
	load *loadDriver

	// followsLeader is set if followers may refuse to list their rows. The leader is then read in their place.
	followsLeader atomic.Bool
	hasFollowed   atomic.Bool
}

// startInterval is the time between two attempts to read new nodes.
const startInterval = 20 * time.Millisecond

// observeStart reads all nodes before the first write. Some systems answer health checks before they can be read, so it
// tries again until ready ends.
func (ob *observer) observeStart(ctx, ready context.Context) {
	ob.followsLeader.Store(true)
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

// learnFollowers finds out after the warm-up whether followers always refuse to list their rows. Only then is the leader read in their
// place. A node that refuses only during an election must later show its own rows, or a difference would stay hidden.
func (ob *observer) learnFollowers(ctx context.Context, warmUpSpace string) {
	mayRefuse := ob.hasFollowed.Swap(false) || ob.plan.System.Traits().ReadsSingleKeys // then the start had no key to ask for
	if nodes := ob.nodes.readable(); mayRefuse && len(nodes) > 1 && ob.load.workload.Read != nil {
		for _, node := range nodes {
			ob.readNode(ctx, history.DuringLoad, node, warmUpSpace)
		}
	}
	isByDesign := ob.hasFollowed.Load()
	ob.followsLeader.Store(isByDesign)
	ob.rec.withHistory(func(h *history.History) { h.ListsAtLeader = isByDesign })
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
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(ob.plan.System.ReadTimeout, max(readTimeout, ob.plan.System.Defaults.RequestTimeout, ob.plan.Settings.MaxRecovery)))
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
	mayReadOthers := ob.plan.System.Traits().Routed && !ob.plan.System.Traits().Sharded // a shard lists only its own keys
	isOwnResponse := slices.Equal(responders, []int{node})
	mayBeRouted := mayReadOthers || len(responders) > 0
	o.Routed = mayBeRouted && !isOwnResponse
	if errors.Is(err, cluster.ErrNotLeader) && ob.followsLeader.Load() {
		o.Routed = true
		reading, err = ob.readLeader(ctx, read, space, err)
	}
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

// readLeader reads the leader for a follower. Without a leader, it returns the refusal of the follower.
func (ob *observer) readLeader(ctx context.Context, read readFunc, space string, refusal error) (load.Reading, error) {
	ob.hasFollowed.Store(true)
	candidates := ob.plan.System.Roles.Serving(ob.plan.Settings.Nodes)
	if leader := ob.nodes.leader(ctx, cluster.AnyNode); leader != cluster.AnyNode {
		candidates = []int{leader}
	}
	for _, node := range candidates {
		if !ob.nodes.isRunning(node) {
			continue
		}
		reading, err := ob.readWithinLimits(ctx, read, ob.nodes.node(node).Config(), space)
		if !errors.Is(err, cluster.ErrNotLeader) {
			return reading, err
		}
	}
	return load.Reading{}, refusal
}

// readWithinLimits reads a node. A response that exceeds a limit of chaosctl ends the campaign, because no verdict can rest on it.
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
