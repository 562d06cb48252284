package describe

import (
	"maps"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/describe/internal/expand"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
)

// nodesOnly hides the methods of an adapter that workloads look for.
type nodesOnly struct {
	attach.Server
	cluster.StartHooks
	secret.Learner
	cluster.SuiteProvider
}

// kindOf returns the described service for a registry.
func kindOf(d *Definition) system.Kind {
	g := d.Guarantees
	c := d.Defaults
	s := compile(d)
	limits := timeLimitsOf(s, c.MaxRecovery)
	k := system.Kind{
		Name: d.Name, Summary: "described by a file",
		Defaults: system.Defaults{
			Copies: copiesOf(d), RequestTimeout: limits.longest, ReadyTimeout: limits.start,
			Workload: c.Workload, MaxRecovery: c.MaxRecovery, SettleLimit: c.SettleTimeout,
			Guarantees: g.promised(),
		},
		Campaign: system.Campaign{
			Nodes: c.Nodes, FallbackNodes: fallbackNodes(d, s.topology), Writes: c.Writes, Concurrency: c.Concurrency, Rate: c.Rate,
			Faults: c.Faults, Cycles: c.Cycles, Parallel: c.Parallel, Reuse: c.Reuse,
		},
		ReadTimeout:     limits.list,
		OtherTimeouts:   limits.other,
		Port:            s.topology.portOf,
		OpenPorts:       s.topology.openPorts,
		Binding:         func(node int) (system.Binding, error) { return bindingOf(d, s, node) },
		IsConfined:      !slices.Contains(d.allowed, confine.AllowAll),
		Roles:           d.roles,
		Images:          s.launcher.images(),
		Actions:         actionsOf(s),
		Settings:        settingsOf(d),
		Capabilities:    []system.Capability{system.RejoinsAfterDataLoss, system.DelayableMessages, system.SeparateRequests},
		Log:             logPatternsOf(d),
		ReadsSingleKeys: d.ReadAll == nil && d.Client == nil,
		Routed:          d.routing == driverRouting,
		Sharded:         d.Placement == sharded,
		Unstated:        unstatedKeys(d, s.topology),
		Isolation:       g.statement().Isolation,
		Regressions:     regressionsOf(d),
		Known:           d.Known,
		Open: func(o system.Options) cluster.Server {
			a := newAdapter(compile(d.with(o.Settings)), limits.inheritedFrom(o.Timeout))
			a.progress = o.Progress
			a.ledger.keepsBodies = a.ledger.keepsBodies || o.KeepsBodies
			if d.hasOnlyNodes() {
				return nodesOnly{a, a, a, a}
			}
			return withCapabilities(a)
		},
	}
	if rejoins, _ := g.statement().Get(guarantee.Rejoins); !rejoins {
		k.Unconfirmed = append(k.Unconfirmed, system.RejoinsAfterDataLoss)
	}
	if len(d.Join) > 0 {
		k.Capabilities = append(k.Capabilities, system.ReplaceableMembers)
	}
	describeTraffic(d, s.topology, &k)
	describeCompose(d, s.topology, &k)
	requireServers(d, &k)
	if d.Attach != nil {
		k.Campaign.Nodes = len(d.Attach.Nodes)
		k.Campaign.Parallel = 1
		k.Capabilities = nil
		k.Defaults.NeedsPeers = true // a node of its owner is not cut off to be read
	}
	k.VersionCommand, _ = s.launcher.words(d.Version, expand.Variables{}) // none if it is empty; Parse has checked it
	for _, n := range s.topology.sections {
		k.Defaults.NeedsPeers = k.Defaults.NeedsPeers || n.NeedsPeers
	}
	if c.Workload == "" && d.readsKeys() && (g.ReadYourWrites || g.Consistency == linearizable) {
		k.Defaults.Workload = "mixed" // it reads single keys
	}
	if c.Workload == "" && k.Isolation != "" {
		k.Defaults.Workload = "append"
	}
	if c.Workload == "" && g.Delivery != "" {
		k.Defaults.Workload = queueWorkload
	}
	k.Invariants = slices.Sorted(maps.Keys(d.Invariants))
	k.Operations = slices.Sorted(maps.Keys(d.Operations))
	if c.Workload == "" && d.Operations != nil {
		k.Defaults.Workload = application.Workload
	}
	k.Drivers = d.ownDrivers()
	k.HasSweptDrivers = len(d.sweptDrivers()) > 0
	k.HasTestCommand = d.hasTestCommand
	if c.Workload == "" && d.hasOnlyDrivers() {
		k.Defaults.Workload = history.Drivers
	}
	addOtherWorkloads(d, &k)
	return k
}

// addOtherWorkloads adds those of the sections watch and lock. The first one is the default unless the description shows another load.
func addOtherWorkloads(d *Definition, k *system.Kind) {
	var names []string
	if d.Watch != nil {
		names = append(names, "watch")
	}
	if d.Lock != nil {
		names = append(names, "lock")
	}
	if len(names) > 0 && k.Defaults.Workload == "" && d.Read == nil && d.ReadAll == nil {
		k.Defaults.Workload = names[0]
	}
	k.OtherWorkloads = names
}

// isTrue returns the value of a setting that is true by default.
func isTrue(setting *bool) bool { return setting == nil || *setting }

// logPatternsOf adds the patterns of the description to those for any program.
func logPatternsOf(d *Definition) system.LogPatterns {
	p := system.CommonLogPatterns()
	p.Crash = slices.Concat(p.Crash, d.Log.Crash)
	p.Damage = slices.Concat(p.Damage, d.Log.Damage)
	p.DiskFull = slices.Concat(p.DiskFull, d.Log.DiskFull)
	return p
}
