package adapter

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// sandboxTemplate is on a file system of the sandbox, so that it ends with the sandbox.
const sandboxTemplate = "/run/chaosctl-postgres"

// Kind returns the system for a registry, with asynchronous or synchronous replication.
func Kind(synchronous bool) system.Kind {
	k := system.Kind{
		Name: "postgres-sync", Summary: "PostgreSQL with synchronous streaming replication", Program: "postgres", Package: "postgresql",
		OpenPorts: func(int) []int { return []int{5432, 8008} },
		Binding: func(int) (system.Binding, error) {
			return system.Binding{Port: 5432}, errors.New("its nodes let every user of this host in as a superuser, without a password")
		},
		Defaults: system.Defaults{
			// Each connection has a process of its own, so more clients need more memory.
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true},
			NeedsPeers: true, ReadyTimeout: 30 * time.Second, MaxRecovery: 20 * time.Second, SettleLimit: 20 * time.Second,
			RequestTimeout: system.FailoverTimeout,
		},
		Settings:     []system.Setting{isolationSetting(), walSetting()},
		Actions:      actions(),
		Capabilities: []system.Capability{system.RejoinsAfterDataLoss, system.DelayableMessages},
		// PostgreSQL restarts its children after a crash, so no exit shows it. Signal 9 may be a fault, and 3 is a shutdown.
		Log: system.LogPatterns{Crash: append(system.GoCrashes(),
			"terminated by signal 4", "terminated by signal 6", "terminated by signal 7", "terminated by signal 8", "terminated by signal 11")},
		Programs: []cluster.Program{{Name: MemberCommand, Main: func(ctx context.Context, args []string, _ io.Reader, _ io.Writer) error {
			return ServeMember(ctx, strings.Join(args, " "))
		}}},
		Open: func(o system.Options) cluster.Server {
			a := New(Options{Program: o.Program, Template: sandboxTemplate, Timeout: o.Timeout, Synchronous: synchronous, Isolation: o.Settings[isolationSetting().Name]})
			a.maxWAL = o.Settings[walSetting().Name]
			return a
		},
	}
	if !synchronous {
		k.Name, k.Summary, k.Defaults.Copies = "postgres", "PostgreSQL with asynchronous streaming replication", 1
		k.Weakness = "PostgreSQL acknowledges a write before a standby has it, so a failover can lose it."
	}
	return k
}
