package injection

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/cgroup"
	"chaosctl/metrics/history"
)

// limits are the resources that a node had before a fault.
type limits struct {
	files  map[int]uint64 // by process
	groups map[cgroup.Controller]ownGroup
}

// ownGroup is a cgroup that holds a node, but not the harness.
type ownGroup struct {
	cgroup.Group
	limit, hits, oomKills int64
}

// readLimits reads those of all nodes if the fault lasts and may change processes. Operations are held back for such a fault.
func (w *witness) readLimits() {
	if w.fault.Duration == 0 || !slices.Contains(w.fault.Spec.Needs.Lab, lab.LocalProcesses) {
		return
	}
	for _, n := range w.nodes {
		pids, _ := n.Process.PIDs() // a node that has ended has no limits
		n.limits = limits{files: map[int]uint64{}, groups: map[cgroup.Controller]ownGroup{}}
		for _, pid := range pids {
			n.limits.files[pid], _ = fileLimit(pid)
		}
		for _, c := range []cgroup.Controller{cgroup.CPU, cgroup.Memory} {
			if g, ok := groupOf(pids, c); ok {
				hits, kills := g.MemoryEvents()
				n.limits.groups[c] = ownGroup{g, g.Limit(c), hits, kills}
			}
		}
	}
}

func groupOf(pids []int, c cgroup.Controller) (cgroup.Group, bool) {
	shared, _ := cgroup.Of(cgroup.Self, c)
	for _, pid := range pids {
		if g, err := cgroup.OfNode(fmt.Sprintf("/proc/%d", pid), c); err == nil {
			return g, g != shared
		}
	}
	return cgroup.Group{}, false
}

// fileLimit returns the soft limit of a process for open files. Unlike prlimit(2), the file needs no rights.
func fileLimit(pid int) (limit uint64, ok bool) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/limits", pid))
	_, after, _ := strings.Cut(string(text), "Max open files")
	soft, _, _ := strings.Cut(strings.TrimSpace(after), " ")
	limit, err := strconv.ParseUint(soft, 10, 64)
	return limit, err == nil
}

func (l limits) hasFewerFiles() bool {
	for pid, before := range l.files {
		if now, ok := fileLimit(pid); ok && now < before {
			return true
		}
	}
	return false
}

// oomKills counts the processes that were killed since the fault began, if the node has reached the limit of its own cgroup.
func (l limits) oomKills() int64 {
	g, ok := l.groups[cgroup.Memory]
	if !ok {
		return 0
	}
	if hits, kills := g.MemoryEvents(); hits > g.hits {
		return kills - g.oomKills
	}
	return 0
}

// leftLimited returns the nodes with lower limits than before the fault. The last fault that ends answers for all.
func (w *witness) leftLimited() []int {
	if len(w.harness.unfinished()) > 0 {
		return nil
	}
	return w.find(func(n *node) bool {
		for c, g := range n.limits.groups {
			if g.Limit(c) < g.limit {
				return true
			}
		}
		return !n.hasEnded() && n.limits.hasFewerFiles()
	})
}

func (e *evidence) verifyStarved(v *verdict) {
	var kills int64
	isStarved := len(v.Nodes) > 0
	for _, node := range v.Nodes {
		own := e.nodes[node].limits.oomKills()
		if kills += own; own > 0 {
			e.harness.addLimited(limitedRun{node, e.startedAt})
		}
		isStarved = isStarved && (own > 0 || e.first.lacksFiles[node] || e.last.lacksFiles[node] || e.nodes[node].hasLackedFiles())
	}
	if v.Starved && !isStarved {
		v.refute("starved", "nodes %v were not seen to lack memory or file descriptors", v.Nodes)
		v.Starved = false
	}
	if v.Facts[history.OOMKills] > kills {
		v.refute(history.OOMKills, "%d processes of nodes %v were killed at a limit of their own", kills, v.Nodes)
		delete(v.Facts, history.OOMKills)
	}
}

// limitedRun is a run of a node of which the kernel has killed a process at the limit of the node's own cgroup.
type limitedRun struct {
	node  int
	since time.Time
}

func (h *Harness) addLimited(r limitedRun) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.limited = append(h.limited, r)
}

// CausedOutOfMemory reports whether a node ran out of memory at the limit of a fault, and not because the host has none left.
func (h *Harness) CausedOutOfMemory(node int, e cluster.Exit) bool {
	exits := h.Cluster.Nodes()[node].Exits()
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.limited, func(r limitedRun) bool {
		next := slices.IndexFunc(exits, func(other cluster.Exit) bool { return other.At.After(r.since) })
		return r.node == node && next >= 0 && exits[next].At.Equal(e.At)
	})
}

// PIDs implements lab.Process. It also looks at their limits, because a node may end before the fault returns from Inject.
func (n *node) PIDs() ([]int, error) {
	if !n.hasLackedFiles() && n.limits.hasFewerFiles() {
		n.witness.mu.Lock()
		n.lackedFiles = true
		n.witness.mu.Unlock()
	}
	return n.Process.PIDs()
}

func (n *node) hasLackedFiles() bool {
	n.witness.mu.Lock()
	defer n.witness.mu.Unlock()
	return n.lackedFiles
}
