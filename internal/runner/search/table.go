package search

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/internal/metrics/profile"
)

// priority orders the first tries. A target has it until a fault has had an effect there.
type priority int

const (
	inDepth   priority = iota
	early              // one of the first tries of another activity
	everyday           // on a role or a link
	profiling          // it finds further targets, or is a long wait that must end early
	promised           // the verdict needs it
	swept              // see sweep
)

// maxMisses is the number of tries without an effect after which a target loses its priority.
const maxMisses = 2

// setup holds the settings that all moves of a cycle share.
type setup struct {
	workload string // empty for a drawn one
	nodes    int    // 0 for the size of the campaign
	burst    int    // 0 for a drawn one
	isSilent bool   // only a timeout ends its faults
	class    int    // of its requests; rare ones would slow a chain down, and keep its reproducer from having its full effect

	observes       profile.Subject
	isAlone        bool // the cycle has one move
	isSolo         bool // one operation runs at a time
	hasLargeValues bool
	ownsCluster    bool // the cluster has one cycle
}

// target is a fault at one place during one kind of work, such as a kill at a rename during catch-up.
type target struct {
	name  string   // empty if results do not list it
	kinds []string // of its fault, as in metrics.KindsIn
	aim   sweepAim // zero unless one operation runs alone
	setup
	write     func(*move)
	round     sharedRound
	priority  priority
	isOnce    bool          // it is not tried in depth
	needsPass bool          // a cycle that fails counts as a miss
	isDrawn   bool          // its tries differ too much to repeat each other
	rank      int           // among its neighbours; the lowest comes first
	needs     time.Duration // of the remaining time

	path    []*branch // from its activity to its own leaf
	tries   int       // including the pending ones
	pending int
	hits    int
}

func (t *target) activity() *branch { return t.path[0] }

func (t *target) leaf() *branch { return t.path[len(t.path)-1] }

// names returns those under which results count a try.
func (t *target) names() (all []string) {
	if t.name != "" {
		all = append(all, t.name)
	}
	if t.isSilent {
		all = append(all, profile.Silence)
	}
	return all
}

func (t *target) urgency() priority {
	limit := maxMisses
	if t.needsPass {
		limit = maxCalmTries
	}
	if t.hits > 0 || t.pending > 0 || t.tries >= limit {
		return inDepth
	}
	return t.priority
}

// hasOnlyMissed reports whether tries have ended, and none had an effect.
func (t *target) hasOnlyMissed() bool { return t.hits == 0 && t.tries > t.pending }

// charge adds time to the target and to all branches above it.
func (t *target) charge(cost time.Duration) {
	for _, b := range t.path {
		b.spent += cost
	}
}

// branch is a group of targets. Its children divide its time by their shares, however many targets each has.
type branch struct {
	name     string
	children []*branch
	target   *target // of a leaf
	spent    time.Duration
	saving   float64 // the part of its estimate that the last cycle did not need, as when callers give up early
	lot      float64 // orders children with equal times

	share float64 // 0 stands for 1
}

// progress is equal among neighbours that have had their shares. It counts a next second, so that a large share also has the first turn.
func (b *branch) progress() float64 { return b.progressAfter(0) }

func (b *branch) progressAfter(cost time.Duration) float64 {
	return float64(b.spent+cost+time.Second) / cmp.Or(b.share, 1)
}

// choose returns the accepted target that is furthest behind, or nil.
func (b *branch) choose(accepts func(*target) bool) *target {
	if b.target != nil && accepts(b.target) {
		return b.target
	}
	slices.SortFunc(b.children, func(x, y *branch) int {
		return cmp.Or(cmp.Compare(x.progress(), y.progress()), cmp.Compare(x.lot, y.lot))
	})
	for _, child := range b.children {
		if t := child.choose(accepts); t != nil {
			return t
		}
	}
	return nil
}

// table holds all targets of a campaign, as a tree.
type table struct {
	random     *rand.Rand
	shares     map[string]float64 // by activity
	root       branch
	promises   []*target // in the order in which they are tried
	byName     map[string]*target
	unreported []string

	// price returns the time that a try costs at least. It is nil unless the service is a measured application.
	price func(*target) time.Duration
}

// add puts a target below some branches, of which the first is its activity.
func (tb *table) add(t target, branches ...string) *target {
	parent := &tb.root
	for _, name := range branches {
		i := slices.IndexFunc(parent.children, func(b *branch) bool { return b.name == name && b.target == nil })
		if i < 0 {
			i = len(parent.children)
			parent.children = append(parent.children, &branch{name: name, lot: tb.random.Float64()})
		}
		parent = parent.children[i]
		t.path = append(t.path, parent)
	}
	t.activity().share = tb.shares[branches[0]]
	leaf := &branch{target: &t, lot: float64(t.rank) + tb.random.Float64()}
	parent.children = append(parent.children, leaf)
	t.path = append(t.path, leaf)
	if t.priority == promised {
		tb.promises = append(tb.promises, &t)
	}
	for _, name := range t.names() {
		if tb.byName[name] == nil {
			tb.byName[name] = &t
			tb.unreported = append(tb.unreported, name)
		}
	}
	return &t
}

// awaits reports whether a target of at least some priority awaits its first try, and needs no long remaining time.
func (tb *table) awaits(least priority) bool {
	return tb.root.choose(func(t *target) bool { return t.urgency() >= least && t.needs == 0 }) != nil
}

// next returns the accepted target with the highest priority, or nil.
func (tb *table) next(accepts func(*target) bool) *target {
	if t := tb.root.choose(func(t *target) bool { return t.urgency() == swept && accepts(t) }); t != nil {
		return t
	}
	for _, t := range tb.promises {
		if t.urgency() == promised && accepts(t) {
			return t
		}
	}
	// A missing timeout takes over a minute to prove, so silent faults begin before cheaper ones.
	if t := tb.root.choose(func(t *target) bool { return t.isSilent && t.urgency() == profiling && accepts(t) }); t != nil {
		return t
	}
	levels := []priority{profiling, everyday, early}
	if tb.price != nil { // the cost orders all first tries
		levels = []priority{early}
	}
	for _, least := range levels {
		if t := tb.choose(func(t *target) bool { return t.urgency() >= least && accepts(t) }); t != nil {
			return t
		}
	}
	return tb.choose(func(t *target) bool { return !t.isOnce && accepts(t) })
}

// costsMore reports whether a target must wait for a turn of its own, and not join the chain of a cheaper one.
func (tb *table) costsMore(t, other *target) bool {
	return tb.price != nil && tb.price(t) > tb.price(other)+time.Second
}

// choose returns a target of the activity that would be furthest behind even after its try, as in weighted fair queueing.
//
// Suppose that a restart takes 8 s, and a reset of connections no time. With equal shares, the faults on links then get 8 s before the
// first kill. A search that ends early has spent its time on the cheap faults.
func (tb *table) choose(accepts func(*target) bool) (best *target) {
	if tb.price == nil {
		return tb.root.choose(accepts)
	}
	least := math.Inf(1)
	for _, activity := range tb.root.children {
		t := activity.choose(accepts)
		if t == nil {
			continue
		}
		if after := activity.progressAfter(tb.price(t)) + activity.lot; after < least {
			best = t
			least = after
		}
	}
	return best
}
