package simservice

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// request is an operation at the moment of its effect.
type request struct {
	entry
	server    int  // the node that really gets it
	isBlocked bool // by a defect
}

// request sends the next request of the workload.
func (s *simulation) request(isWrite, isProbe bool) {
	kind := history.Write
	if !isWrite {
		kind = pick(s, history.Write, history.Write, history.Read, history.Read, history.Delete)
	}
	s.send(s.begin(kind, isProbe))
}

// begin chooses the client and the node. Probes go to all nodes, also to those that do not lead.
func (s *simulation) begin(kind history.OpKind, isProbe bool) *request {
	if kind == history.Delete && s.Family != history.Rows {
		kind = history.Write
	}
	index := len(s.h.Operations)
	r := &request{entry: entry{Operation: history.Operation{Index: index, Process: index % clients, Kind: kind, Probe: isProbe}}}
	r.Invoked = max(s.pass(tick)-s.upTo(jitter), s.stageBegan, s.idleFrom[r.Process])
	r.Sent, r.Returned = r.Invoked, s.now+s.upTo(jitter)
	s.idleFrom[r.Process] = r.Returned
	able := slices.DeleteFunc(s.responsive(), func(n int) bool { return len(s.reachable(n)) < s.Copies })
	if len(able) > 0 && !slices.Contains(able, s.leader) && (s.bug != acksAlone || s.nodes[s.leader].isDown) {
		s.leader = pick(s, able...)
	}
	if r.Node = s.IntN(s.Nodes); kind != history.Read {
		s.turn++
		r.Node = s.turn % s.Nodes
	}
	switch r.server = r.Node; {
	case s.HasLeader && (kind != history.Read || s.LeaderReads) && (s.HasDriver || !isProbe && kind != history.Read):
		r.server = s.leader
	case s.HasDriver && len(able) > 0:
		r.server = pick(s, able...)
	}
	if r.Routed = s.hidesNodes(); !r.Routed {
		r.Node = r.server
	}
	return r
}

func (s *simulation) send(r *request) {
	if r.Outcome = history.OK; !s.serves(r) {
		if r.Outcome = history.Refused; r.Kind != history.Read && (r.isBlocked || s.oneIn(4) || r.Index == 0) {
			r.Outcome = history.Unknown
		}
	}
	switch s.Family {
	case history.Transactions:
		s.transact(r)
	case history.Queues:
		s.useQueue(r)
	default:
		s.useRow(r)
	}
	switch {
	case r.Kind == history.Read:
	case r.Outcome == history.OK:
		s.store(&r.entry, r.server, s.Copies)
	case r.Outcome == history.Unknown && !r.isBlocked && s.oneIn(2):
		s.delayed = append(s.delayed, &r.entry)
	}
	if r.Outcome == history.OK && len(s.delayed) > 0 && len(s.reachable(r.server)) >= s.Copies && s.oneIn(4) {
		s.store(s.delayed[0], r.server, s.Copies)
		s.delayed = s.delayed[1:]
	}
	s.h.Operations = append(s.h.Operations, r.Operation)
}

// serves refuses what the service cannot do, and much of what it need not.
func (s *simulation) serves(r *request) bool {
	n, isChange := &s.nodes[r.server], r.Kind != history.Read || s.Family == history.Queues
	switch {
	case r.isBlocked || n.isDown || n.isStopped || s.HasLeader && r.server != s.leader && (r.Kind != history.Read || s.LeaderReads):
		return false
	case isChange && len(s.reachable(r.server)) < s.Copies:
		return s.acknowledgesAlone(r)
	case s.refusals > 0 || s.now < s.busyUntil || !s.canWork() && len(s.h.Exits)%2 == 0:
		return false
	case r.Kind != history.Read && s.FailsEach > 0:
		n.served++
		return r.Index > 0 && n.served%s.FailsEach != 0
	}
	return true
}

// acknowledgesAlone answers at once, so that no fault ends during the request. A node that starts may store more than it does here.
func (s *simulation) acknowledgesAlone(r *request) bool {
	isUnproven := func(e history.Exit) bool {
		return s.nodes[e.Node].isDown && !slices.ContainsFunc(s.h.FaultWindows, func(w history.FaultWindow) bool {
			return w.Killed && w.InjectStarted <= e.At && e.At <= w.ActiveFrom
		})
	}
	if s.bug != acksAlone || r.Kind == history.Read || slices.ContainsFunc(s.h.Exits, isUnproven) {
		return false
	}
	r.Invoked, r.Sent, r.Returned = s.now, s.now, s.now
	s.reveal(true)
	return true
}

// awaitService sends probes until the service has recovered, if it has to.
func (s *simulation) awaitService() {
	if !s.canWork() {
		return
	}
	for s.now < s.busyUntil && s.bug != staysUnavailable && s.bug != noFailover {
		s.request(true, true)
	}
	s.stayBroken()
	for i := range s.Nodes * (1 + 5*s.FailsEach) {
		if s.request(true, true); i%20 == 19 { // within the settle limit
			s.spread()
		}
	}
}

// stayBroken blocks requests for longer than the limit, while the harness keeps trying.
func (s *simulation) stayBroken() {
	target, kind, key, length := pick(s, s.running()...), history.Write, "", 2*limit
	counts, share := map[int]int{}, pick(s, 2, 3, 4)
	blocks := func(*request) bool { return false }
	switch s.bug {
	case staysUnavailable, noFailover, relapses:
		if s.bug == noFailover && len(s.killed()) == 0 {
			return
		}
		first := len(s.h.Operations)
		blocks = func(r *request) bool { return s.bug != relapses || r.Index >= first+s.Nodes }
	case nodeRefuses:
		blocks = func(r *request) bool { return r.server == target }
	case locksShard:
		length += tick * 7 * time.Duration(share*s.Nodes)
		blocks = func(r *request) bool { counts[r.Node]++; return counts[r.Node]%share == 0 }
	case locksKey:
		key = "k0"
	case refusesReads, refusesDequeues:
		kind = history.Read
	case refusesDeletes:
		if kind = history.Delete; !slices.ContainsFunc(s.log, func(e *entry) bool { return e.Kind == kind && e.Outcome == history.OK }) {
			return
		}
	default:
		return
	}
	wait := history.LivenessWait{Operation: kind.String(), Key: key, Node: target, From: s.now}
	for until := s.now + length; s.now < until; {
		wait.Attempts = append(wait.Attempts, s.now)
		probe := s.begin(history.Write, true)
		probe.isBlocked = blocks(probe)
		if s.send(probe); kind == history.Write && key == "" {
			continue
		}
		if up := s.running(); s.bug == refusesDequeues {
			target = up[s.turn%len(up)]
		} else if s.HasLeader {
			target = s.leader
		}
		turn := s.turn
		stuck := s.begin(kind, true)
		s.turn, stuck.Node, stuck.Key, stuck.isBlocked = turn, target, key, true
		s.send(stuck)
	}
	// Only a liveness check shows a partial outage. The other histories are like those of releases without one.
	if isPartial := kind != history.Write || key != "" || s.bug == locksShard; isPartial {
		wait.Until = s.now
		s.h.Liveness = append(s.h.Liveness, history.LivenessCheck{Began: wait.From, Ended: s.now, Waits: []history.LivenessWait{wait}})
	}
	s.reveal(true)
}
