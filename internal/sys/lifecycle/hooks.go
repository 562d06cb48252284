package lifecycle

import "context"

// Hooks is an adapter with state for each cluster, and with steps after each start. C is cluster.NodeConfig, and R cluster.RunFunc.
type Hooks[C, R any] interface {
	// BeginCluster precedes the first start of a new cluster.
	BeginCluster()
	// AfterStart follows each start of a node's process, and precedes Ready.
	AfterStart(ctx context.Context, node C, run R) error
}

// Server is the part of cluster.Server that a start needs.
type Server[C any] interface {
	Ready(ctx context.Context, node C) error
}

// CompleteStart runs the steps that follow the start of a node's process, and waits until the node is ready.
func CompleteStart[C, R any](ctx context.Context, server Server[C], node C, run R) error {
	if hooks, ok := server.(Hooks[C, R]); ok {
		if err := hooks.AfterStart(ctx, node, run); err != nil {
			return err
		}
	}
	return server.Ready(ctx, node)
}
