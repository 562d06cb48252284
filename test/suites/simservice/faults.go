package simservice

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// blur is the time between an effect and its confirmation.
const blur = time.Millisecond

// inject starts a fault on some nodes, if one is free. A fault that lasts adds its end to s.active.
func (s *simulation) inject(kind string) {
	free := s.nodesWhere(func(n *node) bool { return !n.isDown && !n.isStopped && !n.isReserved })
	if len(free) == 0 {
		return
	}
	s.Shuffle(len(free), func(i, j int) { free[i], free[j] = free[j], free[i] })
	if s.HasLeader {
		s.h.Leaders = append(s.h.Leaders, history.LeaderReport{At: s.now, Node: s.leader})
	}
	w := &history.FaultWindow{Fault: kind, Nodes: free[:1], Effective: true, Facts: map[string]int64{"nodes": 1}, InjectStarted: s.pass(blur)}
	n, several := free[0], free[:pick(s, 1, 1+s.IntN(len(free)), len(free))]
	switch kind {
	case "kill", "power_cut":
		s.kill(w, several)
	case "blackout":
		s.kill(w, free)
	case "lose_disk", "revert_disk", "lose_node", "corrupt":
		s.damage(w, n)
	case "restart":
		s.restartUnderLoad(w, n)
	case "pause":
		w.Stopped, s.nodes[n].isStopped = w.Nodes, true
		s.hold(w, func() { s.nodes[n].isStopped = false })
	case "partition":
		s.partition(w, several[:min(len(several), max(1, s.Nodes/2))])
	case "disk_error":
		s.failDisk(w, n)
	default:
		s.hold(w, func() {})
	}
	s.disturb()
}

func (s *simulation) drawFault() string {
	switch {
	case s.bug == exitsRoundLater && s.oneIn(2):
		return "disk_error"
	case slices.Contains([]Defect{neverSyncs, peersNeverSync, survivorsLose}, s.bug) && s.oneIn(2):
		return "power_cut"
	}
	return pick(s, "kill", "kill", "power_cut", "power_cut", "partition", "partition", "pause", "latency", "disk_error", "restart", "restart",
		pick(s, "lose_disk", "revert_disk", "lose_node", "corrupt"))
}

// hold keeps a fault active, often for longer than the recovery limit.
func (s *simulation) hold(w *history.FaultWindow, heal func()) {
	until, refuses := s.now+s.upTo(pick(s, limit/2, 2*limit)), s.IntN(2)
	w.ActiveFrom, s.hasMissed, s.refusals = s.pass(blur), true, s.refusals+refuses
	s.active = append(s.active, func() bool {
		if s.now < until {
			return false
		}
		w.HealStarted, s.refusals = s.pass(blur), s.refusals-refuses
		heal()
		s.finish(w)
		return true
	})
}

func (s *simulation) finish(w *history.FaultWindow) {
	w.Healed = s.pass(blur)
	s.h.FaultWindows = append(s.h.FaultWindows, *w)
	s.disturb()
}

func (s *simulation) partition(w *history.FaultWindow, minority []int) {
	var rest []int
	for n := range s.nodes {
		if !slices.Contains(minority, n) {
			rest = append(rest, n)
		}
	}
	bit := uint64(1) << (len(s.h.FaultWindows) + len(s.active))
	flip := func() {
		for _, n := range minority {
			s.nodes[n].sides ^= bit
		}
	}
	if w.Nodes, w.Groups = minority, [][]int{minority, rest}; len(minority) == 1 {
		w.Isolated = minority
	}
	flip()
	s.hold(w, flip)
}

func (s *simulation) failDisk(w *history.FaultWindow, n int) {
	w.DiskFailed, s.nodes[n].isReserved, s.nodes[n].hadDiskError = true, true, true
	s.hold(w, func() {
		if s.nodes[n].isReserved = false; s.bug != exitsRoundLater && s.oneIn(2) {
			s.h.CrashLines = append(s.h.CrashLines, history.CrashLine{Node: n, Line: "panic: EIO", From: w.InjectStarted - blur, Until: s.now + tick})
			s.end(n, false)
		}
	})
}

