package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// All times keep their distance from the recovery limit, so that the right verdict is never in doubt.
const (
	recoveryLimit    = 1500 * time.Millisecond
	harmlessDelay    = 200 * time.Millisecond
	clearOutage      = 2 * recoveryLimit
	longFault        = clearOutage + time.Second // leaves time to detect it
	shortFault       = 1300 * time.Millisecond
	sessionTimeout   = 800 * time.Millisecond // a short fault exceeds it, and a busy host does not
	heartbeatTimeout = 300 * time.Millisecond
	callTimeout      = 700 * time.Millisecond
	tick             = 100 * time.Millisecond
	forever          = time.Hour
)

type kind string

const (
	store       kind = "store"
	queue       kind = "queue"
	application kind = "application"
)

type topology string

const (
	single     topology = "single"
	replicated topology = "replicated"
	tiered     topology = "tiered"
)

type role string

const (
	replica  role = "replica"
	frontEnd role = "web"
	database role = "db"
	cache    role = "cache"
	worker   role = "worker"
)

func (r role) serves() bool    { return r == replica || r == frontEnd }
func (r role) holdsData() bool { return r == replica || r == database }

// shape is a service, its promises, and the campaign that tests it.
type shape struct {
	seed            int
	kind            kind
	topology        topology
	roles           []role // by node; those that serve come first
	hasLeader       bool   // only the leader accepts changes; it is node 0 whenever that is connected
	hasFailover     bool   // otherwise no change is accepted while a peer is away
	isSynced        bool
	isCacheOptional bool     // otherwise nothing is served while the cache is away
	hasInvariants   bool     // one of them reads the orders back
	jobs            jobCheck // empty unless an application has a worker
	workload        string
	fault           fault
	link            link    // empty without a second round
	restarted       role    // in that round
	defect          *defect // nil in a correct service
	habits          []habit
	mistake         mistake // of the description; empty for none
}

// draw returns the shape of a seed. Defects take turns, as do the habits of correct services and the mistakes of their descriptions,
// so that a range of seeds has them all.
func draw(seed int) shape {
	const group, correct = 5, 2 // two seeds in five have no defect
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	place := seed % group
	if place < correct {
		turn := (seed/group*correct + place) % (len(habits()) + len(mistakes()))
		if turn < len(habits()) {
			return withChain(random, drawUntil(seed, random, func(s shape) bool { return s.has(habits()[turn]) }))
		}
		wanted := mistakes()[turn-len(habits())]
		s := drawUntil(seed, random, wanted.fits)
		s.mistake = wanted
		return s
	}
	wanted := inTurn(defects(), seed/group*(group-correct)+place-correct)
	s := drawUntil(seed, random, wanted.fits)
	s.defect = &wanted
	return withChain(random, s)
}

func drawUntil(seed int, random *rand.Rand, fits func(shape) bool) shape {
	for {
		s := drawService(random)
		s.seed = seed
		s.fault = drawFault(random, s)
		for _, h := range habits() {
			if h.fits(s) && random.IntN(4) == 0 {
				s.habits = append(s.habits, h)
			}
		}
		if fits(s) {
			return s
		}
	}
}

func drawService(random *rand.Rand) shape {
	s := shape{kind: pick(random, store, store, queue, application), isSynced: pick(random, true, false)}
	switch s.kind {
	case store:
		s.topology = pick(random, single, replicated, replicated, tiered)
		s.workload = pick(random, "inserts", "mixed")
	case queue:
		s.topology = pick(random, single, tiered, tiered)
		s.workload = "queue"
	case application:
		s.topology = tiered
		s.workload = "operations"
		s.hasInvariants = pick(random, true, false)
	}
	switch s.topology {
	case single:
		s.roles = []role{replica}
		return s
	case replicated:
		s.roles = []role{replica, replica, replica}
	case tiered:
		s.roles = append([]role{frontEnd, frontEnd, database}, pick(random, nil, []role{cache}, []role{worker})...)
		s.isCacheOptional = slices.Contains(s.roles, cache) && pick(random, true, true, false)
	}
	if s.kind == application && slices.Contains(s.roles, worker) {
		s.jobs = pick(random, eachJob, emptyBacklog)
	}
	s.hasLeader = s.kind != application && pick(random, true, false)
	s.hasFailover = pick(random, true, true, false)
	return s
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func inTurn[T any](choices []T, turn int) T { return choices[turn%len(choices)] }

func (s shape) has(h habit) bool { return slices.Contains(s.habits, h) }

func (s shape) String() string {
	name := "none"
	if s.defect != nil {
		name = s.defect.name
	}
	return fmt.Sprintf("%s %v, leader %t, failover %t, optional cache %t, defect %s, habits %v, mistake %q, workload %s, jobs %q, link %q: %s",
		s.kind, s.roles, s.hasLeader, s.hasFailover, s.isCacheOptional, name, s.habits, s.mistake, s.workload, s.jobs, s.link, s.rounds())
}
