package search

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
)

const (
	// requestWait is how long a first try waits for its request. It outlasts the usual pause of a second after an error.
	requestWait = 1200 * time.Millisecond
	// roundOverhead is the time of a round besides its operations.
	roundOverhead = 50 * time.Millisecond
	// quickRound bounds a round whose callers learn their outcomes at once.
	quickRound = 4 * time.Second
	// usualTimeout outlasts the timeouts that most applications choose.
	usualTimeout = 10 * time.Second
)

// The most requests that share a round.
const (
	quickSharers    = 16
	repeatedSharers = 6 // each needs a request for each slot of a pool
	slowSharers     = 4 // each takes a slot, and the other requests must go on
)

// requestSet turns the requests of profiles into targets.
type requestSet struct {
	service  *service
	isKnown  map[string]bool
	urgent   int
	hasFirst map[string]bool // see isFirst
}

// add adds the targets of each new request. It takes the requests by class, changes first, because only the first ones become urgent.
func (set *requestSet) add(seen []profile.Request) {
	s := set.service
	byClass := func(a, b profile.Request) int { return classOf(a) - classOf(b) }
	for _, request := range slices.SortedStableFunc(slices.Values(seen), byClass) {
		r, isTarget := s.canonicalRequest(request)
		if !isTarget || set.isKnown[r.String()] || len(set.isKnown) == profile.MaxRequests {
			continue
		}
		set.isKnown[r.String()] = true
		p := requestPlace{Request: r, rank: classOf(r)}
		p.isFirst = set.isFirst(r) && classOf(r) != rarities
		isUrgentChange := classOf(r) == changes && set.urgent < s.tuning.UrgentRequests
		p.isUrgent = p.isFirst || isUrgentChange
		if p.isUrgent {
			set.urgent++
		}
		p.addQuick(s)
		p.addErrors(s)
		p.addSlow(s)
		p.addCaller(s)
		p.addLastingFailure(s)
	}
}

// canonicalRequest returns a request with the names of roles that the table uses, and reports whether it gets targets. The requests of
// trusted roles get none. Neither do those between replicas, which the faults on their links cover.
func (s *service) canonicalRequest(r profile.Request) (_ profile.Request, isTarget bool) {
	r.From = s.cluster.canonical(r.From)
	r.To = s.cluster.canonical(r.To)
	return r, r.From != r.To && !s.cluster.isTrusted(r.From)
}

// isFirst reports whether it is called for the first time with this link and class. A profile lists the most frequent request first.
func (set *requestSet) isFirst(r profile.Request) bool {
	key := fmt.Sprint(r.Link(), classOf(r))
	had := set.hasFirst[key]
	set.hasFirst[key] = true
	return !had
}

// The classes of requests, in the order of their tries.
const (
	changes = iota
	reads
	handshakes
	rarities // of timers, errors and starts, for which a fault may wait in vain
)

// leastUsualCount is the count below which a request is rare. It is more than the nodes of a role send while they start.
const leastUsualCount = 4

func classOf(r profile.Request) int {
	switch {
	case r.IsHandshake:
		return handshakes
	case r.Count < leastUsualCount:
		return rarities
	case r.IsRead:
		return reads
	}
	return changes
}

// requestPlace is a request with its standing among the others.
type requestPlace struct {
	profile.Request
	rank     int  // its class; see classOf
	isFirst  bool // it is the first of its class on its link, and not rare
	isUrgent bool // its targets get a higher priority
}

// target returns the target of a tactic, without a priority. Handshakes have chains of their own, because they need new connections.
func (p requestPlace) target(s *service, t *tactic, suffix string, write func(*move, fault.Fault)) target {
	one := t.at("", write)
	outcome := t.nameWithout("request") + suffix
	one.name = fmt.Sprintf("%s%v: %s", profile.RequestPrefix, p.Request, outcome)
	one.workload = s.generalWorkload()
	one.rank = p.rank
	one.round.name = outcome
	if p.rank > reads {
		one.class = p.rank
	}
	return one
}

// tactics returns the tactics for some types of target. For a one-way request, it leaves out those that act on the response.
func (p requestPlace) tactics(s *service, types ...fault.TargetType) []*tactic {
	return slices.DeleteFunc(slices.Clone(s.tacticsFor(types...)), func(t *tactic) bool {
		return p.IsOneWay && slices.ContainsFunc(t.variants[0].Spec.Params, func(param fault.Param) bool { return param.Name == "response" })
	})
}

// quickTypes returns the types of target whose outcomes the caller learns at once, and which cost one connection each.
func (p requestPlace) quickTypes() []fault.TargetType {
	if p.Protocol == profile.HTTP {
		return []fault.TargetType{fault.OnRequest, fault.OnHTTPRequest}
	}
	return []fault.TargetType{fault.OnRequest}
}

