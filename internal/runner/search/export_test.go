package search

import "time"

// Swarm returns the schedules of a random cluster.
func (g *Generator) Swarm(number int, failover time.Duration) []string {
	g.speed.failovers = []time.Duration{failover}
	return g.swarm(number)
}

func (g *Generator) AddTriggers(triggers map[string]bool) { g.addTriggers(triggers) }
