package simservice

import (
	"math/bits"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

type node struct {
	isDown, isGone, isStopped bool
	isReserved                bool // a fault will restart it
	isStarting                bool // it waits for peers, which may be starting too
	hadDiskError              bool
	sides                     uint64        // one bit for each active partition
	startedAt, lostDataAt     time.Duration // 0 for never
	served                    int           // changes since the last disturbance
}

// nodeSet has one bit for each node.
type nodeSet uint8

func setOf(nodes ...int) (set nodeSet) {
	for _, n := range nodes {
		set |= 1 << n
	}
	return set
}

func (set nodeSet) has(n int) bool { return set&setOf(n) != 0 }

func (set nodeSet) size() int { return bits.OnesCount8(uint8(set)) }

// entry is a change in the order of the service.
type entry struct {
	history.Operation
	stored, shown nodeSet
	repeated      nodeSet // have applied it twice
	isClear       bool    // every earlier change of its key was over when it began
	steps         []history.Step
	message       *message
	record        *record
}

func (s *simulation) nodesWhere(is func(n *node) bool) (nodes []int) {
	for i := range s.nodes {
		if is(&s.nodes[i]) {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

func (s *simulation) running() []int { return s.nodesWhere(func(n *node) bool { return !n.isDown }) }

func (s *simulation) responsive() []int {
	return s.nodesWhere(func(n *node) bool { return !n.isDown && !n.isStopped })
}

func (s *simulation) reachable(from int) []int {
	return s.nodesWhere(func(n *node) bool { return !n.isDown && !n.isStopped && n.sides == s.nodes[from].sides })
}

// canWork reports whether the service promises to work with the nodes that run.
func (s *simulation) canWork() bool {
	up := len(s.running())
	return up == s.Nodes || !s.ManualFailover && up >= s.Copies && 2*up > s.Nodes && (!s.isSharded() || up == s.Nodes-1)
}

// disturb lets the service use its time to recover.
func (s *simulation) disturb() {
	if s.busyUntil = s.now; s.oneIn(3) {
		s.busyUntil += s.upTo(limit - 2*jitter - tick*time.Duration(s.Nodes))
	}
	if s.IsStarved && s.oneIn(4) {
		s.busyUntil += limit
	}
	for i := range s.nodes {
		s.nodes[i].served = 0
	}
}

// store gives a change no more copies than needed. With stale reads, the node that serves it need not have one.
func (s *simulation) store(e *entry, server, copies int) {
	nodes := s.reachable(server)
	s.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	if i := slices.Index(nodes, server); !s.StaleReads && !s.isSharded() {
		nodes[0], nodes[i] = nodes[i], nodes[0]
	}
	if e.stored = setOf(nodes[:min(copies, len(nodes))]...); !s.StaleReads || s.oneIn(2) {
		e.shown = e.stored
	}
	for _, earlier := range s.log { // a transaction depends on all before it
		if s.Family == history.Transactions && earlier.stored != 0 {
			earlier.stored, earlier.shown = earlier.stored|e.stored, earlier.shown|e.shown
		}
	}
	if s.HasVersions && s.Family == history.Rows && e.Kind == history.Write {
		e.Version = 1 + s.newest(e.Key, func(earlier *entry) bool { return earlier.stored != 0 }).Version
	}
	if e.record != nil {
		s.assignOffset(e)
	}
	s.log = append(s.log, e)
	s.WasBehind = s.WasBehind || len(nodes) < s.Nodes
}

// spread lets the running nodes exchange as much as the service promises.
func (s *simulation) spread() {
	up := setOf(s.running()...)
	for _, e := range s.log {
		if e.stored&up != 0 && (s.CatchesUp || s.Convergent && !s.hasMissed) {
			owners := up
			if s.isSharded() {
				owners = s.owners(e.Key)
			}
			e.drop(up &^ owners)
			e.stored |= owners
		}
		e.shown |= e.stored & up
	}
}

func (e *entry) drop(nodes nodeSet) { e.stored, e.shown = e.stored&^nodes, e.shown&^nodes }

// loseFrom removes the end of a node's log, as its promises allow.
func (s *simulation) loseFrom(n, position int) {
	for _, e := range s.log[position:] {
		e.drop(setOf(n))
	}
	s.nodes[n].lostDataAt = s.now + tick
}

// losses counts the nodes that were allowed to lose data since a change began.
func (s *simulation) losses(e *entry) int {
	return len(s.nodesWhere(func(n *node) bool { return n.lostDataAt >= e.Invoked }))
}

// isOwed reports whether there is no doubt that the service must still have a change.
func (s *simulation) isOwed(e *entry) bool {
	return e.Outcome == history.OK && e.Returned < s.now-jitter && s.losses(e) < s.Copies &&
		(s.Family != history.Rows || e.isClear && s.rows.last[e.Key] == e)
}

// victim returns a change that the service owes and that matches, or nil.
func (s *simulation) victim(matches func(*entry) bool) *entry {
	candidates := slices.DeleteFunc(slices.Clone(s.log), func(e *entry) bool { return !s.isOwed(e) || !matches(e) })
	if len(candidates) == 0 {
		return nil
	}
	return pick(s, candidates...)
}
