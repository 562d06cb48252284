package cli

import (
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/runner/campaign"
)

const (
	flagHosts      = "hosts"
	flagSSHConfig  = "ssh-config"
	flagSSHKey     = "ssh-key"
	flagKnownHosts = "known-hosts"
	flagLease      = "lease"
	flagHostDir    = "host-dir"
)

// hostFlags name other hosts, and say how to reach them.
func hostFlags(usage string) []cli.Flag {
	return append([]cli.Flag{&cli.StringSliceFlag{Name: flagHosts, Usage: usage}}, sshFlags()...)
}

const hostsOfNodes = "run the nodes on `HOSTS` over SSH, such as a,b,admin@c:2222; see docs/guides/several-machines.md"

// sshFlags say how to reach other hosts.
func sshFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: flagSSHConfig, DefaultText: "~/.ssh/config", Usage: "read the aliases and settings of hosts from `FILE`"},
		&cli.StringSliceFlag{Name: flagSSHKey, Usage: "log in to hosts with the private key in `FILE`; repeat the flag for more keys"},
		&cli.StringFlag{Name: flagKnownHosts, DefaultText: "~/.ssh/known_hosts", Usage: "accept only the host keys in `FILE`"},
		&cli.DurationFlag{Name: flagLease, Value: agent.DefaultLease, Usage: "let a host heal its faults within `DURATION` after it last heard from chaosctl"},
		&cli.StringFlag{Name: flagHostDir, Value: agent.DefaultDir, Usage: "keep programs, journals and the data of nodes in `HOST_FOLDER` on each host"},
	}
}

// withHosts returns a request with the values of hostFlags or sshFlags.
func withHosts(c *cli.Context, q campaign.Request) campaign.Request {
	for _, list := range c.StringSlice(flagHosts) {
		q.Hosts = append(q.Hosts, strings.Split(list, ",")...)
	}
	q.SSHConfig, q.SSHKeys, q.KnownHosts = c.String(flagSSHConfig), c.StringSlice(flagSSHKey), c.String(flagKnownHosts)
	q.Lease, q.HostDir, q.Explicit = given(c, flagLease, c.Duration), given(c, flagHostDir, c.String), c.LocalFlagNames()
	return q
}
