package catalog

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/labs/attachlab"
	"chaosctl/describe"
	"chaosctl/runner"
)

// Discover asks Docker or Kubernetes for the nodes that the description of a campaign selects. It returns nil if that selects none.
func Discover(c runner.Campaign) (*attach.Discovery, error) {
	service := attachedService(c)
	if service == nil {
		return nil, nil
	}
	return attachlab.Discover(context.Background(), service, c.Agents) // each of its commands has a time limit
}

// AttachedIn returns the service of a file with attach. It asks no engine.
func AttachedIn(path string) (*attach.Service, error) {
	selection, err := Select(path)
	if service := attachedService(runner.Campaign{Selection: selection}); service != nil {
		return service, nil
	}
	return nil, cmp.Or(err, fmt.Errorf("%s is no description with attach", path))
}

// attachedService returns nil for a description with mistakes, which Extend reports.
func attachedService(c runner.Campaign) *attach.Service {
	if !strings.Contains(c.Definition, "attach") { // most campaigns need not parse it again
		return nil
	}
	d, err := describe.Parse(c.Definition, c.Folder)
	if err == nil {
		d, err = d.With(c.Set)
	}
	if err != nil {
		return nil
	}
	return d.Attached()
}
