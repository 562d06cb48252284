package campaign

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/cluster/process/image"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/runner"
	"chaosctl/runner/schedule"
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

// imageUpgrade returns the zero value unless --bin-next names an image. With roles, it may also name the program of one without.
func (q Request) imageUpgrade(service system.Kind, folder string) (u runner.ImageUpgrade, _ error) {
	info, err := os.Stat(q.NextProgram)
	isProgram := err == nil && info.Mode().IsRegular() && !image.IsArchive(q.NextProgram) && len(service.Roles) > len(service.Images)
	if q.NextProgram == "" || len(service.Images) == 0 || isProgram {
		return u, nil
	}
	if u.To = q.NextProgram; err == nil || image.IsPath(u.To) {
		u.To, _ = filepath.Abs(u.To) // the preflight reports a missing file
	}
	replaced := slices.DeleteFunc(slices.Clone(service.Images), func(name string) bool {
		if q.Program != "" {
			path := FindProgram(q.Program, "")
			return name != q.Program && name != path && filepath.Join(folder, name) != path
		}
		return len(service.Images) > 1 && image.Repository(name) != image.Repository(u.To)
	})
	if len(replaced) != 1 {
		return u, inputError("--bin-next: it is unclear which image %s replaces: name one of %s with --bin", q.NextProgram, strings.Join(service.Images, ", "))
	}
	u.From = replaced[0]
	return u, nil
}
