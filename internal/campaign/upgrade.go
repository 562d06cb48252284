package campaign

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/engine"
	"chaosctl/internal/schedule"
)

// Two versions may disagree about one kind of request only. So between two steps of an upgrade, each node needs several of each kind.
const (
	upgradeWorkload = "deletes"
	upgradeWrites   = 600
)

// withUpgradeLoad gives each schedule with an upgrade a load that can show that, unless the user or the system has chosen one.
func (q Request) withUpgradeLoad(r engine.Registry, c engine.Campaign, service system.Kind) []string {
	var settings []string
	if i := slices.Index(r.WorkloadNames(), upgradeWorkload); i >= 0 && q.Workload == "" && service.Defaults.Workload == "" &&
		engine.CheckWorkload(r.Workloads[i], service, c.Binary, c.Set) == nil {
		settings = append(settings, "workload="+upgradeWorkload)
	}
	if q.Writes == 0 && !slices.Contains(q.Explicit, "writes") && q.Rate == 0 {
		settings = append(settings, fmt.Sprint("writes=", upgradeWrites))
	}
	texts := slices.Clone(c.Faults)
	for i, text := range texts {
		s, err := schedule.Parse(fault.WithRoles(r.Faults, service.Roles), text)
		isUpgrade := func(f fault.Fault) bool { return slices.Contains(f.Spec.Needs.System, system.NextProgram) }
		if err == nil && len(settings) > 0 && s.Options == (schedule.Options{}) && slices.ContainsFunc(s.Faults(), isUpgrade) {
			texts[i] = fmt.Sprintf("%s with(%s)", text, strings.Join(settings, ","))
		}
	}
	return texts
}
