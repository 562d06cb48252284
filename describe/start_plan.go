package describe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/process/container"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/describe/internal/compose"
	"chaosctl/metrics/history"
)

var _ cluster.Planner = (*adapter)(nil)

// PlanCluster implements cluster.Planner.
func (s starter) PlanCluster(nodes []cluster.NodeConfig) (plan lifecycle.Plan, err error) {
	s.containers.reset()
	if s.topology.compose != nil {
		return s.planProject(filepath.Dir(nodes[0].Dir))
	}
	for _, n := range nodes {
		unit := lifecycle.Unit{Needs: lifecycle.EdgesTo(nodeFacts{s.session}.DependsOn(n.Index), lifecycle.SetUp)}
		if s.topology.roles.Of(n.Index).Restarts {
			unit.Policy.Condition = lifecycle.UntilUp
		}
		if s.topology.hasImage(n.Index) {
			unit.Watch = s.containers.on(n.Dir).health.Watch
		}
		plan.Units = append(plan.Units, unit)
	}
	return plan, nil
}

// planProject plans the containers of a Compose file, whose disks lie in a folder.
func (s starter) planProject(dir string) (plan lifecycle.Plan, err error) {
	c := s.topology.compose
	graph := serviceGraph{s.topology}
	plan.Close = func(ctx context.Context) error {
		return errors.Join(s.containers.removeCgroups(ctx), container.ReleaseShared(dir))
	}
	for i, instance := range c.instances {
		service := c.project.Service(instance.Service)
		disk := filepath.Join(dir, instance.Disk)
		state := s.containers.on(disk)
		state.cgroups, state.removeCgroups, err = service.Container.Limits.Enforce(disk)
		if err != nil {
			const remedy = "run as root, or list mem_limit, pids_limit and deploy.resources.limits under compose.ignore"
			return plan, errors.Join(fmt.Errorf("limit the service %s: %w: %s", service.Name, err, remedy), plan.Close(context.Background()))
		}
		unit := lifecycle.Unit{
			Needs:        graph.needs(service),
			Prefers:      graph.prefers(service),
			Policy:       graph.policy(service),
			Guests:       c.storage.Guests(i),
			Writers:      c.storage.Writers(i),
			Watch:        state.health.Watch,
			AwaitHealthy: func(ctx context.Context) error { return state.health.AwaitPass(ctx, instance.IsJob) }, // Ready hurries for a node
			DiskIdle:     func() { container.RenewShared(disk) },
		}
		if instance.IsJob {
			unit.Job = &lifecycle.Job{
				Name: service.Name, Dir: disk, IsOptional: c.project.MayFail(service.Name),
				Command: func() *exec.Cmd { return s.jobCommand(service, disk) },
				OnStart: func() { s.announceJob(service.Name) },
			}
		}
		plan.Units = append(plan.Units, unit)
	}
	return plan, nil
}

func (s starter) announceJob(name string) {
	if s.progress != nil {
		s.progress("the cluster waits for the job " + name)
	}
}

func (s starter) jobCommand(service *compose.Service, disk string) *exec.Cmd {
	t := container.Task{
		Spec:    s.launcher.withSeedFolders(s.topology.compose.container(service.Name)),
		Image:   s.launcher.imageFolders[service.Image],
		Disk:    disk,
		Cgroups: s.containers.on(disk).cgroups,
	}
	return t.Command()
}

// serviceGraph translates the dependencies between services into edges between their containers.
type serviceGraph struct{ *topology }

func (g serviceGraph) edges(service string, event lifecycle.Event) (edges []lifecycle.Edge) {
	for i, instance := range g.compose.instances {
		if instance.Service == service {
			edges = append(edges, lifecycle.Edge{Unit: i, Event: event})
		}
	}
	return edges
}

// needs has the conditions of the file. The description adds its own depends_on, which replaces those between nodes, and its setup.
func (g serviceGraph) needs(s *compose.Service) (edges []lifecycle.Edge) {
	own, _ := g.section(s.Name)
	for _, name := range slices.Sorted(maps.Keys(s.DependsOn)) {
		if !own.statesDependencies || g.compose.isJob(name) {
			edges = append(edges, g.edges(name, s.Awaits(name))...)
		}
	}
	for _, name := range g.usedRoles(s) {
		if other, _ := g.section(name); own.statesDependencies || len(other.Setup) > 0 && g.isDependency(name) {
			edges = append(edges, g.edges(name, lifecycle.SetUp)...)
		}
	}
	return edges
}

// usedRoles returns the roles that a service depends on, also indirectly.
func (g serviceGraph) usedRoles(s *compose.Service) []string {
	if g.compose.isJob(s.Name) {
		return slices.DeleteFunc(g.compose.project.Needs(s.Name), g.compose.isJob)
	}
	return slices.Sorted(maps.Keys(g.dependencies(s.Name)))
}

// prefers has the services that one may fail without, although its file does not wait for them: its dependencies, the data behind a
// front end, and everything before a job that no node needs.
func (g serviceGraph) prefers(s *compose.Service) (edges []lifecycle.Edge) {
	c := g.compose
	names := g.usedRoles(s)
	for _, name := range c.project.Needs(s.Name) {
		if c.isJob(name) && s.Awaits(name) != lifecycle.Healthy {
			names = append(names, name)
		}
	}
	needsIt := func(other string) bool {
		return slices.Contains(c.project.Needs(other), s.Name) || g.dependencies(other)[s.Name] != nil
	}
	isLastJob := c.isJob(s.Name) && !slices.ContainsFunc(g.roles, func(r history.Role) bool { return needsIt(r.Name) })
	for _, r := range g.roles {
		if isLastJob || r.HoldsData && g.role(s.Name).IsFrontEnd() {
			names = append(names, r.Name)
		}
	}
	if isLastJob {
		names = append(names, c.Jobs[:max(0, slices.Index(c.Jobs, s.Name))]...)
	}
	for _, name := range slices.DeleteFunc(names, needsIt) {
		edges = append(edges, g.edges(name, lifecycle.Ready)...)
	}
	return edges
}

// role returns the zero value for a job.
func (g serviceGraph) role(service string) history.Role {
	if g.compose.isJob(service) {
		return history.Role{}
	}
	return g.roles.Of(g.roles.Members(service)[0])
}

func (g serviceGraph) policy(s *compose.Service) lifecycle.RestartPolicy {
	policy := s.RestartPolicy()
	switch {
	case policy.Condition != "" && g.compose.isJob(s.Name): // or it would never be complete
		policy.Condition = lifecycle.OnFailure
	case policy.Condition == "" && g.role(s.Name).Restarts:
		policy.Condition = lifecycle.Always
	}
	return policy
}
