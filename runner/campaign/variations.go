package campaign

import (
	"cmp"
	"path/filepath"

	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
)

// variationsOf returns those variations of a failure that suit a plan, and differ from the cycles of its task.
func variationsOf(file reproducer.File, variations []reproducer.Variation, own repeat.Task, p *runner.Plan) (all []repeat.Variation) {
	for _, v := range variations {
		varied, err := taskOf(file, v.Case, p)
		if err == nil && varied.Schedule != own.Schedule {
			all = append(all, repeat.Variation{
				Name: v.Name, Before: varied.Before, Schedule: varied.Schedule, Tries: v.Tries, IsOfSubstitutes: v.IsOfSubstitutes,
			})
		}
	}
	return all
}

// withStoredRoles gives roles to the numbered nodes of a reproducer, as long as it lies in the folder of its campaign.
func withStoredRoles(file reproducer.File, c reproducer.Case) reproducer.Case {
	if file.Path == "" || filepath.Base(filepath.Dir(file.Path)) != reports.ReproducersFolder {
		return c
	}
	for r, err := range reports.Records(filepath.Dir(filepath.Dir(file.Path))) {
		if err == nil {
			return c.WithRoles(r.Roles)
		}
	}
	return c
}

// addReadings lets a task pass only if it does so for each role that the numbers of its nodes may have meant. They are certain as long as
// the description is unchanged.
func addReadings(task *repeat.Task, file reproducer.File, c reproducer.Case, p *Plan, tries int) {
	stored := file.System.Description.SHA256
	if p.Definition == "" || stored != "" && stored == reproducer.Hash(descriptionPath(p)) {
		return
	}
	readings, isComplete := c.Readings(p.Service.Roles)
	if !isComplete {
		task.Weakening = cmp.Or(task.Weakening, "the reproducer names nodes by number, and the description has changed since: "+
			"write their roles into its schedule, as in node=db")
		return
	}
	for i := range readings {
		readings[i].Tries = tries
	}
	task.Variations = append(variationsOf(file, readings, *task, p.Plan), task.Variations...)
}
