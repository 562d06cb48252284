package describe

import (
	"cmp"
	"slices"

	"chaosctl/describe/internal/compose"
	"chaosctl/metrics/history"
)

// guessServices decides what a description without a workload need not say about its Compose file, as chaosctl init does.
func guessServices(d *Definition, m *mistakes) {
	c := d.Compose
	jobs, _ := guessJobs(c.project)
	if d.Roles == nil && c.Jobs == nil {
		c.Jobs = jobs
	}
	if d.Roles == nil {
		d.Roles = map[string]*role{}
	}
	statesServing := false
	statesHolding := false
	for _, r := range d.Roles {
		statesServing = statesServing || r.Serves != nil && *r.Serves
		statesHolding = statesHolding || r.HoldsData != nil && *r.HoldsData
	}
	services := slices.DeleteFunc(slices.Clone(c.project.Services), func(s compose.Service) bool {
		return c.isJob(s.Name) || d.Roles[s.Name] != nil && d.Roles[s.Name].External
	})
	holding := guessHolder(c.project, services)
	serving := guessFrontEnd(c.project, services, holding)
	for _, s := range services {
		r := cmp.Or(d.Roles[s.Name], &role{})
		d.Roles[s.Name] = r
		if !statesServing {
			r.Serves = cmp.Or(r.Serves, new(serving.includes(s)))
		}
		if !statesHolding {
			r.HoldsData = cmp.Or(r.HoldsData, new(holding.includes(s)))
		}
		// A container with its own command may listen elsewhere than its image does.
		usesDefaults := len(s.Container.Entrypoint)+len(s.Container.Cmd) == 0
		if !m.has("roles."+s.Name+".port") && (usesDefaults || len(s.Ports) > 0) {
			r.Port = guessPort(s)
		}
	}
}

// fillDuties lets the first role serve and hold data if no other does. Without a workload, that only decides which node is the primary.
func fillDuties(roles history.Roles) {
	first := slices.IndexFunc(roles, func(r history.Role) bool { return !r.External && !r.Optional })
	if first < 0 {
		return
	}
	if len(roles.Serving(roles.Size())) == 0 {
		roles[first].Serves = true
	}
	if len(roles.Holding(roles.Size())) == 0 {
		roles[first].HoldsData = true
	}
}
