//go:build integration

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// Generate returns the cluster and the history of a seed.
func Generate(seed uint64) (Config, []Step) {
	g := generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	c := Config{Seed: seed, Nodes: 3, Writes: 2, KeepDeleted: time.Hour}
	switch g.IntN(10) {
	case 0:
		c.Writes = 1
	case 1:
		c.Nodes, c.Writes = 4, 3
	case 2, 3:
		c.Nodes, c.Writes = 5, 3
	case 4:
		c.Nodes, c.Writes = 5, 2
	}
	g.config = c
	g.titles = 1 + g.IntN(len(titles))
	g.gap = time.Duration(1+g.IntN(8)) * time.Millisecond / 2
	g.faults = g.IntN(5)
	g.at = connectTime
	switch g.IntN(10) {
	case 0:
		g.absence()
		return g.config, g.steps
	case 1, 2:
		g.lateWrites()
		return g.config, g.steps
	case 3:
		g.lostAnswers()
		return g.config, g.steps
	case 4:
		if c.Writes > 1 && g.IntN(2) == 0 {
			g.lostDisks()
			return g.config, g.steps
		}
	case 5:
		g.earlyFaults()
	case 6:
		if g.IntN(2) == 0 {
			g.staleWriter()
			return g.config, g.steps
		}
	}
	for range 5 + g.IntN(20) {
		if g.IntN(10) < g.faults {
			g.fault()
		} else {
			g.add(g.IntN(c.Nodes), g.request(), g.IntN(g.titles))
		}
	}
	return c, g.steps
}

type generator struct {
	*rand.Rand
	config Config
	titles int
	faults int // of ten steps
	gap    time.Duration
	at     time.Duration
	steps  []Step
}

func (g *generator) add(node int, v Verb, argument int) {
	g.steps = append(g.steps, Step{At: g.at, Node: node, Verb: v, Argument: argument})
	switch g.IntN(12) {
	case 0:
		g.at += 20 * g.gap
	case 1, 2, 3: // at the same time
	default:
		g.at += time.Duration(g.ExpFloat64() * float64(g.gap)).Round(10 * time.Microsecond)
	}
}

// earlyFaults begins a history before all nodes have met.
func (g *generator) earlyFaults() {
	g.at = 0
	for range 1 + g.IntN(3) {
		g.at += time.Duration(g.IntN(60)) * 10 * time.Microsecond
		node := g.IntN(g.config.Nodes)
		switch g.IntN(4) {
		case 0:
			g.add(node, Isolate, 0)
		case 1:
			g.add(node, Deafen, (node+1+g.IntN(g.config.Nodes-1))%g.config.Nodes)
		case 2:
			g.add(node, [...]Verb{Crash, Pause}[g.IntN(2)], g.IntN(200))
		default:
			g.add(node, Create, g.IntN(g.titles))
		}
	}
}

// absence makes a history in which one node is away until the others have purged the traces of deletions.
func (g *generator) absence() {
	g.config.KeepDeleted, g.config.CompareEach = 400*time.Millisecond, 200*time.Millisecond
	absent := g.IntN(g.config.Nodes)
	requests := func() {
		for range 2 + g.IntN(8) {
			g.add((absent+1+g.IntN(g.config.Nodes-1))%g.config.Nodes, g.request(), g.IntN(g.titles))
		}
		g.at += 50 * time.Millisecond
	}
	requests()
	g.add(absent, Isolate, 0)
	requests()
	g.at += g.config.KeepDeleted * time.Duration(g.IntN(3)) / 2
	requests()
	g.add(absent, [...]Verb{Connect, Crash, Pause}[g.IntN(3)], 0)
	g.add(absent, Connect, 0)
	requests()
}

