package plainlab

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/portguard"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

const (
	pollInterval = 5 * time.Millisecond
	// ownerPatience bounds the wait for a listener without a visible owner to close. That of a killed node has none for a moment.
	ownerPatience = 2 * time.Second
	// ownerSearches are enough while no process of a node is ending. A single one may miss a daemon that forks.
	ownerSearches = 3
)

// The owners of a listener that are no nodes.
const (
	otherProgram = -1
	client       = -2
)

// guard knows who listens on the ports of the nodes. After a conflict, the lab is lost. It implements portguard.Guard and lab.Remote.
type guard struct {
	endpoints []endpoint
	family    procs.Mark
	follow    func(listening [][]netip.AddrPort) // gets the addresses of each node at each check; may be nil
	lost      chan struct{}
	conflict  error // set before lost is closed

	mu           sync.Mutex // guards the fields below
	destinations []netip.AddrPort
	owners       map[procs.Listener]int // of all listeners of the host at the last check
}

func newGuard(endpoints []endpoint, family procs.Mark) *guard {
	g := &guard{endpoints: endpoints, family: family, lost: make(chan struct{})}
	for _, e := range endpoints {
		g.destinations = append(g.destinations, e.destinations()...)
	}
	return g
}

func (g *guard) Lost() <-chan struct{} { return g.lost }

func (g *guard) Err() error {
	if !wait.IsClosed(g.lost) {
		return nil
	}
	return g.conflict
}

func (g *guard) CheckPorts(further ...netip.AddrPort) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.conflict != nil {
		return g.conflict
	}
	g.updateOwners()
	if reason := g.findConflict(slices.Concat(g.destinations, further)); reason != "" {
		g.lose(reason)
	}
	if g.follow != nil {
		g.follow(g.listening())
	}
	return g.conflict
}

// listening needs mu.
func (g *guard) listening() [][]netip.AddrPort {
	byNode := make([][]netip.AddrPort, len(g.endpoints))
	for l, owner := range g.owners {
		if owner >= 0 {
			byNode[owner] = append(byNode[owner], l.Address)
		}
	}
	return byNode
}

// updateOwners reads the descriptors of processes only if a listener is new.
func (g *guard) updateOwners() {
	owners := map[procs.Listener]int{}
	var added []procs.Listener
	for _, l := range procs.TCPListeners() {
		owner, isKnown := g.owners[l]
		if !isKnown {
			owner = otherProgram
			added = append(added, l)
		}
		owners[l] = owner
	}
	g.owners = owners
	for l, pid := range procs.Holders(added, g.family.InFamily) {
		g.owners[l] = g.nodeOf(pid)
	}
	// A node that is being started has the sockets of this process, and this process has its mark.
	for l := range procs.Holders(added, func(pid int) bool { return pid == os.Getpid() }) {
		if g.owners[l] != otherProgram {
			g.owners[l] = client
		}
	}
}

func (g *guard) nodeOf(pid int) int {
	for node := range g.endpoints {
		if markOf(g.family, node).IsOn(pid) {
			return node
		}
	}
	return client
}

func (g *guard) findConflict(destinations []netip.AddrPort) string {
	for l, owner := range g.owners {
		getsRequests := slices.ContainsFunc(destinations, func(to netip.AddrPort) bool { return accepts(l, to) })
		if owner == otherProgram && getsRequests {
			if name := g.identify(l); name != "" {
				return fmt.Sprintf("%s listens on %v, and could get the requests of the campaign: stop it, or describe another port", name, l.Address)
			}
		}
		if owner >= 0 && g.endpoints[owner].isExposedBy(l) {
			return fmt.Sprintf("node %d listens on %v, where every user of this host could connect: "+
				"remove the setting that opens this port, or use a sandbox", owner, l.Address)
		}
		if owner >= 0 && !g.endpoints[owner].allows(l) {
			return cannotShare(owner, l)
		}
	}
	return ""
}

// identify names the other program that has a listener. It returns "" if the listener closes, or belongs to the lab after all, as when
// a daemon has forked during the search.
func (g *guard) identify(l procs.Listener) (name string) {
	ctx, cancel := context.WithTimeout(context.Background(), ownerPatience)
	defer cancel()
	for searches := 0; slices.Contains(procs.TCPListeners(), l); {
		if searches == ownerSearches || ctx.Err() != nil {
			return "a program that this user cannot inspect (a node that is setuid or not dumpable needs a sandbox)"
		}
		pid, isHeld := procs.Holders([]procs.Listener{l}, g.family.InFamily)[l]
		if isHeld {
			g.owners[l] = g.nodeOf(pid)
			return ""
		}
		pid, isHeld = procs.Holders([]procs.Listener{l}, func(pid int) bool { return !g.family.InFamily(pid) })[l]
		if isHeld {
			return fmt.Sprintf("another program (process %d)", pid)
		}
		if !slices.ContainsFunc(procs.All(), g.isEnding) {
			searches++
		}
		wait.Sleep(ctx, pollInterval)
	}
	return ""
}

// isEnding reports whether a process of a node is exiting. It gives up its executable before its sockets.
func (g *guard) isEnding(pid int) bool {
	if g.nodeOf(pid) == client {
		return false
	}
	_, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return err != nil
}

// checkUDP returns the UDP sockets of a node. It refuses a fixed port, which another campaign could take while the node is down. It is too
// slow for each request.
func (g *guard) checkUDP(node int) (bound []netip.AddrPort) {
	sockets := slices.DeleteFunc(procs.Listeners(), func(l procs.Listener) bool { return !l.UDP })
	held := procs.Holders(sockets, func(pid int) bool { return pid != os.Getpid() && markOf(g.family, node).IsOn(pid) })
	g.mu.Lock()
	defer g.mu.Unlock()
	for l := range held {
		bound = append(bound, l.Address)
		if !g.endpoints[node].allows(l) {
			g.lose(cannotShare(node, l))
		}
	}
	return bound
}

// lose records the first conflict. The caller holds mu.
func (g *guard) lose(reason string) {
	if g.conflict == nil {
		g.conflict = &portguard.ConflictError{Reason: reason}
		close(g.lost)
	}
}

func cannotShare(node int, l procs.Listener) string {
	return fmt.Sprintf("node %d listens on %v, so it cannot share the network of this host with other nodes: "+
		"let it listen on {{.Host}} or {{.Port}} only, or use a sandbox", node, l.Address)
}

// awaitListener waits until a process of a node listens on its port, if it has one.
func (g *guard) awaitListener(ctx context.Context, n cluster.NodeConfig) error {
	e := g.endpoints[n.Index]
	if e.HasNoPort {
		return nil
	}
	return cluster.AwaitOutput(ctx, n, pollInterval, func(context.Context) error {
		if g.CheckPorts() == nil && !g.adoptPort(n.Index) {
			return fmt.Errorf("no process of the node listens on %v", e.at(e.port()))
		}
		return nil
	})
}

// listensOn reports whether a process of a node listens on an address.
func (g *guard) listensOn(node int, address netip.AddrPort) bool {
	_ = g.CheckPorts() // Err reports a conflict
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Contains(g.listening()[node], address)
}

// adoptPort reports whether a node listens on its port. If that is unknown, any port at its address counts, and is guarded from now on.
func (g *guard) adoptPort(node int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	e := g.endpoints[node]
	for l, owner := range g.owners {
		to := e.at(cmp.Or(e.port(), int(l.Address.Port())))
		if owner != node || !accepts(l, to) {
			continue
		}
		g.destinations = each.AppendNew(g.destinations, to)
		return true
	}
	return false
}
