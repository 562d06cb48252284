package cluster

import "context"

// StartHooks is a Server with state for each cluster, and with steps after each start.
type StartHooks interface {
	// BeginCluster precedes the first start of a new cluster.
	BeginCluster()
	// AfterStart follows each start of a node's process, and precedes Ready.
	AfterStart(ctx context.Context, node NodeConfig, run RunFunc) error
}

// CompleteStart runs the steps that follow the start of a node's process, and waits until the node is ready.
func CompleteStart(ctx context.Context, server Server, node NodeConfig, run RunFunc) error {
	if hooks, ok := server.(StartHooks); ok {
		if err := hooks.AfterStart(ctx, node, run); err != nil {
			return err
		}
	}
	return server.Ready(ctx, node)
}

// SlowStartReporter is a Server that can say why the first start of a node takes long, well before its time limit.
type SlowStartReporter interface {
	// ReportSlowStartsTo must precede the first start.
	ReportSlowStartsTo(report func(line string))
}
