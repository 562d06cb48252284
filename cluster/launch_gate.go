package cluster

import (
	"slices"
	"sync"
	"syscall"
)

// launchGate lets one unit launch at a time, and none while a fault replaces a disk. Unlike with a sync.RWMutex, holds can nest.
type launchGate struct {
	launching sync.Mutex

	mu    sync.Mutex // guards holds
	holds int
}

func (g *launchGate) hold() (release func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holds++
	if g.holds == 1 {
		g.launching.Lock()
	}
	return sync.OnceFunc(func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.holds--
		if g.holds == 0 {
			g.launching.Unlock()
		}
	})
}

// diskUsers returns the node itself, and the units that mount a part of its disk.
func diskUsers(n *Node) []*Node {
	users := []*Node{n}
	for _, guest := range n.unit.Guests {
		users = append(users, n.cluster.units[guest])
	}
	return users
}

// hasGatedDisk reports whether a container may use the disk of the node although a fault has found the node down.
func hasGatedDisk(n *Node) bool { return n.unit.Policy.Lasts() || len(n.unit.Guests) > 0 }

// vacate is Controls.Vacate.
func (g *launchGate) vacate(n *Node) (awaitEnds, release func()) {
	release = g.hold()
	var killed []OwnRun
	for _, user := range diskUsers(n) {
		if r := user.runs.Newest(); r != nil {
			_ = r.Signal(syscall.SIGKILL) // it may have ended
			killed = append(killed, r)
		}
	}
	return func() {
		for _, r := range killed {
			<-r.Exited()
		}
	}, release
}

// enter precedes the launch of a unit.
func (g *launchGate) enter(n *Node) (leave func()) {
	if !slices.ContainsFunc(n.cluster.nodes, hasGatedDisk) { // nodes on other hosts must not wait for each other
		return func() {}
	}
	g.launching.Lock()
	for _, owner := range n.cluster.nodes {
		users := diskUsers(owner)
		if owner.unit.DiskIdle != nil && slices.Contains(users, n) && !slices.ContainsFunc(users, (*Node).Running) {
			owner.unit.DiskIdle()
		}
	}
	return g.launching.Unlock
}
