package campaign

import (
	"cmp"
	"slices"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/schedule"
)

// Two versions may disagree about one kind of request only. So between two steps of an upgrade, each node needs several of each kind.
const (
	upgradeWorkload = "deletes"
	upgradeWrites   = 600
)

// withUpgradeLoad gives each schedule with an upgrade a load that can show that, unless the user or the system has chosen one.
func (q Request) withUpgradeLoad(r runner.Registry, c runner.Campaign, service system.Kind) []string {
	var workload string
	if i := slices.Index(r.WorkloadNames(), upgradeWorkload); i >= 0 && q.Workload == "" && service.Defaults.Workload == "" &&
		runner.CheckWorkload(r.Workloads[i], service, c.Settings, c.Binary, c.SetWithSecrets()) == nil {
		workload = upgradeWorkload
	}
	var writes int
	if q.Writes == 0 && !slices.Contains(q.Explicit, "writes") && q.Rate == 0 {
		writes = upgradeWrites
	}
	isUpgrade := func(f fault.Fault) bool { return slices.Contains(f.Spec.Needs.System, system.NextProgram) }
	texts := slices.Clone(c.Faults)
	for i, text := range texts {
		s, err := schedule.Parse(r.FaultsFor(service), text)
		if err != nil || !slices.ContainsFunc(s.Faults(), isUpgrade) {
			continue
		}
		given := s.Options
		s.Workload, s.Writes = cmp.Or(s.Workload, workload), cmp.Or(s.Writes, writes*len(s.Rounds))
		if s.Options != given {
			texts[i] = s.String()
		}
	}
	return texts
}
