package redis

import (
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/cluster/systems/database"
	"chaosctl/metrics/history"
)

// Kind returns the system for a registry, with asynchronous replication or with WAIT.
func Kind(synchronous bool) system.Kind {
	k := system.Kind{
		Name: "redis-wait", Summary: "Redis with Sentinel, WAIT 1 and appendfsync always", Program: "redis-server", Package: "redis-server",
		Weakness:  "WAIT does not bind Sentinel, so a failover to a replica that lacks an acknowledged write can lose it.",
		OpenPorts: func(int) []int { return []int{6379, 26379} },
		Binding: func(int) (system.Binding, error) {
			return system.Binding{Port: 6379, OtherPorts: []int{26379}, Socket: database.RedisSocket, OtherSockets: map[int]string{26379: sentinelSocket}}, nil
		},
		Defaults: system.Defaults{
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true, Bounded: true},
			// A sentinel rests for 30 s after a pause or a jump of its clock (TILT mode), and waits 8 s before it makes a former
			// primary a replica.
			NeedsPeers: true, MaxRecovery: time.Minute, SettleLimit: time.Minute, RequestTimeout: system.FailoverTimeout,
		},
		Capabilities: []system.Capability{system.RejoinsAfterDataLoss, system.DelayableMessages, system.SeparateRequests},
		Log:          system.LogPatterns{Crash: []string{"redis bug report start", "segmentation fault"}},
		Settings:     settings(),
		Actions:      actions(),
		Open: func(o system.Options) cluster.Server {
			return &Adapter{Options{Program: o.Program, Timeout: o.Timeout, Synchronous: synchronous}, thresholds(o.Settings)}
		},
	}
	if !synchronous {
		k.Name, k.Summary, k.Defaults.Copies = "redis", "Redis with Sentinel, asynchronous replication", 1
		k.Weakness = "Redis acknowledges a write before a replica or a disk has it, so a failover or a power cut can lose it."
	}
	return k
}
