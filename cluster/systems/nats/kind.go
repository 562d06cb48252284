package nats

import (
	"context"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// Kind returns the system for a registry.
func Kind() system.Kind {
	return system.Kind{
		Name: "nats", Summary: "NATS JetStream, a stream with three replicas", Program: "nats-server", Package: "nats-server",
		Weakness:  "JetStream acknowledges a write before it is synced to a disk, so a power cut on most nodes can lose it.",
		OpenPorts: func(int) []int { return []int{4222, 6222} },
		Binding: func(int) (system.Binding, error) {
			return system.Binding{Port: 4222, OtherPorts: []int{6222}, TLS: system.TLSAfterNATSInfo, KeyedOffsets: []int{6222 - 4222}}, nil
		},
		Defaults: system.Defaults{
			Guarantees: history.Guarantees{
				Durable: true, Convergent: true, CatchesUp: true, Bounded: true, StaleReads: true, AtLeastOnce: true, Ordered: true,
			},
			NeedsPeers: true, ReadyTimeout: 30 * time.Second, MaxRecovery: 30 * time.Second, SettleLimit: 30 * time.Second,
			RequestTimeout: system.FailoverTimeout,
		},
		Capabilities: []system.Capability{system.RejoinsAfterDataLoss},
		Log:          system.LogPatterns{Crash: system.GoCrashes()},
		Settings: []system.Setting{{
			Name: "sync", Default: "default", Values: []string{"default", "always"}, Help: "with always, JetStream syncs each write; needs NATS 2.10",
		}},
		Actions: []system.Action{{
			Name: "step_down", Summary: "have the leader of the stream hand over to another replica", MinNodes: 2, Interval: time.Second,
			Run: func(ctx context.Context, t system.ActionTarget) error {
				_, err := askAboutStream(ctx, t.Node, "LEADER.STEPDOWN", nil)
				return err
			},
		}},
		Open: func(o system.Options) cluster.Server {
			return &Adapter{Options{Program: o.Program, Timeout: o.Timeout}, o.Settings["sync"] == "always"}
		},
	}
}
