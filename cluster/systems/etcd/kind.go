package etcd

import (
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// Kind returns the system for a registry.
func Kind() system.Kind {
	return system.Kind{
		Name: "etcd", Summary: "key-value store with Raft", Program: "etcd", Package: "etcd-server",
		Port:       func(int) int { return 2379 },
		NamedPorts: map[string][]int{"client": {2379}, "peer": {2380}},
		OpenPorts:  func(int) []int { return []int{2379, 2380} },
		Binding: func(int) (system.Binding, error) {
			return system.Binding{Port: 2379, OtherPorts: []int{2380}, Socket: clientSocket, OtherSockets: map[int]string{2380: peerSocket}}, nil
		},
		Defaults: system.Defaults{
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true, Bounded: true, Linearizable: true, ReadYourWrites: true},
			Workload:   "mixed", NeedsPeers: true, RequestTimeout: system.FailoverTimeout,
			// A member that starts announces itself through the log. If a snapshot skips that entry, it tries again after 6 s.
			ReadyTimeout: 20 * time.Second, MaxRecovery: 20 * time.Second,
		},
		Capabilities:   []system.Capability{system.ReplaceableMembers},
		OtherWorkloads: []string{"watch", "lock"},
		Settings:       settings(),
		Actions:        actions(),
		Log:            system.LogPatterns{Crash: system.GoCrashes()},
		Open: func(o system.Options) cluster.Server {
			a := New(Options{Program: o.Program, Timeout: o.Timeout})
			a.thresholds = &thresholds{o.Settings, sync.OnceValue(func() string { return variablePrefix(o.Program) })}
			return a
		},
	}
}
