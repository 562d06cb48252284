// Package catalog lists what is built in, and adds what a campaign brings along to a registry.
package catalog

import (
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/hostprobe"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/process/container"
	"chaosctl/cluster/system"
	"chaosctl/cluster/systems/aimemory"
	"chaosctl/cluster/systems/etcd"
	"chaosctl/cluster/systems/examplestore"
	"chaosctl/cluster/systems/mailserver"
	"chaosctl/cluster/systems/nats"
	postgres "chaosctl/cluster/systems/postgres/adapter"
	"chaosctl/cluster/systems/redis"
	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/metrics/check"
	"chaosctl/runner"
	"chaosctl/runner/plugin"
	"chaosctl/runner/tools/checksystem"
	"chaosctl/runner/tools/conformance"
	"chaosctl/runner/tools/crashpoints"
	"chaosctl/runner/tools/doctor"
	"chaosctl/runner/tools/inject"
	"chaosctl/runner/tools/up"
	"chaosctl/runner/workload"
	"chaosctl/runner/workload/listappend"
	"chaosctl/runner/workload/lock"
	"chaosctl/runner/workload/operations"
	"chaosctl/runner/workload/queue"
	"chaosctl/runner/workload/watch"
)

// The system and the workload of campaigns that name none.
const (
	DefaultSystem   = "ai-memory"
	DefaultWorkload = workload.Default
)

// Builtin returns a new registry with everything that is built in.
func Builtin() runner.Registry {
	r := runner.Registry{
		Faults: faults.Builtin(),
		Systems: []system.Kind{
			aimemory.Kind(), etcd.Kind(), redis.Kind(false), redis.Kind(true), nats.Kind(), postgres.Kind(false), postgres.Kind(true),
		},
		Checkers: check.All(),
		Labs:     []lab.Kind{sandboxlab.Kind()},
		Mix:      mix(),
		Programs: []cluster.Program{sandboxlab.ProbeProgram(), examplestore.Program(), mailserver.Program()},
	}
	for _, w := range workload.All() {
		r.Workloads = append(r.Workloads, w.Kind())
	}
	r.Workloads = append(r.Workloads, listappend.Kind(), queue.Kind(), operations.Kind(), operations.DriversKind(), operations.CallsKind())
	r.Workloads = append(r.Workloads, watch.Kind(), lock.Kind())
	return r
}

// Programs returns every child process of an executable with this registry.
func Programs(r runner.Registry) []cluster.Program {
	extend := func(c runner.Campaign) (runner.Registry, error) { return Extend(r, c) }
	plan := func(c runner.Campaign) (*runner.Plan, error) { return Plan(r, c) }
	shards := runner.ServeShards(plan, crashpoints.RunCycle)
	programs := slices.Concat([]cluster.Program{shards, runner.ServeVersion(), plugin.Supervisor(), checksystem.Serve(extend), inject.Serve(extend), conformance.Program(extend)}, doctor.Programs(extend), r.Programs)
	programs = append(programs, agent.Programs()...)
	programs = append(programs, hostprobe.Programs()...)
	programs = append(programs, tracer.Programs()...)
	programs = append(programs, fault.FilterProgram(), simdisk.Program(), container.Program(), up.Serve(extend), up.PytestGuard())
	for _, k := range r.Faults {
		programs = append(programs, k.Programs...)
	}
	for _, k := range r.Systems {
		programs = append(programs, k.Programs...)
	}
	return append(programs, child.Janitor(programs))
}
