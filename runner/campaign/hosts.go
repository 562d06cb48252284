package campaign

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/system"
	"chaosctl/internal/input/userpath"
	"chaosctl/runner"
)

// AgentOptions returns how to reach hosts. Its paths are absolute, because a campaign may be resumed in another folder.
func (q Request) AgentOptions() (o agent.Options, err error) {
	absolute := func(flag, path string) string {
		if path == "" {
			return ""
		}
		path, pathErr := userpath.Expand(path)
		if pathErr == nil {
			_, pathErr = os.Stat(path)
		}
		if pathErr == nil {
			path, pathErr = filepath.Abs(path)
		}
		if pathErr != nil {
			err = cmp.Or(err, inputError("--%s: %w", flag, pathErr))
		}
		return path
	}
	o = agent.Options{Lease: q.Lease, Dir: q.HostDir}
	o.SSH.Config, o.SSH.KnownHosts = absolute("ssh-config", q.SSHConfig), absolute("known-hosts", q.KnownHosts)
	for _, key := range q.SSHKeys {
		o.SSH.Keys = append(o.SSH.Keys, absolute("ssh-key", key))
	}
	if q.Lease == 0 && slices.Contains(q.Explicit, "lease") {
		return o, inputError("--lease: 0s must be from %v to %v", agent.MinLease, agent.MaxLease)
	}
	if invalid := o.Check(); invalid != nil {
		return o, &InputError{invalid}
	}
	return o, err
}

// onHosts returns the request with the defaults for its hosts: one cycle at a time, and one node on each.
func (q Request) onHosts(hasRoles bool, given Request) Request {
	if len(q.Hosts) == 0 {
		return q
	}
	q.Parallel = or(q, "parallel", given.Parallel, 1)
	if !hasRoles {
		q.Nodes = or(q, "nodes", q.Nodes, min(len(q.Hosts), runner.MaxNodes))
	}
	return q
}

// findProgram returns the bare name of a default program that only the hosts may have.
func (q Request) findProgram(service system.Kind) string {
	path := FindProgram(q.Program, service.Program)
	if _, err := os.Stat(path); err != nil && q.Program == "" && len(q.Hosts) > 0 {
		return service.Program
	}
	return path
}
