package main

import (
	"chaosctl/server"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/service"
)

// countCopies waits for fewer copies than configured, but reports the configured number.
func countCopies(needed func(configured int) int) intercept {
	return func(c *server.Config) server.Interceptors {
		configured := c.QuorumWrites
		c.QuorumWrites = needed(configured)
		return server.Interceptors{Replication: func(r service.Replication) service.Replication {
			return reportedQuorum{r, configured}
		}}
	}
}

type reportedQuorum struct {
	service.Replication
	needed int
}

func (r reportedQuorum) Needed() int { return r.needed }

// majorityOfThree is correct for up to three nodes.
func majorityOfThree(configured int) int { return min(configured, 2) }

// withoutCoordinator forgets that the coordinator has counted itself already.
func withoutCoordinator(configured int) int { return max(configured-1, 1) }

// lenientTimeout takes the end of the wait for a success if any peer has the write.
type lenientTimeout struct{ service.Replication }

func (r lenientTimeout) Wait(number uint64) replication.Decision {
	d := r.Replication.Wait(number)
	if d.Status != replication.Retry && d.Copies > 1 {
		d.Status = replication.Acknowledged
	}
	return d
}

// connectedPeers counts the connected peers instead of those that have the write.
type connectedPeers struct{ service.Replication }

func (r connectedPeers) Wait(number uint64) replication.Decision {
	nodes := 1
	for _, p := range r.Status().Peers {
		if p.Connected {
			nodes++
		}
	}
	if nodes < r.Needed() {
		return r.Replication.Wait(number)
	}
	go func() {
		if r.Replication.Wait(number).Status == replication.Retry {
			r.Cancel(number)
		}
	}()
	return replication.Decision{Write: number, Status: replication.Acknowledged, Copies: nodes, Reachable: true}
}
