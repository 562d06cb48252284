package compose

import (
	"context"
	"fmt"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
)

// CheckLimits returns an error if a host cannot enforce the limits of a service.
func (p *Project) CheckLimits(ctx context.Context, host lab.Host) error {
	for _, s := range p.Services {
		var needs []feature.Feature
		if s.Container.Limits.Memory != 0 {
			needs = append(needs, feature.LimitMemory)
		}
		if s.Container.Limits.PIDs != 0 {
			needs = append(needs, feature.LimitPIDs)
		}
		if err := feature.Require(ctx, host, needs...); err != nil {
			return fmt.Errorf("limit the service %s: %w; or list mem_limit, pids_limit and deploy.resources.limits under compose.ignore", s.Name, err)
		}
	}
	return nil
}