// lateWrites makes a history in which other nodes get writes long after their clients gave up.
func (g *generator) lateWrites() {
	late := g.IntN(g.config.Nodes)
	requests := func(count int, node func() int) {
		for range 1 + g.IntN(count) {
			g.add(node(), g.request(), g.IntN(g.titles))
		}
	}
	anyNode := func() int { return g.IntN(g.config.Nodes) }
	requests(5, anyNode)
	for range 1 + g.IntN(2) {
		if g.at += 10 * time.Millisecond; g.IntN(2) == 0 {
			g.add(late, Isolate, 0)
		} else {
			g.add(late, Deafen, (late+1+g.IntN(g.config.Nodes-1))%g.config.Nodes)
		}
		requests(3, func() int { return late })
		if g.IntN(4) > 0 {
			g.add(late, Crash, g.IntN(60))
		}
		g.at += time.Duration(g.IntN(200)) * time.Millisecond
		requests(4, func() int { return (late + 1 + g.IntN(g.config.Nodes-1)) % g.config.Nodes })
		g.add(late, Connect, 0)
		requests(3, anyNode)
	}
}

// lostAnswers makes a history in which a node receives no messages. It misses writes, and refuses its own although the others store them. Nodes
// fail before they learn of that.
func (g *generator) lostAnswers() {
	deaf := g.IntN(g.config.Nodes)
	for title := range g.titles {
		g.add(g.IntN(g.config.Nodes), Create, title)
	}
	g.at += 5 * time.Millisecond
	for i := 1; i < g.config.Nodes; i++ {
		g.steps = append(g.steps, Step{At: g.at, Node: deaf, Verb: Deafen, Argument: (deaf + i) % g.config.Nodes})
	}
	for range 2 + g.IntN(6) {
		g.add([...]int{deaf, g.IntN(g.config.Nodes)}[g.IntN(2)], g.request(), g.IntN(g.titles))
	}
	g.at += time.Duration(g.IntN(300)) * time.Millisecond
	for node := range g.config.Nodes {
		if g.IntN(3) > 0 {
			g.add(node, Crash, g.IntN(30))
		}
	}
	for range g.faults {
		g.fault()
		g.add(g.IntN(g.config.Nodes), g.request(), g.IntN(g.titles))
	}
}

// staleWriter makes a history in which the last node receives no messages. Its writes reach node 0, whose own writes are refused. It
// crashes before it withdraws them.
func (g *generator) staleWriter() {
	others := g.config.Nodes - 1 // also the number of the stale node
	requests := func(node func() int) {
		for range 1 + g.IntN(3) {
			g.add(node(), [...]Verb{Create, Delete, g.request()}[g.IntN(3)], g.IntN(min(2, g.titles)))
		}
	}
	anyOther := func() int { return g.IntN(others) }
	requests(anyOther)
	for node := range others {
		g.add(others, Deafen, node)
	}
	requests(anyOther)
	for node := 1; node < others; node++ {
		g.add(node, Isolate, 0)
	}
	requests(func() int { return 0 })
	requests(func() int { return others })
	g.add(others, Crash, g.IntN(300))
}

// lostDisks makes a history in which some nodes miss writes. Of the nodes that have them, some lose their disks, and the
// others are down when the first ones return.
func (g *generator) lostDisks() {
	nodes, writes := g.config.Nodes, g.config.Writes
	requests := func(among int) {
		for range 1 + g.IntN(4) {
			g.add(g.IntN(among), g.request(), g.IntN(g.titles))
		}
		g.at += time.Duration(g.IntN(30)) * time.Millisecond
	}
	for title := range g.titles {
		g.add(g.IntN(nodes), Create, title)
	}
	for node := writes; node < nodes; node++ {
		g.add(node, [...]Verb{Isolate, Crash, Pause}[g.IntN(3)], 60)
	}
	requests(writes)
	for node := range writes - 1 {
		g.add(node, Wipe, g.IntN(10))
		requests(writes)
	}
	g.add(writes-1, Crash, g.IntN(300))
	for node := writes; node < nodes; node++ {
		g.add(node, Connect, 0)
	}
	for range 3 {
		requests(nodes)
	}
}

func (g *generator) request() Verb {
	return [...]Verb{Create, Create, Create, Create, Content, Content, Tags, Tags, Delete, Delete, Rename, Forget, Restore}[g.IntN(13)]
}

