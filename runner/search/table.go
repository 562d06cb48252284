package search

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/metrics/profile"
)

// priority orders the first tries of targets; the highest comes first. target.urgency says when a target loses its priority.
type priority int

const (
	inDepth    priority = iota // no priority: the target competes only by the time that its branch has had
	early                      // a first try that can wait for the everyday faults
	everyday                   // a common fault on a role, a link or a request
	profiling                  // the try finds further targets, or takes so long that it must begin early
	forVerdict                 // the verdict needs the try, as for the test of a guarantee
	swept                      // the try stands in for the sweep, where no operation can run alone
	lengthy                    // the try mostly waits, and so runs beside the sweep
)

// maxMisses is the number of tries without an effect after which a target loses its priority.
const maxMisses = 2

// setup holds the settings that all moves of a cycle share.
type setup struct {
	workload string // empty for a drawn one
	nodes    int    // 0 for the size of the campaign
	burst    int    // 0 for a drawn one
	isSilent bool   // only a timeout ends its faults
	class    int    // keeps handshakes and rare requests in chains of their own, since they would slow down the others; see classOf

	observes       profile.Subject
	isAlone        bool // the cycle has one move
	isSolo         bool // one operation runs at a time
	hasLargeValues bool
	ownsCluster    bool // the cluster has one cycle
}

// target is a fault at one place during one kind of work, such as a kill at a rename during catch-up.
type target struct {
	name   string   // empty if results do not list it
	covers string   // the name of another target, for which its try counts too; may be empty
	kinds  []string // of its fault, as in metrics.KindsIn
	setup
	write     func(*move) // adds the faults of one try to a move
	round     sharedRound
	priority  priority
	isOnce    bool          // it gets only its first tries, and none in depth
	needsPass bool          // a cycle that fails counts as a miss
	isDrawn   bool          // each try draws new parameters, so a later try costs no more than the first
	rank      int           // breaks a tie with the other targets of its branch; the lowest comes first
	needs     time.Duration // the least remaining time of the search with which a try may begin

	path    []*branch // from its activity to its own leaf
	tries   int       // including the pending ones
	pending int       // tries that are booked, and have no record yet
	hits    int       // tries whose fault had an effect

}

func (t *target) activity() *branch { return t.path[0] }

func (t *target) leaf() *branch { return t.path[len(t.path)-1] }

// names returns the names under which the results of a campaign count a try of the target.
func (t *target) names() (all []string) {
	if t.name != "" {
		all = append(all, t.name)
	}
	if t.covers != "" {
		all = append(all, t.covers)
	}
	if t.isSilent {
		all = append(all, profile.Silence)
	}
	return all
}

// urgency returns the priority that the target has now. It has none while a try is pending, after a hit, or after too many misses.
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
	// saving is the fraction by which the last cycle of the branch was shorter than estimated, as when callers give up early.
	// It shortens the planned times.
	saving float64
	lot    float64 // breaks a tie with its siblings; the lowest comes first

	share float64 // its weight among its siblings; 0 stands for 1
}

// progress returns the time that a branch has had, divided by its share. The sibling with the least progress has the next turn.
//
// It counts one extra second. Otherwise all branches would start at 0, and the one with the largest share might not be first.
func (b *branch) progress() float64 { return b.progressAfter(0) }

// progressAfter returns the progress that the branch would have after a further cost.
func (b *branch) progressAfter(cost time.Duration) float64 {
	return float64(max(0, b.spent)+cost+time.Second) / cmp.Or(b.share, 1)
}

// choose returns an accepted target below the branch, or nil. At each level, it enters the child with the least progress that has one.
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
	guarantees []*target // the targets with the priority forVerdict, in the order in which they are tried
	byName     map[string]*target
	unreported []string // the names that Generator.TakeNewTargets has not returned yet

	// price returns the least time that a try costs. It is nil unless the search has a survey and the service has different roles.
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
	if t.priority == forVerdict {
		tb.guarantees = append(tb.guarantees, &t)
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

// next returns the accepted target that should begin the next cycle, or nil. It takes the first of these groups that has one:
//
//  1. The lengthy tries, and then those that stand in for the sweep.
//  2. The targets that the verdict needs, in a fixed order.
//  3. The silent faults with the priority profiling.
//  4. The other first tries, by priority. With a price, they form one group.
//  5. All targets that may be tried in depth.
func (tb *table) next(accepts func(*target) bool) *target {
	for _, p := range []priority{lengthy, swept} {
		if t := tb.root.choose(func(t *target) bool { return t.urgency() == p && accepts(t) }); t != nil {
			return t
		}
	}
	for _, t := range tb.guarantees {
		if t.urgency() == forVerdict && accepts(t) {
			return t
		}
	}
	// A missing timeout takes over a minute to prove, so silent faults begin before cheaper ones.
	if t := tb.root.choose(func(t *target) bool { return t.isSilent && t.urgency() == profiling && accepts(t) }); t != nil {
		return t
	}
	levels := []priority{profiling, everyday, early}
	if tb.price != nil { // choose prefers the cheap first tries, whatever their priority
		levels = []priority{early}
	}
	for _, least := range levels {
		if t := tb.choose(func(t *target) bool { return t.urgency() >= least && accepts(t) }); t != nil {
			return t
		}
	}
	return tb.choose(func(t *target) bool { return !t.isOnce && accepts(t) })
}

// costsMore reports whether a try of t costs over a second more than a try of other. Then t must not join the chain of other.
func (tb *table) costsMore(t, other *target) bool {
	return tb.price != nil && tb.price(t) > tb.price(other)+time.Second
}

// choose returns the accepted target that is furthest behind, or nil. Without a price, that is branch.choose at the root. With a
// price, each activity proposes a target. The activity that would have the least progress after its try wins, as in weighted fair
// queueing.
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
