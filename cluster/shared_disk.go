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
func (n *Node) diskUsers() []*Node {
	users := []*Node{n}
	for _, guest := range n.unit.Guests {
		users = append(users, n.cluster.units[guest])
	}
	return users
}

// hasGatedDisk reports whether a container may use the disk of the node although a fault has found the node down.
func (n *Node) hasGatedDisk() bool { return n.unit.Policy.Lasts() || len(n.unit.Guests) > 0 }

// vacate is Controls.Vacate.
func (n *Node) vacate() (awaitEnds, release func()) {
	release = n.cluster.gate.hold()
	var killed []run
	for _, user := range n.diskUsers() {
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

// announceIdleDisks precedes the launch of a unit.
func (n *Node) announceIdleDisks() {
	for _, owner := range n.cluster.nodes {
		users := owner.diskUsers()
		if owner.unit.DiskIdle != nil && slices.Contains(users, n) && !slices.ContainsFunc(users, (*Node).Running) {
			owner.unit.DiskIdle()
		}
	}
}
