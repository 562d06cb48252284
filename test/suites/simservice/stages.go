package simservice

import (
	"slices"

	"chaosctl/metrics/history"
)

func (s *simulation) run(isExtended bool) Cycle {
	s.observe(history.AtStart, s.running()...)
	for round := range pick(s, 1, 1, 2, 3) {
		if round > 0 && s.oneIn(5) { // without settling
			s.stage(history.LoadStage, func() { s.load([]string{s.drawFault()}, false) })
			s.stage("restart", s.restart)
		}
		s.round([]string{s.drawFault(), s.drawFault(), s.drawFault()}[:1+s.IntN(3)])
	}
	if isExtended {
		s.bug = ""
		s.round([]string{pick(s, "disk_error", "corrupt", "lose_node", "partition"), pick(s, "disk_error", "lose_disk", "latency"), "blackout"})
	}
	s.stage("final_read", func() {
		switch s.busyUntil = 0; s.Family {
		case history.Queues:
			s.drain()
		case history.Transactions:
			s.readAllLists()
		}
		s.observe(history.AtFinal, s.running()...)
	})
	if s.IsStarved {
		s.h.Stalls = []history.Stall{{Until: s.now, Delay: s.now * 3 / 4}}
	}
	return s.Cycle
}

func (s *simulation) stage(name string, run func()) {
	s.stageBegan = s.pass(blur)
	run()
	s.h.Stages = append(s.h.Stages, history.StageInterval{Name: name, Began: s.stageBegan, Ended: s.pass(2 * jitter)})
}

func (s *simulation) round(faults []string) {
	s.stage(history.LoadStage, func() { s.load(faults, true) })
	s.stage(string(history.AtSettleA), func() { s.settle(history.AtSettleA) })
	if len(s.killed()) == 0 {
		s.stage(string(history.AtSettleB), func() {})
		return
	}
	s.stage("restart", s.restart)
	s.stage(history.RecoverStage, s.awaitService)
	s.stage(string(history.AtSettleB), func() { s.settle(history.AtSettleB) })
}

func (s *simulation) killed() []int {
	return s.nodesWhere(func(n *node) bool { return n.isDown && !n.isGone })
}

func (s *simulation) load(faults []string, awaitsService bool) {
	usage := history.ResourceUsage{Node: "node0", PID: len(s.h.Stages), At: s.now, RSSBytes: 20 << 20}
	s.h.Usage = append(s.h.Usage, usage)
	for i := range 10 {
		s.request(i < 5, false)
	}
	if usage.At, usage.RSSBytes = s.now, 100<<20; s.bug == leaksMemory {
		usage.RSSBytes *= 4
		s.reveal(true)
	}
	s.h.Usage = append(s.h.Usage, usage)
	s.crash()
	for len(faults) > 0 || len(s.active) > 0 || !s.oneIn(4) {
		if len(faults) > 0 && s.oneIn(3) {
			s.inject(faults[0])
			faults = faults[1:]
		}
		s.request(false, false)
		s.active = slices.DeleteFunc(s.active, func(end func() bool) bool { return end() })
	}
	if awaitsService {
		s.awaitService()
	}
}

// crash ends a process, or logs a panic, after the nodes have settled and before the next fault.
func (s *simulation) crash() {
	nodes := s.nodesWhere(func(n *node) bool { return !n.isDown && (n.hadDiskError || s.bug != exitsRoundLater) })
	if n := len(s.h.Stages); len(nodes) == 0 || n > 0 && s.h.Stages[n-1].Name == "restart" {
		return
	}
	switch s.bug {
	case exits, exitsRoundLater:
		s.end(pick(s, nodes...), false)
		s.reveal(true)
	case panics:
		s.h.CrashLines = append(s.h.CrashLines, history.CrashLine{Node: pick(s, nodes...), Line: "panic: nil", From: s.stageBegan, Until: s.now})
		s.reveal(true)
	}
}

func (s *simulation) restart() {
	var read nodeSet
	isWhole := len(s.nodesWhere(func(n *node) bool { return n.isGone })) == 0
	for _, n := range s.killed() {
		r := history.Restart{Node: n, Started: s.pass(blur), Joined: s.NeedsPeers}
		s.pass(s.upTo(limit))
		switch {
		case s.bug == neverStarts && isWhole:
			r.Ready, r.Rejoined = history.Never, history.Never
			s.h.Restarts = append(s.h.Restarts, r)
			s.end(n, true)
			s.reveal(true)
			continue
		case s.bug == startsSlowly && isWhole, s.IsStarved:
			s.pass(limit)
			s.reveal(!s.IsStarved)
		}
		r.Ready, s.nodes[n].isDown, s.nodes[n].startedAt, s.hasMissed = s.now, false, s.now, true
		s.WasBehind = s.WasBehind || slices.ContainsFunc(s.log, func(e *entry) bool { return !e.stored.has(n) })
		if !r.Joined {
			s.observe(history.AtFirst, n)
			read |= setOf(n)
		}
		r.Rejoined = s.now
		s.h.Restarts = append(s.h.Restarts, r)
		s.disturb()
	}
	s.revealDisks(read)
}

func (s *simulation) settle(stage history.Stage) {
	s.observe(history.DuringPoll, s.running()...)
	if s.canWork() {
		s.spread()
	}
	switch mustAgree := s.canWork() && (s.CatchesUp || s.Convergent && !s.hasMissed); {
	case !mustAgree: // the harness waits in vain
		s.pass(s.h.Expectations.SettleLimit)
	case s.IsStarved, s.bug == agreesSlowly && len(s.killed()) == 0:
		s.pass(limit)
		s.reveal(!s.IsStarved)
	default:
		s.pass(s.upTo(limit - 2*tick))
	}
	if s.canWork() && len(s.killed()) == 0 && s.Family != history.Queues {
		s.spoilData()
	}
	s.observe(stage, s.running()...)
}

// observe reads nodes in full. A driver shows the whole service, or any node while they settle.
func (s *simulation) observe(stage history.Stage, nodes ...int) {
	for _, n := range nodes {
		o := history.Observation{Node: n, Stage: stage, Began: s.pass(blur / 10), Ended: s.pass(blur / 10), Pages: 1, Routed: s.hidesNodes() && !s.isSharded()}
		sources := setOf(n)
		if o.Routed {
			if sources = setOf(s.running()...); stage == history.DuringPoll || stage == history.AtFirst {
				sources = setOf(pick(s, s.running()...))
			}
		}
		switch {
		case s.Family == history.Queues:
			return
		case s.NeedsPeers && !s.canWork():
			o.Error = "no quorum"
		case s.Family == history.Transactions:
			o.Rows = s.listLists(sources)
		default:
			o.Rows = s.listRows(sources)
		}
		s.h.Observations = append(s.h.Observations, o)
	}
}
