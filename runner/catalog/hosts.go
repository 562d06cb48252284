package catalog

import (
	"fmt"
	"os"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/hostlab"
	"chaosctl/runner"
)

// withHosts returns a registry whose only lab is on the hosts of a campaign, if that has any.
func withHosts(r runner.Registry, c runner.Campaign) (runner.Registry, error) {
	if len(c.Hosts) == 0 {
		return r, nil
	}
	if place, err := r.Lab(c.Lab); err == nil && !place.IsDisposable() {
		return r, inField("hosts", fmt.Errorf("%s is an existing service, and its description names its hosts", c.System))
	}
	service, _ := r.System(c.System) // the plan reports an unknown one
	o := hostlab.Options{Hosts: c.Hosts, Agents: c.Agents, Folders: []string{c.Folder}, Port: service.Port, OpenPorts: service.OpenPorts, Secrets: c.SecretSources}
	if service.Program != "" && c.Binary != "" {
		o.Programs = append(o.Programs, c.Binary)
	}
	if _, err := os.Stat(c.NextBinary); err == nil { // the preflight reports others
		o.Programs = append(o.Programs, c.NextBinary)
	}
	for _, file := range c.FaultFiles {
		o.Folders = append(o.Folders, file.Folder)
	}
	place, err := hostlab.Kind(o)
	if err != nil {
		return r, inField("hosts", err)
	}
	r.Labs = []lab.Kind{place}
	return r, nil
}
