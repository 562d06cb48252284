package campaign

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/cluster/system/guarantee"
	"chaosctl/metrics/profile"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
)

// commandLine is a request, and the arguments of chaosctl run that make it.
type commandLine struct {
	Request
	args []string
}

func (l *commandLine) add(flag string, value any) {
	l.args, l.Explicit = append(l.args, "--"+flag, fmt.Sprint(value)), append(l.Explicit, flag)
}

// set adds a flag, unless its value is the default.
func set[T comparable](l *commandLine, flag string, field *T, value, byDefault T) {
	if value != byDefault {
		*field = value
		l.add(flag, value)
	}
}

// Arguments returns the arguments of chaosctl run for a campaign, without those that have their defaults. It returns false if there
// are none, as after a change of the file that describes the system, or if they would show a credential.
func Arguments(ctx context.Context, base runner.Registry, c runner.Campaign) ([]string, bool) {
	l := &commandLine{}
	l.addSources(c)
	l.addHosts(c)
	l.Allow = c.Allowed
	for _, target := range l.Allow {
		l.add("allow", target)
	}
	d, _, err := l.resolve(base, catalog.SelectWith, discovered(c.Discovery))
	if err == nil {
		set(l, "nodes", &l.Nodes, c.Nodes, d.Nodes)
		set(l, "max-recovery", &l.MaxRecovery, c.MaxRecovery, d.MaxRecovery)
		if d, _, err = l.resolve(base, catalog.SelectWith, discovered(c.Discovery)); err != nil { // the default quorum may exceed the nodes
			set(l, "quorum", &l.Quorum, c.Quorum, 0)
			d, _, err = l.resolve(base, catalog.SelectWith, discovered(c.Discovery))
		}
	}
	if err != nil {
		return nil, false
	}
	l.addSettings(c, d)
	p, err := newPlan(ctx, base, l.Request, discovered(c.Discovery))
	if err != nil {
		return nil, false
	}
	credentials := c.Credentials()
	needsSet := func(name string) bool { return credentials.InVar(name) && !comesFromSource(p, name) }
	return l.args, sameCycles(p.Campaign, c) && !slices.ContainsFunc(slices.Collect(maps.Keys(c.Set)), needsSet)
}

// addSources adds the system and the faults, on which the defaults of other flags depend.
func (l *commandLine) addSources(c runner.Campaign) {
	set(l, "system", &l.System, cmp.Or(findFile(c.Folder, c.Definition), c.System), "")
	l.Set, l.Faults = c.SetWithSecrets(), c.Faults
	credentials := c.Credentials()
	for _, key := range slices.Sorted(maps.Keys(c.Set)) {
		if !credentials.InVar(key) { // Arguments fails unless it has a source
			l.add("set", key+"="+c.Set[key])
		}
	}
	l.FaultFiles = faultFilePaths(c)
	for _, path := range l.FaultFiles {
		l.add("fault-file", path)
	}
	for _, p := range c.Plugins {
		if dir := filepath.Dir(p.Path); !slices.Contains(l.Plugins, dir) {
			l.Plugins = append(l.Plugins, dir)
			l.add("plugins", dir)
		}
	}
	for _, text := range c.Faults {
		l.add("fault", text)
	}
}

func (l *commandLine) addHosts(c runner.Campaign) {
	l.Hosts, l.SSHKeys = c.Hosts, c.Agents.SSH.Keys
	for _, host := range l.Hosts {
		l.add("hosts", host)
	}
	for _, key := range l.SSHKeys {
		l.add("ssh-key", key)
	}
	set(l, "ssh-config", &l.SSHConfig, c.Agents.SSH.Config, "")
	set(l, "known-hosts", &l.KnownHosts, c.Agents.SSH.KnownHosts, "")
	set(l, "lease", &l.Lease, c.Agents.Lease, 0)
	set(l, "host-dir", &l.HostDir, c.Agents.Dir, "")
}

func (l *commandLine) addSettings(c, d runner.Campaign) {
	set(l, "quorum", &l.Quorum, c.Quorum, d.Quorum)
	set(l, "writes", &l.Writes, c.Writes, d.Writes)
	set(l, "concurrency", &l.Concurrency, c.Concurrency, d.Concurrency)
	set(l, "workload", &l.Workload, cmp.Or(c.Workload, d.Workload), d.Workload)
	set(l, "rate", &l.Rate, c.Rate, d.Rate)
	set(l, "probe-rate", &l.ProbeRate, c.ProbeRate, d.ProbeRate)
	set(l, "threshold", &l.Threshold, c.Threshold, d.Threshold)
	set(l, "quorum-timeout", &l.QuorumTimeout, c.QuorumTimeout, d.QuorumTimeout)
	set(l, "settle-timeout", &l.SettleTimeout, c.SettleTimeout, d.SettleTimeout)
	set(l, "isolation", &l.Isolation, string(c.Isolation), "")
	set(l, "reuse", &l.Reuse, max(c.Reuse, 1), max(d.Reuse, 1))
	set(l, "lab", &l.Lab, c.Lab, d.Lab)
	set(l, "bin", &l.Program, cmp.Or(c.Upgrade.From, c.Binary), d.Binary)
	set(l, "bin-next", &l.NextProgram, cmp.Or(c.Upgrade.To, c.NextBinary), "")
	if c.Guarantees != d.Guarantees {
		words := guarantee.Flag(c.Guarantees)
		l.Guarantees = strings.Split(words, ",")
		l.add("guarantees", words)
	}
	set(l, "seed", &l.Seed, c.Seed.String(), "")
	set(l, "cycles", &l.Cycles, c.Cycles, 0)
	if l.FailFast = c.FailFast; c.FailFast {
		l.args = append(l.args, "--fail-fast")
	}
}

// findFile returns the path of a file in a folder that has a text, or "".
func findFile(folder, text string) string {
	entries, _ := os.ReadDir(folder) // a folder that is gone has none
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() == int64(len(text)) {
			if content, err := os.ReadFile(path); err == nil && string(content) == text {
				return path
			}
		}
	}
	return ""
}

// sameCycles reports whether two campaigns differ at most in names, and in how they spread their cycles.
func sameCycles(a, b runner.Campaign) bool {
	encode := func(c runner.Campaign) string {
		c.ID, c.Version, c.Parallel, c.Checkers, c.Reuse = "", "", 0, nil, max(c.Reuse, 1)
		c.Images = nil
		c.Known = nil
		c.ControlsLoss = false
		c.Fitting = profile.Fitting{}
		c.Plugins, c.FaultFiles = nil, slices.Clone(c.FaultFiles) // New has found the plug-ins that it needs
		for i := range c.FaultFiles {
			c.FaultFiles[i].Name = ""
		}
		text, _ := json.Marshal(c) // both were stored or planned
		return string(text)
	}
	return encode(a) == encode(b)
}