// end ends the process of a node. With stale reads, the node forgets how much of its log it may show.
func (s *simulation) end(n int, isExpected bool) {
	s.h.Exits = append(s.h.Exits, history.Exit{Node: n, At: s.pass(blur / 10), Expected: isExpected})
	s.nodes[n].isDown = true
	for _, e := range s.log {
		if s.StaleReads && s.oneIn(2) {
			e.shown &^= setOf(n)
		}
		if s.bug == forgetsDeletes && e.Kind == history.Delete {
			e.drop(setOf(n))
		}
	}
}

func (s *simulation) kill(w *history.FaultWindow, nodes []int) {
	w.Nodes, w.Killed = nodes, true
	for _, n := range nodes {
		s.LostLeader = s.LostLeader || !s.HasLeader || n == s.leader
		if s.end(n, true); w.Fault != "power_cut" && w.Fault != "blackout" {
			continue
		}
		if w.Facts[history.DisksCut]++; s.Unsynced {
			s.loseFrom(n, pick(s, 0, s.IntN(len(s.log)+1)))
		}
		for _, e := range s.log {
			if s.bug == neverSyncs || s.bug == peersNeverSync && e.Node != n {
				e.drop(setOf(n))
			}
		}
	}
	if len(nodes) == s.Nodes && !s.hidesNodes() { // no process has a request any more
		s.queue.pendingUntil = min(s.queue.pendingUntil, s.now+2*jitter)
	}
	w.ActiveFrom, w.HealStarted = s.pass(blur), s.pass(0)
	s.finish(w)
}

// damage kills a node and takes its data. A node with damaged files refuses to start.
func (s *simulation) damage(w *history.FaultWindow, n int) {
	w.Disk = map[string]history.DiskState{
		"lose_disk": history.DiskEmpty, "revert_disk": history.DiskReverted, "lose_node": history.DiskGone, "corrupt": history.DiskCorrupt,
	}[w.Fault]
	from := 0
	if w.Disk == history.DiskReverted {
		from = s.IntN(len(s.log) + 1)
	}
	s.loseFrom(n, from)
	s.kill(w, w.Nodes)
	s.nodes[n].isGone, s.WasBehind = w.Disk == history.DiskGone || w.Disk == history.DiskCorrupt, true
	if w.Disk == history.DiskCorrupt {
		s.h.Restarts = append(s.h.Restarts, history.Restart{Node: n, Started: s.pass(blur), Ready: history.Never, Rejoined: history.Never})
		s.h.CrashLines = append(s.h.CrashLines, history.CrashLine{Node: n, Line: "bad checksum", Damage: true, From: s.now, Until: s.now + blur})
		s.end(n, false)
	}
}

// restartUnderLoad restarts a node while other faults go on. If it needs its peers, it waits for a majority until the harness gives up.
func (s *simulation) restartUnderLoad(w *history.FaultWindow, n int) {
	r := history.Restart{Node: n, Signaled: s.now, Ready: history.Never, Rejoined: history.Never, Joined: true}
	s.end(n, true)
	w.Restarted, w.ActiveFrom, r.Started, s.hasMissed = true, s.now, s.now+s.upTo(limit/3), true
	givesUp := r.Started + tick + s.upTo(2*limit)
	s.active = append(s.active, func() bool {
		s.nodes[n].isStarting = s.now >= r.Started
		starting := s.nodesWhere(func(peer *node) bool { return peer.isStarting && peer.sides == s.nodes[n].sides })
		switch hasPeers := !s.NeedsPeers || 2*(len(s.reachable(n))+len(starting)) > s.Nodes; {
		case s.now < r.Started, !hasPeers && s.now < givesUp:
			return false
		case hasPeers:
			r.Ready, r.Rejoined = s.pass(blur), s.pass(0)
			s.nodes[n].isDown, s.nodes[n].startedAt = false, s.now
		default:
			s.end(n, true)
		}
		s.h.Restarts, w.HealStarted, s.nodes[n].isStarting = append(s.h.Restarts, r), s.now, false
		s.finish(w)
		return true
	})
}
