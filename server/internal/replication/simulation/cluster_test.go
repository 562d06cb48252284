//go:build integration

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/server/internal/replication"
)

// Config describes a cluster.
type Config struct {
	Seed   uint64 // of everything that happens by chance
	Nodes  int
	Writes int // copies of an acknowledged write
	// KeepDeleted is how long nodes keep traces of deleted items.
	KeepDeleted time.Duration
	// CompareEach is the pause between two comparisons that have no other reason. By default, a history ends before the first one.
	CompareEach time.Duration
}

func (c Config) hasMajority() bool { return 2*c.Writes > c.Nodes }

// epochStart is the wall clock at the start of a history. It fits the times of FormatTime.
const epochStart = int64(1_800_000_000_000_000_000)

const (
	requestTimeout = 150 * time.Millisecond
	tickEach       = 10 * time.Millisecond
	longestDelay   = 300 * time.Millisecond // of a transaction
	answerTime     = 2*requestTimeout + 5*longestDelay
)

// cluster runs nodes in simulated time. All events happen in one goroutine, in an order that the seed determines.
type cluster struct {
	Config
	random    *rand.Rand
	now       int64 // nanoseconds since the start
	events    eventQueue
	nodes     []*node
	links     []*link
	requests  []*request
	open      int                 // requests without an outcome
	ids       [len(titles)]string // of the memories with these titles, as the latest answers have them
	stuck     []*request          // that no node answered
	needless  []*request          // that were refused without a reason
	failed    bool                // a disk failed to commit
	losses    []int64             // times when disks lost synced changes
	unnoticed []int64             // those of them after which no node can know that copies are missing
	views     []view
	withdrawn map[int64]bool // times of changes
	trace     tracer
}

// newCluster starts a cluster. The twins of its disks are usually nil.
func newCluster(c Config, twins []*twin) *cluster {
	s := &cluster{Config: c, withdrawn: map[int64]bool{}, random: rand.New(rand.NewPCG(c.Seed, 1))}
	for i := range c.Nodes {
		n := &node{cluster: s, index: i}
		n.disk.node = n
		if twins != nil {
			n.disk.twin = twins[i]
		}
		s.nodes = append(s.nodes, n)
	}
	for _, n := range s.nodes {
		n.start()
	}
	return s
}

// after schedules a function. A jitter of up to its half keeps events of one time in a random order.
func (c *cluster) after(d time.Duration, do func()) {
	d += time.Duration(c.random.Int64N(int64(d)/2 + 1000))
	c.events.push(event{at: c.now + int64(d), do: do})
}

// upTo returns a random duration.
func (c *cluster) upTo(limit time.Duration) time.Duration {
	if limit == 0 {
		return 0
	}
	return time.Duration(c.random.Int64N(int64(limit)))
}

func (c *cluster) runUntil(at int64) {
	for len(c.events) > 0 && c.events[0].at <= at {
		e := c.events.pop()
		c.now = e.at
		e.do()
	}
	c.now = max(c.now, at)
}

// node is one process and its disk.
type node struct {
	cluster *cluster
	index   int
	disk    disk
	core    *replication.Node // nil while the node is down
	run     int               // counts starts

	pausedUntil int64
	held        []func() // events during a pause
	ahead       int64    // of the wall clock
	latest      int64    // time of the latest change
	slow        time.Duration
	busy        time.Duration // by how much its transactions are delayed at most
	isolated    bool
	deaf        []int // nodes from which no message arrives
	rejected    []string
	synced      int64 // when the last sync under way ends
	lostAt      int64 // when its disk last lost synced changes
}

func (n *node) time() replication.Time {
	return replication.Time{Elapsed: time.Duration(n.cluster.now), Wall: epochStart + n.cluster.now + n.ahead}
}

// timestamp returns the time of a client's change from a hybrid logical clock. Until a node has reached most others since its
// start, it cannot correct its own clock.
func (n *node) timestamp(r *request) int64 {
	now, reliable := n.core.ClusterTime(n.time())
	r.clockError = max(r.clockError, int64(clockError))
	if !reliable {
		r.clockError = max(r.clockError, n.ahead)
	}
	after := max(n.latest, now-1)
	if n.latest = after&^1023 | int64(2*n.index); n.latest <= after { // as memory.Clock
		n.latest += 1024
	}
	r.times = append(r.times, n.latest)
	return n.latest
}

