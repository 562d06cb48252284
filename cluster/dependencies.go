package cluster

import "chaosctl/cluster/process/lifecycle"

// Dependent is a Server with nodes that cannot start without others.
type Dependent interface {
	// DependsOn returns the nodes that must be ready and set up before a node starts. They must not form a cycle.
	DependsOn(node int) []int
}

// Dependencies returns the nodes that a node needs in order to start. Only a Dependent has any.
func Dependencies(s Server, node int) []int {
	if d, ok := s.(Dependent); ok {
		return d.DependsOn(node)
	}
	return nil
}

// Planner is a Server that describes how its cluster starts and restarts.
type Planner interface {
	// PlanCluster precedes the first start.
	PlanCluster(nodes []NodeConfig) (lifecycle.Plan, error)
}

// planOf returns the plan of a Planner, or else one with the dependencies of the nodes.
func planOf(s Server, nodes []NodeConfig) (lifecycle.Plan, error) {
	if planner, ok := s.(Planner); ok {
		return planner.PlanCluster(nodes)
	}
	plan := lifecycle.Plan{Units: make([]lifecycle.Unit, len(nodes))}
	for i := range nodes {
		plan.Units[i].Needs = lifecycle.EdgesTo(Dependencies(s, i), lifecycle.SetUp)
	}
	return plan, nil
}
