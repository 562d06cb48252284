// A race in this package would corrupt a history or a fault.
//ci:race always

package clients

import (
	"context"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/runner/load"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// writes returns a workload that writes to the primary.
func writes(system cluster.System) load.Workload {
	return load.Workload{Begin: func(load.Call) load.Request {
		return load.Request{Send: func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
			return load.Result{WriteResult: system.Write(ctx, n, cluster.Write{Sent: sent})}
		}}
	}}
}