func (n *node) start() {
	n.run++
	s, _ := n.disk.Start(n.cluster.random.Uint64())
	n.latest = max(n.latest, s.Clock)
	n.note(n.disk.image.items)
	n.core = replication.New(replication.Options{
		Peers: n.cluster.Nodes - 1, Writes: n.cluster.Writes, Timeout: requestTimeout, Validate: n.validate,
		Tuning: replication.Tuning{
			PageSize: 4, Window: 5000, Tail: 8, MergeDelay: 3 * time.Millisecond, Ping: 20 * time.Millisecond, Silence: 60 * time.Millisecond, CompareEach: cmp.Or(n.cluster.CompareEach, time.Hour),
			KeepDeleted: n.cluster.KeepDeleted,
		},
	}, s)
	n.carryOut()
	for peer := range n.cluster.Nodes - 1 {
		n.dial(peer)
	}
	n.tick(n.run)
}

// when schedules a function that runs only if the node has not restarted since. A paused node runs it later.
func (n *node) when(d time.Duration, do func()) {
	run := n.run
	n.cluster.after(d, func() { n.do(run, do) })
}

func (n *node) do(run int, do func()) {
	switch {
	case n.core == nil || n.run != run:
	case n.cluster.now < n.pausedUntil:
		n.held = append(n.held, func() { n.do(run, do) })
	default:
		do()
	}
}

func (n *node) pause(d time.Duration) {
	n.pausedUntil = n.cluster.now + int64(d)
	n.cluster.events.push(event{at: n.pausedUntil, do: func() {
		held := n.held
		n.held = nil
		for _, do := range held {
			do()
		}
	}})
}

func (n *node) tick(run int) {
	n.core.Tick(n.time())
	n.carryOut()
	n.when(tickEach, func() { n.tick(run) })
}

// carryOut does what the node's core asks for.
func (n *node) carryOut() {
	for {
		out := n.core.Output()
		for _, m := range out.Messages {
			n.cluster.send(n, m)
		}
		for _, c := range out.Close {
			n.cluster.link(c).close(n)
		}
		for _, t := range out.Tasks {
			n.when(10*time.Microsecond+n.cluster.upTo(n.busy), func() {
				done := t(&n.disk)
				n.sync(func() { n.core.Finished(n.time(), done) })
			})
		}
		if len(out.Decisions) == 0 {
			return
		}
		for _, d := range out.Decisions {
			n.decided(d)
		}
	}
}

// prepared is called by the disk within a transaction.
func (n *node) prepared(changes []replication.Change) {
	if n.cluster.trace.messages {
		for _, c := range changes {
			n.cluster.log("%d stores %s for write %d", n.index, describe(c.Item), c.Write)
		}
	}
	n.core.Prepared(n.time(), changes)
}

// sync makes all transactions so far durable, and then calls a function.
func (n *node) sync(then func()) {
	commit, last := n.disk.commits, n.disk.image.last
	d := time.Duration(50+n.cluster.random.IntN(400)) * time.Microsecond
	n.synced = max(n.synced, n.cluster.now+int64(d))
	run := n.run
	n.cluster.events.push(event{at: n.synced, do: func() {
		if n.run == run && n.core != nil {
			n.disk.synced(commit) // also while the process is paused
		}
		n.do(run, func() {
			n.core.Committed(n.time(), last)
			then()
			n.carryOut()
		})
	}})
	n.carryOut()
}

// stop ends the process and loses what is not synced.
func (n *node) stop() {
	if n.core == nil {
		return
	}
	n.core, n.held, n.pausedUntil, n.synced = nil, nil, 0, 0
	n.disk.crash()
	for _, l := range slices.Clone(n.cluster.links) {
		if l.ends[0].node == n || l.ends[1].node == n {
			l.close(n)
		}
	}
	for _, r := range n.cluster.requests {
		if r.Node%n.cluster.Nodes == n.index && r.outcome == pending {
			n.cluster.finish(r, unknown)
		}
	}
}
