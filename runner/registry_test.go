package runner_test

import (
	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/system"
	"chaosctl/faults"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/workload"
)

// registry has what the campaigns of these tests name. They start no node, and the whole catalog would make the race detector compile
// SQLite.
func registry() runner.Registry {
	store := system.Kind{
		Name: "ai-memory", Program: "ai-memory",
		Defaults: system.Defaults{
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true, Bounded: true, MergesFields: true},
		},
		Capabilities: []system.Capability{system.RejoinsAfterDataLoss, system.DelayableMessages, system.SeparateRequests, system.HTTPBetweenNodes},
		Open:         func(system.Options) cluster.Server { return uncalledSystem{} },
	}
	r := runner.Registry{Faults: faults.Builtin(), Systems: []system.Kind{store}, Checkers: check.All(), Labs: []lab.Kind{sandboxlab.Kind()}}
	for _, w := range workload.All() {
		r.Workloads = append(r.Workloads, w.Kind())
	}
	return r
}

// uncalledSystem lets a plan create the workloads of rows, which look only at its type.
type uncalledSystem struct{ cluster.System }