// addQuick adds two targets under load for each quick outcome. One hits the request a few times, the other often enough to empty a
// pool of connections.
func (p requestPlace) addQuick(s *service) {
	for _, t := range p.tactics(s, p.quickTypes()...) {
		once := p.target(s, t, "", func(m *move, f fault.Fault) {
			p.hitQuickly(m, f, 1+m.target.hits%3)
		})
		once.burst = s.tuning.RequestBurst
		once.round.capacity = quickSharers
		often := p.target(s, t, ", repeatedly", func(m *move, _ fault.Fault) {
			otherVariant := t.variants[(m.target.tries+1)%len(t.variants)]
			p.hitQuickly(m, otherVariant, p.poolSlots(m))
		})
		often.burst = s.limitBurst(s.tuning.RepeatedBurst)
		often.round.capacity = repeatedSharers
		once.priority = early
		if p.isUrgent {
			once.priority = s.priorityOfRequests()
			often.priority = early
		}
		s.table.add(once, atRequests, p.Link())
		s.table.add(often, emptyingPools, p.Link())
	}
}

// addSlow adds the outcomes for which a caller must wait. A round stalls only one role, so that the others can act on the delay.
func (p requestPlace) addSlow(s *service) {
	limit := func(m *move) time.Duration {
		if m.target.isSilent && m.target.hits == 0 { // the connection stays dead after the fault
			return quickRound
		}
		return s.outlasting(usualTimeout << min(m.target.hits, 2))
	}
	for _, t := range p.tactics(s, fault.OnSlowRequest) {
		once := p.target(s, t, "", func(m *move, f fault.Fault) {
			m.expected = min(delayOf(f), limit(m))
			p.hit(m, f, 1, limit(m))
		})
		if p.rank == changes && delayOf(t.variants[0]) > 0 { // it is over sooner than a wait for the caller's timeout
			once.rank--
		}
		once.round.name += p.From
		once.round.capacity = slowSharers
		often := p.target(s, t, ", repeatedly", func(m *move, f fault.Fault) { p.hit(m, f, p.poolSlots(m), limit(m)) })
		often.rank += rarities + 1
		once.burst = s.tuning.RequestBurst
		often.burst = s.tuning.RequestBurst
		activity := delayingRequests
		if once.isSilent {
			activity = silencingRequests
		}
		if p.isFirst {
			often.priority = s.priorityOfWaits()
		}
		once.priority = p.priorityOfSlow(s, once.isSilent)
		if once.isSilent && once.priority == profiling {
			often.priority = profiling
		}
		s.table.add(once, activity, p.Link())
		s.table.add(often, activity, p.Link())
	}
}

// delayOf returns the time after which a fault lets its request go on, or 0 if it has none.
func delayOf(f fault.Fault) time.Duration {
	delay, _ := time.ParseDuration(f.Param("delay"))
	return delay
}

// priorityOfSlow returns the priority of a slow or silent outcome. If more clusters can run meanwhile, the first change of each link
// is as urgent as the everyday faults. Its silence comes even earlier, because a missing timeout takes over a minute to prove.
func (p requestPlace) priorityOfSlow(s *service, isSilent bool) priority {
	switch {
	case !p.isUrgent:
		return inDepth
	case s.Elastic && p.isFirst && isSilent && p.rank != reads && s.speed.setUp < profile.SlowStart:
		return profiling
	case s.Elastic && p.isFirst && p.rank == changes:
		return everyday
	case isSilent && !p.isFirst:
		return s.priorityOfWaits()
	}
	return early
}

// poolSlots returns how many requests a fault must hit to empty the pools of all callers. The number doubles with each of the first
// three hits, in case the pools are larger.
func (p requestPlace) poolSlots(m *move) int {
	return len(m.cluster.members(p.From)) * m.tuning.PoolSize << min(m.target.hits, 3)
}

// params returns the parameters that aim a fault at the request. After an odd number of hits, the fault skips the first few matching
// requests. One name may stand for several steps of an operation, and a retry may succeed in between.
func (p requestPlace) params(m *move) params {
	nth := 1
	if m.target.hits%2 == 1 && !p.IsHandshake {
		nth = 2 + m.random.IntN(m.tuning.CallsPerUpdate)
	}
	return params{"request": p.Name, "peers": m.cluster.selector(p.To), "nth": nth, "wait": waitFor(m.target)}
}

// waitFor returns how long a fault waits for its request. The time doubles with each of the first three misses, because a timer may
// send the request.
func waitFor(t *target) time.Duration { return requestWait << min(t.tries-t.pending-t.hits, 3) }

// hitQuickly is hit for an outcome that the caller learns at once. The round is over soon, unless its request is rare.
func (p requestPlace) hitQuickly(m *move, f fault.Fault, count int) {
	m.expected = requestWait
	if p.rank != rarities {
		m.expected = roundOverhead + time.Duration(count)*m.speed.latency
	}
	p.hit(m, f, count, quickRound)
}

func (p requestPlace) hit(m *move, f fault.Fault, count int, limit time.Duration) {
	f = m.with(m.aimed(f, m.cluster.selector(p.From)), p.params(m))
	f = m.with(f, params{"direction": "out", "count": count, "reconnect": p.IsHandshake})
	m.put(m.lasting(f, max(limit, waitFor(m.target))), 0)
}
