package catalog

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"chaosctl/cluster/lab/feature"
	"chaosctl/cluster/labs/plainlab"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/linux/procs"
	"chaosctl/runner"
)

// withPlainLab adds the plain lab for the system of a campaign to a registry that has the sandbox. A user's lab keeps its name.
func withPlainLab(r runner.Registry, c runner.Campaign) runner.Registry {
	_, noSandbox := r.Lab(sandboxlab.Name)
	_, noPlainLab := r.Lab(plainlab.Name)
	if noSandbox == nil && noPlainLab != nil {
		service, _ := r.System(c.System) // the plan reports an unknown one
		r.Labs = append(slices.Clip(r.Labs), plainlab.Kind(service, min(max(c.Nodes, service.Roles.Size(), 1), runner.MaxNodes)))
	}
	return r
}

// ChooseLab gives a campaign the plain lab if it names none and the host forbids a sandbox. The registry must be extended for the
// campaign. The warnings say what the plain lab means for the user.
func ChooseLab(ctx context.Context, r runner.Registry, c *runner.Campaign) (warnings []error) {
	if plain, _ := r.Lab(plainlab.Name); !plain.SharesHost {
		return nil
	}
	if first := r.Labs[0]; c.Lab == "" && first.Name == sandboxlab.Name && first.Check != nil && shouldProbe(ctx) {
		if missing, ok := errors.AsType[*sandbox.UnavailableError](first.Check(ctx)); ok {
			c.Lab = plainlab.Name
			warnings = append(warnings,
				fmt.Errorf("using the plain lab, because no sandbox can be made: %s; --lab sandbox refuses to run instead", missing.Reason),
				fmt.Errorf("faults of the network and images need a sandbox: %s", missing.Remedy))
		}
	}
	return warnings
}

// shouldProbe reports whether to try a sandbox. That starts this executable again, which a program that only plans campaigns does not
// expect. So without consent, the host must first have refused a namespace.
func shouldProbe(ctx context.Context) bool {
	return feature.AllowsProbes(ctx) || !sandbox.IsProbe(os.Args) && !procs.CanUnshare()
}
