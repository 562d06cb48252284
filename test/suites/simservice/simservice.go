// Package simservice simulates replicated services under overlapping faults, to test the verdict. It knows the truth about each
// history that it writes, and it uses only the types of package history, none of its rules.
package simservice

import (
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Cycle is a history and the truth about it.
type Cycle struct {
	History *history.History
	Design  Design
	Defect  Defect // empty for a correct service

	IsVisible  bool // the history proves the defect
	LostLeader bool // a node was killed that others had to replace
	WasBehind  bool // a node was away, or lacked a change when it returned
}

// Design holds the choices of a service's authors.
type Design struct {
	history.Guarantees
	Family             string
	Nodes, Copies      int
	Replicas           int // the owners of a key if the rows are sharded, or 0
	Partitions, Groups int // of a queue that is a log, or 0

	HasLeader      bool
	RelaysReads    bool // reads of one key show the state of the whole service
	LeaderReads    bool // only the leader answers them
	HasDriver      bool // which chooses the node
	NamesResponder bool
	HasVersions    bool // they count the writes of a row since its last delete
	NeedsPeers     bool // to become ready
	FailsEach      int  // a node fails one of so many changes, also without faults; 0 for none
	IsStarved      bool // its host
}

// Generate returns the cycle of a seed. Two of three services have a defect.
func Generate(seed uint64) Cycle { return newSimulation(seed).run(false) }

// Extend returns the same cycle with one more round, whose faults excuse as much as possible. The defect is inactive in that round.
func Extend(seed uint64) Cycle { return newSimulation(seed).run(true) }

const (
	tick    = 10 * time.Millisecond // between two requests
	jitter  = 14 * time.Millisecond // the longest time between the effect of a request and its beginning or end
	limit   = 300 * time.Millisecond
	clients = 4
)

type simulation struct {
	Cycle
	Design
	*rand.Rand
	h   *history.History
	bug Defect // empty while it is inactive
	now time.Duration

	nodes     []node
	leader    int
	log       []*entry
	delayed   []*entry // of requests without a response; they may still take effect
	active    []func() (hasEnded bool)
	refusals  int           // active faults under which the service refuses everything
	busyUntil time.Duration // it refuses everything until then, as in an election
	hasMissed bool          // a node that runs may have missed changes

	stageBegan time.Duration
	idleFrom   [clients]time.Duration
	turn       int // selects the node of the next change
	rows       rowState
	queue      queueState
	aborted    []history.Step
}

func newSimulation(seed uint64) *simulation {
	s := &simulation{Rand: rand.New(rand.NewPCG(seed, 42)), now: tick}
	suits := func(Design) bool { return true }
	all, draw := defects(), s.drawDesign
	if seed >= FirstLog {
		all, draw = logDefects(), func() Design { return s.partitioned(s.drawDesign()) }
	} else if seed >= FirstSharded {
		all = slices.DeleteFunc(all, func(d defect) bool { return !slices.Contains(ShardedDefects(), d.name) })
		draw = func() Design { return s.shard(s.drawDesign()) }
	}
	if seed%3 != 0 {
		d := all[seed/3%uint64(len(all))]
		s.Defect, s.bug, suits = d.name, d.name, d.suits
	}
	for s.Design = draw(); !suits(s.Design); {
		s.Design = draw()
	}
	s.h = &history.History{Namespace: "sim", Expectations: history.Expectations{
		Nodes: s.Nodes, Quorum: s.Copies, Workload: "mixed", Family: s.Family, Guarantees: s.Guarantees, Routed: s.HasDriver,
		Threshold: 1, SettleLimit: 3 * limit, MaxRecovery: limit, ProbeRate: 20, Isolation: history.StrictSerializable, Sharded: s.isSharded(),
	}}
	s.History, s.Cycle.Design, s.nodes = s.h, s.Design, make([]node, s.Nodes)
	s.rows = rowState{last: map[string]*entry{}, busyUntil: map[string]time.Duration{}}
	if s.leader = s.IntN(s.Nodes); !s.HasLeader {
		s.h.Writers = s.running()
	}
	return s
}

func (s *simulation) drawDesign() Design {
	d := Design{
		Family: pick(s, history.Rows, history.Rows, history.Transactions, history.Queues), Nodes: pick(s, 1, 2, 3, 3, 3, 5),
		HasLeader: s.oneIn(2), RelaysReads: s.oneIn(3), HasDriver: s.oneIn(4), NamesResponder: s.oneIn(2), NeedsPeers: s.oneIn(3),
	}
	d.Copies, d.LeaderReads = pick(s, 1, d.Nodes/2+1, d.Nodes/2+1, d.Nodes), d.HasLeader && d.RelaysReads && s.oneIn(2)
	d.Guarantees = history.Guarantees{
		Durable: true, Bounded: true, CatchesUp: !s.oneIn(4), Unsynced: s.oneIn(3), ManualFailover: s.oneIn(2), StaleReads: s.oneIn(3),
		Linearizable: d.RelaysReads && s.oneIn(2), ReadYourWrites: d.RelaysReads && s.oneIn(2), DetectsCorruption: s.oneIn(2),
		AtLeastOnce: true, ExactlyOnce: s.oneIn(2), Ordered: s.oneIn(2),
	}
	d.Convergent, d.HasVersions = d.CatchesUp || !s.oneIn(3), s.oneIn(2)
	if s.bug == "" {
		d.FailsEach, d.IsStarved = pick(s, 0, 0, 0, 3, 8), s.oneIn(10)
	}
	return d
}

func (s *simulation) oneIn(n int) bool { return s.IntN(n) == 0 }

func (s *simulation) upTo(d time.Duration) time.Duration {
	return 1 + time.Duration(s.Int64N(int64(d)))
}

// pass lets time go by, and returns the new time.
func (s *simulation) pass(d time.Duration) time.Duration {
	s.now += d
	return s.now
}

func pick[T any](s *simulation, choices ...T) T { return choices[s.IntN(len(choices))] }

// reveal records whether the defect has become visible. It is inactive from then on, so that one event must be enough.
func (s *simulation) reveal(isVisible bool) {
	if isVisible {
		s.IsVisible, s.bug = true, ""
	}
}
