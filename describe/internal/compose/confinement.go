package compose

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"chaosctl/cluster/process/container"
	"chaosctl/internal/stdlib/each"
)

// confinement translates the keys that take rights and resources from a service.
type confinement struct {
	*types.ServiceConfig

	loader *loader
}

// droppedCapabilities applies cap_drop. cap_add may only give back those that each container has by default.
func (c confinement) droppedCapabilities() []string {
	normalize := func(name string) string { return strings.TrimPrefix(strings.ToUpper(name), "CAP_") }
	added := each.Map(c.CapAdd, normalize)
	dropped := each.Map(c.CapDrop, normalize)
	for _, name := range added {
		if !slices.Contains(container.Capabilities(), name) {
			c.loader.unsupported(c.Name, "cap_add", "cap_add", name+" could give the container rights on the host")
			break
		}
	}
	dropsAll := slices.Contains(dropped, "ALL") && !slices.Contains(added, "ALL")
	return slices.DeleteFunc(container.Capabilities(), func(name string) bool {
		return slices.Contains(added, name) || !slices.Contains(dropped, name) && !dropsAll
	})
}

func (c confinement) hasNoNewPrivileges() (has bool) {
	for _, option := range c.SecurityOpt {
		name, text, _ := strings.Cut(strings.Replace(option, "=", ":", 1), ":")
		value, err := strconv.ParseBool(cmp.Or(text, "true"))
		if name != "no-new-privileges" || err != nil {
			c.loader.unsupported(c.Name, "security_opt", "security_opt", strconv.Quote(option)+" is not supported, unlike no-new-privileges")
			continue
		}
		has = value
	}
	return has
}

// minMemory is the lowest limit that Docker accepts.
const minMemory = 6 << 20

func (c confinement) limits() container.Limits {
	deployed := cmp.Or(cmp.Or(c.Deploy, &types.DeployConfig{}).Resources.Limits, &types.Resource{})
	limits := container.Limits{ // -1 means none
		Memory: max(0, int64(cmp.Or(deployed.MemoryBytes, c.MemLimit))),
		PIDs:   max(0, cmp.Or(deployed.Pids, c.PidsLimit)),
	}
	if limits.Memory > 0 && limits.Memory < minMemory {
		c.loader.refusef("services."+c.Name+".mem_limit", "a limit of %d bytes is below the minimum of 6m: add a unit, as in 512m", limits.Memory)
	}
	return limits
}
