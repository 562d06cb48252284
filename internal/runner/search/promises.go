package search

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"chaosctl/internal/metrics/owed"
	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics/history"
)

const (
	// leadTime lets the service acknowledge writes before the only fault of a cycle.
	leadTime = 500 * time.Millisecond
	// heldPerCluster is the average time that a cluster spends in held faults: about a tenth of its life.
	heldPerCluster = 4 * time.Second
	// The remaining time of the search must be so many times as long as a held fault.
	firstHoldFactor, laterHoldFactor = 3, 6
)

// promises holds what the generator needs for the cycles that test a promise on purpose. Short random faults would rarely do that.
type promises struct {
	isSynced bool
	hold     time.Duration // of a fault during which the liveness check can fail
	spared   []string      // the targets without which service is owed
}

// Expect adapts a new generator to the promises of a system, and returns it.
func (g *Generator) Expect(guarantees history.Guarantees, maxRecovery time.Duration, roles history.Roles) *Generator {
	if !g.settings.TestsPromises || g.settings.Gentle {
		return g
	}
	g.promises.isSynced = guarantees.Durable && !guarantees.Unsynced
	if maxRecovery > 0 {
		g.promises.hold = maxRecovery*3/2 + time.Second
		g.promises.spared = sparedTargets(&history.History{
			Expectations: history.Expectations{Nodes: g.nodes, Quorum: g.quorum, Guarantees: guarantees},
			Roles:        roles,
		})
	}
	return g
}

// Waived returns the promises that no cycle tests on purpose if some kinds are left out.
func Waived(without []string) (names []string) {
	if !slices.Contains(without, "kill") {
		return nil
	}
	if slices.Contains(without, "pause") && slices.Contains(without, "partition") {
		names = append(names, "catches-up")
	}
	return append(names, "failover")
}

// sparedTargets returns a node of each optional role first. If the service can spare any other node, a follower and the leader follow.
// Otherwise a node of each role that has a replacement does.
func sparedTargets(cluster *history.History) []string {
	var optional, replaceable []string
	sparesAny := true
	for node := range cluster.Expectations.Nodes {
		role := cluster.Roles.Of(node)
		switch {
		case !owed.Survives(cluster, []int{node}):
			sparesAny = false
		case node > 0 && role == cluster.Roles.Of(node-1):
		case role.Optional:
			optional = append(optional, strconv.Itoa(node))
		default:
			replaceable = append(replaceable, strconv.Itoa(node))
		}
	}
	if sparesAny {
		return append(optional, "peer", "primary")
	}
	return append(optional, replaceable...)
}

// Schedules returns those of Cluster, and those that test a promise. The remaining time of the search may shorten a held fault. It never
// changes the number of schedules, on which a resumed campaign relies.
func (g *Generator) Schedules(number int, failover, remaining time.Duration) []string {
	texts := g.Cluster(number, failover)
	first, _ := schedule.Parse(g.all, texts[0]) // the draft has checked its parts
	size := max(g.nodes, first.Nodes)
	if number == 0 { // its first cycle measures the failover, for which other clusters wait
		if cut := g.findPlain("power_cut"); cut != nil && g.promises.isSynced {
			texts = append(texts, g.single(cut, size, "all", 0))
		}
		return append(texts, g.held(0, size, remaining/firstHoldFactor)...)
	}
	interval := 1 + int(g.promises.hold/heldPerCluster)
	if (number-1)%interval != 0 {
		return texts
	}
	turn := 1 + (number-1)/interval
	return append(g.held(turn, size, remaining/laterHoldFactor), texts...)
}

// held returns a schedule that keeps one node away for longer than the recovery limit, or none if no service is owed then. The turns
// go through all targets with one kind, and then with the next. A pause comes first, because requests to its node hang.
func (g *Generator) held(turn, size int, budget time.Duration) []string {
	kinds := slices.DeleteFunc([]*kind{g.findPlain("pause"), g.findPlain("partition"), g.findPlain("kill")}, func(k *kind) bool { return k == nil })
	targets := g.promises.spared
	if len(kinds) == 0 || len(targets) == 0 {
		return nil
	}
	duration := g.promises.hold
	if duration > budget {
		duration = leadTime
	}
	k := kinds[turn/len(targets)%len(kinds)]
	return []string{g.single(k, size, targets[turn%len(targets)], duration)}
}

// findPlain returns a common kind without its variants, such as one-way partitions, or nil.
func (g *Generator) findPlain(name string) *kind {
	if k := g.find(name); k != nil {
		for _, offer := range k.offers {
			if offer.Text == name {
				return &kind{Kind: k.Kind, offers: []schedule.Schedule{offer}}
			}
		}
	}
	return nil
}

// single returns a schedule with one fault under the most general workload.
func (g *Generator) single(k *kind, size int, target string, duration time.Duration) string {
	d := &draft{Generator: g, Rand: rand.New(rand.NewPCG(g.seed, 1)), size: size}
	if size != g.nodes {
		d.options.Nodes = size
	}
	if len(g.settings.Workloads) > 0 {
		d.options.Workload = g.settings.Workloads[0]
	}
	d.add(k, leadTime, target, duration)
	return d.String()
}
