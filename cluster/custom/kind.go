package custom

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/internal/cluster/attach"
	"chaosctl/internal/cluster/guarantee"
	"chaosctl/runner/load/application"
)

// Kind returns the described service for a registry.
func (d *Definition) Kind() system.Kind {
	g, c := d.Guarantees, d.Defaults
	k := system.Kind{
		Name: d.Name, Summary: "described by a file",
		Defaults: system.Defaults{
			Copies: d.copies(), RequestTimeout: system.FailoverTimeout,
			Workload: c.Workload, MaxRecovery: c.MaxRecovery, SettleLimit: c.SettleTimeout,
			Guarantees: g.promised(),
		},
		Campaign: system.Campaign{
			Nodes: c.Nodes, Writes: c.Writes, Concurrency: c.Concurrency, Rate: c.Rate, Faults: c.Faults, Cycles: c.Cycles, Parallel: c.Parallel,
			Reuse: c.Reuse,
		},
		Port:            d.portOf,
		Roles:           d.roles,
		Images:          d.images(),
		Actions:         d.actions(),
		Settings:        d.settings(),
		Capabilities:    []system.Capability{system.RejoinsAfterDataLoss, system.DelayableMessages, system.SeparateRequests},
		Log:             d.logPatterns(),
		ReadsSingleKeys: d.ReadAll == nil && d.Client == nil,
		Routed:          d.routing == driverRouting,
		Sharded:         d.Placement == sharded,
		Unstated:        d.unstated(),
		Isolation:       g.statement().Isolation,
		Open: func(o system.Options) cluster.Server {
			a := d.with(o.Settings).newAdapter(o.Timeout)
			a.progress = o.Progress
			if d.hasOnlyNodes() {
				return struct{ attach.Server }{a}
			}
			return a.system()
		},
	}
	if rejoins, _ := g.statement().Get(guarantee.Rejoins); !rejoins {
		k.Unconfirmed = append(k.Unconfirmed, system.RejoinsAfterDataLoss)
	}
	if len(d.Join) > 0 {
		k.Capabilities = append(k.Capabilities, system.ReplaceableMembers)
	}
	d.describeTraffic(&k)
	d.describeCompose(&k)
	if d.Attach != nil {
		k.Campaign.Nodes, k.Campaign.Parallel, k.Capabilities = len(d.Attach.Nodes), 1, nil
		k.Defaults.NeedsPeers = true // a node of its owner is not cut off to be read
	}
	k.VersionCommand, _ = d.words(d.Version, variables{}) // none if it is empty; Parse has checked it
	if d.Write != nil && d.Write.Timeout > 0 {
		k.Defaults.RequestTimeout = d.Write.Timeout
	}
	if q := d.Queue; q != nil && q.Produce != nil && q.Produce.Timeout > 0 {
		k.Defaults.RequestTimeout = q.Produce.Timeout
	}
	if d.Client != nil && d.Client.Timeout > 0 {
		k.Defaults.RequestTimeout = d.Client.Timeout
	}
	k.ReadTimeout = d.listTimeout(k.Defaults)
	for path, n := range d.nodes() {
		timeout := n.ReadyTimeout
		if timeout == 0 && (len(n.steps(path)) > 0 || n.Image != "") {
			timeout = provisionTimeout
		}
		k.Defaults.ReadyTimeout, k.Defaults.NeedsPeers = max(k.Defaults.ReadyTimeout, timeout), k.Defaults.NeedsPeers || n.NeedsPeers
	}
	if c.Workload == "" && d.readsKeys() && (g.ReadYourWrites || g.Consistency == Linearizable) {
		k.Defaults.Workload = "mixed" // it reads single keys
	}
	if c.Workload == "" && k.Isolation != "" {
		k.Defaults.Workload = "append"
	}
	if c.Workload == "" && g.Delivery != "" {
		k.Defaults.Workload = queueWorkload
	}
	k.Invariants = slices.Sorted(maps.Keys(d.Invariants))
	if k.Operations = slices.Sorted(maps.Keys(d.Operations)); c.Workload == "" && d.Operations != nil {
		k.Defaults.Workload = application.Workload
	}
	return k
}

// defaultListTimeout is the time for a list in a description that states no longer limits.
const defaultListTimeout = 10 * time.Second

// listTimeout returns the time for one full read of a node, or 0 for the default.
func (d *Definition) listTimeout(limits system.Defaults) time.Duration {
	if d.ReadAll != nil && d.ReadAll.Timeout > 0 {
		return d.ReadAll.Timeout
	}
	if longest := max(limits.RequestTimeout, limits.MaxRecovery, cmp.Or(d.Read, &Operation{}).Timeout); longest > defaultListTimeout {
		return longest
	}
	return 0
}

// isTrue returns the value of a setting that is true by default.
func isTrue(setting *bool) bool { return setting == nil || *setting }

// logPatterns adds the patterns of the description to those for any program.
func (d *Definition) logPatterns() system.LogPatterns {
	p := system.CommonLogPatterns()
	p.Crash, p.Damage, p.DiskFull = slices.Concat(p.Crash, d.Log.Crash), slices.Concat(p.Damage, d.Log.Damage), slices.Concat(p.DiskFull, d.Log.DiskFull)
	return p
}