func (g *generator) fault() {
	node := g.IntN(g.config.Nodes)
	switch v := Crash + Verb(g.IntN(int(Sleep-Crash))); v {
	case Wipe, Revert: // as many disks as the copies of a write tolerate
		if g.config.Writes > 1 {
			g.add(g.IntN(g.config.Writes-1), v, g.IntN(30))
		}
	case Save:
		g.add(g.IntN(max(1, g.config.Writes-1)), v, 0)
	case Crash, Pause:
		g.add(node, v, g.IntN(60))
	case Isolate, Connect, Break, Accept, Collect, Fail:
		g.add(node, v, 0)
	case Deafen:
		g.add(node, v, (node+1+g.IntN(g.config.Nodes-1))%g.config.Nodes)
	case Clock:
		g.add(node, v, [...]int{0, -1, 1, 5, -20, 100, -1000}[g.IntN(7)])
		if g.IntN(3) == 0 { // by ten days, on less than half of the nodes
			g.add(g.IntN((g.config.Nodes-1)/2), v, 864_000_000)
		}
	case Reject:
		g.add(node, v, g.IntN(g.titles))
	case Slow:
		g.add(node, v, [...]int{g.IntN(20), g.IntN(20), g.IntN(150)}[g.IntN(3)])
	case Busy:
		g.add(node, v, g.IntN(int(longestDelay/time.Millisecond)))
	}
}

// generateRenames returns a history in which clients rename and update one memory on nodes that do not know of each other's changes.
func generateRenames(seed uint64) (Config, []Step) {
	c, _ := Generate(seed)
	g := generator{Rand: rand.New(rand.NewPCG(seed, 2)), config: c, at: connectTime}
	g.gap = time.Duration(1+g.IntN(8)) * time.Millisecond / 4
	g.add(g.IntN(c.Nodes), Create, 0)
	g.at += 10 * time.Millisecond
	for range g.IntN(3) {
		node := g.IntN(c.Nodes)
		g.add(node, [...]Verb{Isolate, Deafen, Deafen, Slow}[g.IntN(4)], (node+1+g.IntN(c.Nodes-1))%c.Nodes)
	}
	for range 2 + g.IntN(4) {
		g.add(g.IntN(c.Nodes), [...]Verb{Rename, Content, Tags}[g.IntN(3)], 0)
	}
	if g.IntN(3) == 0 {
		g.add(g.IntN(c.Nodes), Crash, g.IntN(30))
	}
	return c, g.steps
}

// generateRenameCrash returns a history in which node 0 fails while it renames a memory. Node 1 updates the memory meanwhile, and
// reaches node 0 only through slow nodes.
func generateRenameCrash(seed uint64) (Config, []Step) {
	c, _ := Generate(seed)
	g := generator{Rand: rand.New(rand.NewPCG(seed, 3)), config: c, at: connectTime}
	g.add(g.IntN(c.Nodes), Create, 0)
	const start = 20 * time.Millisecond
	g.at = start
	g.add(0, Deafen, 1)
	g.add(1, Deafen, 0)
	g.add(g.IntN(2), Clock, [...]int{0, 0, -5, 5}[g.IntN(4)])
	delay := 1 + g.IntN(4)
	for node := 2; node < c.Nodes; node++ {
		g.add(node, Slow, delay)
	}
	within := func(delays int) time.Duration { return time.Duration(g.IntN(100*delay*delays)) * 10 * time.Microsecond }
	steps := []Step{{At: start + within(1), Verb: Rename}, {At: start + within(5), Verb: Crash, Argument: g.IntN(30)}}
	if g.IntN(3) == 0 { // it stays up, but hears no answers any more and refuses the rename
		cut := steps[1].At
		steps = steps[:1]
		for node := 2; node < c.Nodes; node++ {
			steps = append(steps, Step{At: cut, Verb: Deafen, Argument: node})
		}
	}
	for range 1 + g.IntN(3) {
		steps = append(steps, Step{At: start + within(3), Node: 1 + g.IntN(c.Nodes-1), Verb: [...]Verb{Content, Tags}[g.IntN(2)]})
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return c, append(g.steps, steps...)
}
